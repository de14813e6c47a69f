{{/* After `helm upgrade --reuse-values`, values that are newer than the release are missing. They must count as off. */}}

{{/* Not empty if the release has a backup job. */}}
{{- define "daybook.hasBackupJob" -}}
{{- with .Values.backup }}{{ if or .claim (and .repository (not .continuous)) }}true{{ end }}{{ end }}
{{- end }}

{{- define "daybook.backupPod" -}}
{{ .Release.Name }}-{{ int .Values.backup.instance }}
{{- end }}

{{/* The sidecar uses this name too, because the certificate has it. The pod's hosts file resolves it without DNS. */}}
{{- define "daybook.backupAddress" -}}
{{ if .Values.tls.adminSecret }}https://{{ end }}{{ include "daybook.backupPod" . }}.{{ include "daybook.podDomain" . }}:{{ .Values.ports.admin }}
{{- end }}

{{- define "daybook.repositoryEnv" -}}
- {name: POD_NAME, value: {{ include "daybook.backupPod" . }}}
- {name: TMPDIR, value: /tmp}
{{- if .Values.backup.repository }}
- {name: RCLONE_CONFIG, value: /secrets/backup-rclone/rclone.conf}
{{- end }}
{{- range .Values.backup.env }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* The container that backs up to the repository, as a job or as a sidecar. It needs daybook.repositoryVolumes. */}}
{{- define "daybook.repositoryContainer" -}}
name: backup
{{ include "daybook.container" . }}
command: [daybook]
args:
  - backup
  - {{ include "daybook.backupAddress" . }}
  {{- with .Values.backup }}
  - {{ quote .repository }}
  {{- if .continuous }}
  - --follow
  # A sidecar that exits would make the pod unready.
  - --retry_refusals
  {{- end }}
  {{- with .keepFor }}
  - --keep_for={{ . }}
  {{- end }}
  {{- if .init }}
  - --init
  {{- end }}
  {{- with .acceptTimeline }}
  - --accept_timeline={{ . }}
  {{- end }}
  {{- with .supersede }}
  - --supersede={{ . }}
  {{- end }}
  {{- end }}
  - --peer_secret_file=/secrets/peer/secret
  {{- if .Values.tls.adminSecret }}
  - --ca_file=/secrets/backup-ca/ca.crt
  {{- end }}
env: {{- include "daybook.repositoryEnv" . | nindent 2 }}
resources: {{ toJson .Values.backup.resources }}
volumeMounts:
  - {name: data, mountPath: /data, readOnly: true}
  - {name: backup-tmp, mountPath: /tmp}
  - {name: backup-rclone, mountPath: /secrets/backup-rclone, readOnly: true}
  - {name: peer, mountPath: /secrets/peer, readOnly: true}
  {{- if .Values.tls.adminSecret }}
  - {name: backup-ca, mountPath: /secrets/backup-ca, readOnly: true}
  {{- end }}
  # One of these may hold a second copy of the erasure register.
  {{- range .Values.extraVolumeMounts }}
  - {{ set (deepCopy .) "readOnly" true | toJson }}
  {{- end }}
{{- end }}

{{- define "daybook.repositoryVolumes" -}}
- {name: backup-tmp, emptyDir: {}}
- name: backup-rclone
  secret: {secretName: {{ quote .Values.backup.rcloneSecret }}, defaultMode: 288}  # 0440
{{- with .Values.tls.adminSecret }}
- {name: backup-ca, secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}}
{{- end }}
{{- end }}

{{/* Replaces the service during a restore, and after --init. It has no ports, so the Service sends it no requests. */}}
{{- define "daybook.restoreContainer" -}}
name: restore
{{ include "daybook.container" . }}
# Process 1 ignores a signal for which it has no handler.
command: [sh, -c, "trap 'exit 0' TERM; sleep infinity & wait"]
env: {{- include "daybook.repositoryEnv" . | nindent 2 }}
resources: {{ toJson .Values.resources }}
volumeMounts:
  - {name: data, mountPath: /data}
  - {name: tmp, mountPath: /tmp}
  {{- if .Values.backup.repository }}
  - {name: backup-rclone, mountPath: /secrets/backup-rclone, readOnly: true}
  {{- end }}
  {{- if .Values.backup.claim }}
  - {name: backup-claim, mountPath: /backups, readOnly: true}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
