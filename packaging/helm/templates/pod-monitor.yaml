{{- if .Values.monitoring.podMonitor -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ merge (include "daybook.labels" . | fromYaml) .Values.monitoring.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "daybook.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: admin
      interval: 15s
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ include "daybook.job" . }}}
{{- end }}
