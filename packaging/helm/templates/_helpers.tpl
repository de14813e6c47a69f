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

{{/* Not empty if `settings` or `env` has the edition. */}}
{{- define "daybook.hasOwnEdition" -}}
{{- if hasKey .Values.settings "edition" }}true{{ end }}
{{- range .Values.env }}
{{- if eq .name (printf "%s_EDITION" (include "daybook.envPrefix" $)) }}true{{ end }}
{{- end }}
{{- end }}

{{- define "daybook.envPrefix" -}}
{{ .Values.envPrefix | default (regexReplaceAll "[^A-Z0-9]" (base .Values.program | upper) "_") }}
{{- end }}

{{/*
The edition that the chart passes, or 0. The pods' Service records it, because operators delete the StatefulSet to resize
its volumes. IsInstall alone proves nothing: it is also true without a cluster, and volumes outlive their release.
*/}}
{{- define "daybook.edition" -}}
{{- $edition := "0" }}
{{- if regexMatch "^[0-9]+$" (toString .Values.edition) }}
{{- $edition = toString .Values.edition }}
{{- else if not (include "daybook.hasOwnEdition" .) }}
{{- $service := lookup "v1" "Service" .Release.Namespace (printf "%s-pods" .Release.Name) }}
{{- if $service }}
{{- $edition = dig "metadata" "annotations" "daybook/edition" "0" $service }}
{{- else if .Release.IsInstall }}
{{- /* A cluster returns a list object even if it has no items. */}}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}
{{- $edition = "2027" }}
{{- range .items }}
{{- if regexMatch (printf "^data-%s-[0-9]+$" $.Release.Name) .metadata.name }}{{ $edition = "0" }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- $edition }}
{{- end }}

{{/* The settings that the chart derives. The data is in a subfolder, so that a restore can move it aside. */}}
{{- define "daybook.settings" -}}
data_dir: /data/service
wait_for_data: true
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
