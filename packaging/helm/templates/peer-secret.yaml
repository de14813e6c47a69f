{{- if not .Values.peerSecret -}}
{{- $name := include "daybook.peerSecret" . -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
# A pod reads it only at its start, so a new value would split the cluster. Kubernetes refuses one instead.
immutable: true
data:
  secret: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "secret" (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
