{{- if .Values.monitoring.prometheusRule -}}
{{- $job := include "daybook.job" . -}}
{{- $shared := required "alerts.yml is missing. Copy the chart with cp -rL, or use helm package." (.Files.Get "alerts.yml" | fromYaml).groups | first -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ merge (include "daybook.labels" . | fromYaml) .Values.monitoring.labels | toJson }}
spec:
  groups:
    - name: {{ $shared.name }}
      # Each rule is limited to this release, so that two releases do not raise each other's alerts.
      rules:
        {{- range $shared.rules }}
        - {{- set . "expr" (printf "(%s) and on (job) up{job=%q}" .expr $job) | toYaml | nindent 10 }}
        {{- end }}
        - alert: PodsMissing
          expr: (count(up{job="{{ $job }}"} == 1) or vector(0)) < {{ .Values.replicas }}
          for: 10m
          labels: {severity: page, job: {{ $job }}}
          annotations:
            summary: "Fewer than {{ .Values.replicas }} pods of {{ .Release.Name }} respond"
            do: "Run kubectl describe on the StatefulSet and its pods."
            runbook_url: docs/operate/kubernetes.md#monitor
        {{- if include "daybook.hasBackupJob" . }}
        {{- $backup := printf `{namespace="%s", cronjob="%s-backup"}` .Release.Namespace .Release.Name }}
        - alert: BackupOverdue
          expr: time() - (kube_cronjob_status_last_successful_time{{ $backup }} or kube_cronjob_created{{ $backup }}) > {{ int .Values.backup.overdueSeconds }}
          labels: {severity: ticket, job: {{ $job }}}
          annotations:
            summary: "{{ .Release.Name }} has no recent backup"
            do: "Read the events and the log of the last job of {{ .Release.Name }}-backup."
            runbook_url: docs/operate/kubernetes.md#back-up
        {{- end }}
{{- end }}
