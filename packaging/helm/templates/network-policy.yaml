{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "daybook.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "daybook.labels" . | nindent 14 }}
    {{- range compact (list .Values.ports.http .Values.ports.grpc) }}
    - ports: [{port: {{ . }}}]
      from: {{ toJson $.Values.networkPolicy.clientsFrom }}
    {{- end }}
    {{- with .Values.networkPolicy.adminFrom }}
    - ports: [{port: {{ $.Values.ports.admin }}}]
      from: {{ toJson . }}
    {{- end }}
    {{- range .Values.networkPolicy.extraRules }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
