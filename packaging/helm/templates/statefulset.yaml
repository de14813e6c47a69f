{{- $isStopped := include "daybook.isStopped" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-pods
  replicas: {{ if .Values.init }}1{{ else }}{{ .Values.replicas }}{{ end }}
  # A pod may need a peer's data to become ready, so none waits for another. Updates still replace one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "daybook.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "daybook.selector" . | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "daybook.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ add .Values.shutdownDelaySeconds 60 }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      affinity: {{ toJson .Values.affinity }}
      topologySpreadConstraints:
        {{- range $key, $action := dict "kubernetes.io/hostname" "" "topology.kubernetes.io/zone" .Values.zoneSpread }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ $action | default "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{- include "daybook.selector" $ | nindent 14 }}
        {{- end }}
      {{- if .Values.init }}
      initContainers:
        - name: init
          {{- include "daybook.program" . | nindent 10 }}
      {{- else if and .Values.backup.continuous (not $isStopped) }}
      # Kubernetes stops such a sidecar only after the service has exited, so it uploads the last commits.
      initContainers:
        - restartPolicy: Always
          {{- include "daybook.repositoryContainer" . | nindent 10 }}
      {{- end }}
      containers:
        {{- if $isStopped }}
        - {{- include "daybook.restoreContainer" . | nindent 10 }}
        {{- else }}
        - name: service
          {{- include "daybook.program" . | nindent 10 }}
          ports:
            {{- range $name, $port := .Values.ports }}
            {{- if and $port (or (ne $name "cluster") $.Values.cluster.journal) }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
            {{- end }}
          # /livez responds during the whole start, so no startup probe is needed.
          livenessProbe:
            httpGet: {path: /livez, port: admin{{ if .Values.tls.adminSecret }}, scheme: HTTPS{{ end }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: "/readyz?exclude=follows", port: admin{{ if .Values.tls.adminSecret }}, scheme: HTTPS{{ end }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
        {{- range .Values.extraContainers }}
        - {{ toJson . }}
        {{- end }}
        {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if and .Values.backup.repository (or .Values.backup.continuous $isStopped) }}
        {{- include "daybook.repositoryVolumes" . | nindent 8 }}
        {{- end }}
        {{- if and .Values.backup.claim $isStopped }}
        - {name: backup-claim, persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}}
        {{- end }}
        {{- range $name, $secret := include "daybook.secrets" . | fromYaml }}
        {{- if $secret }}
        - name: {{ $name }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288}  # 0440
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        # ReadWriteOncePod would lock the backup job out.
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
