apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-pods
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # A pod can lead partitions before it is ready, and while it shuts down.
  publishNotReadyAddresses: true
  selector: {{- include "daybook.selector" . | nindent 4 }}
  ports:
    - {name: admin, port: {{ .Values.ports.admin }}}
    {{- if .Values.cluster.journal }}
    - {name: cluster, port: {{ .Values.ports.cluster }}}
    {{- end }}
{{- if or .Values.ports.http .Values.ports.grpc }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "daybook.selector" . | nindent 4 }}
  # The admin port is for operators, so it is not listed here.
  ports:
    {{- range $name, $port := pick .Values.ports "http" "grpc" }}
    {{- if $port }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
    {{- end }}
    {{- end }}
{{- end }}
