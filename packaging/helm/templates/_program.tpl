{{/* The Secrets that the program reads, by their folder in /secrets. */}}
{{- define "daybook.secrets" -}}
tls: {{ quote .Values.tls.secret }}
admin: {{ quote .Values.tls.adminSecret }}
cluster: {{ quote .Values.cluster.tlsSecret }}
kafka: {{ quote .Values.kafka.secret }}
peer: {{ include "daybook.peerSecret" . | quote }}
{{- end }}

{{/* What the containers that run the program share, so that --init has the settings of the service. */}}
{{- define "daybook.program" -}}
{{ include "daybook.container" . }}
command: [{{ quote .Values.program }}]
args:
  {{- range $settings := list (include "daybook.settings" . | fromYaml) .Values.settings }}
  {{- range $name, $value := $settings }}
  - {{ printf "--%s=%s" $name (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
  {{- end }}
  {{- end }}
  {{- if .Values.init }}
  - --init
  {{- end }}
env:
  - name: POD_NAME
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  {{- if and .Values.cluster.journal .Values.cluster.zoneField }}
  - name: POD_ZONE
    valueFrom: {fieldRef: {fieldPath: {{ quote .Values.cluster.zoneField }}}}
  {{- end }}
  {{- range .Values.env }}
  - {{ toJson . }}
  {{- end }}
resources: {{ toJson .Values.resources }}
# Secrets are mounted without subPath, which would keep renewals from reaching the pod.
volumeMounts:
  - {name: data, mountPath: /data}
  - {name: tmp, mountPath: /tmp}
  {{- range $name, $secret := include "daybook.secrets" . | fromYaml }}
  {{- if $secret }}
  - {name: {{ $name }}, mountPath: /secrets/{{ $name }}, readOnly: true}
  {{- end }}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
