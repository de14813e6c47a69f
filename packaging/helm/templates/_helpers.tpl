{{- define "daybook.labels" -}}
app.kubernetes.io/name: daybook
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* Selects the service's pods, but not those of the backup job. */}}
{{- define "daybook.selector" -}}
{{ include "daybook.labels" . }}
app.kubernetes.io/component: service
{{- end }}

{{- define "daybook.podDomain" -}}
{{ .Release.Name }}-pods.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "daybook.peerSecret" -}}
{{ .Values.peerSecret | default (print .Release.Name "-peer-secret") }}
{{- end }}

{{- define "daybook.peerVolume" -}}
- name: peer
  secret: {secretName: {{ include "daybook.peerSecret" . | quote }}, defaultMode: 288}  # 0440
{{- end }}

{{/* Not empty if the pod only waits, instead of running the service. */}}
{{- define "daybook.isStopped" -}}
{{ if or .Values.restoring .Values.init }}true{{ end }}
{{- end }}

{{/* The alert ProcessDown needs this prefix. */}}
{{- define "daybook.job" -}}
daybook-{{ .Release.Namespace }}/{{ .Release.Name }}
{{- end }}

{{/* What the pods of the service and of the backup job share. */}}
{{- define "daybook.pod" -}}
# Service links, such as ORDERS_PORT, have the prefix of the program's own settings.
enableServiceLinks: false
automountServiceAccountToken: false
serviceAccountName: {{ quote .Values.serviceAccountName }}
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{- define "daybook.container" -}}
image: {{ quote .Values.image }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* The settings that the chart derives. The data is in a subfolder, so that a restore can move it aside. */}}
{{- define "daybook.settings" -}}
data_dir: /data/service
wait_for_data: true
peer_secret_file: /secrets/peer/secret
{{- if .Values.backup.continuous }}
continuous_backup: true
{{- end }}
shutdown_delay: {{ .Values.shutdownDelaySeconds }}s
{{- range $name, $port := omit .Values.ports "cluster" }}
{{- if $port }}
{{ $name }}_address: "{{ $.Values.bindHost }}:{{ $port }}"
{{- end }}
{{- end }}
{{- if .Values.tls.secret }}
tls_certificate_file: /secrets/tls/tls.crt
tls_key_file: /secrets/tls/tls.key
{{- end }}
{{- if .Values.tls.verifyClients }}
tls_client_ca_file: /secrets/tls/ca.crt
{{- end }}
{{- if .Values.tls.adminSecret }}
admin_certificate_file: /secrets/admin/tls.crt
admin_key_file: /secrets/admin/tls.key
{{- end }}
{{- if .Values.cluster.journal }}
cluster: {{ quote .Values.cluster.journal }}
cluster_address: "{{ .Values.bindHost }}:{{ .Values.ports.cluster }}"
cluster_advertised_address: "$(POD_NAME).{{ include "daybook.podDomain" . }}:{{ .Values.ports.cluster }}"
{{- if .Values.cluster.zoneField }}
cluster_zone: "$(POD_ZONE)"
{{- end }}
{{- end }}
{{- if .Values.cluster.tlsSecret }}
cluster_certificate_file: /secrets/cluster/tls.crt
cluster_key_file: /secrets/cluster/tls.key
cluster_ca_file: /secrets/cluster/ca.crt
{{- end }}
{{- with .Values.kafka.brokers }}
kafka_brokers: {{ quote . }}
{{- end }}
{{- range $name, $key := .Values.kafka.files }}
kafka_{{ $name }}_file: /secrets/kafka/{{ $key }}
{{- end }}
{{- end }}
