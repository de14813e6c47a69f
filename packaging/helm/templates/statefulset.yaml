{{- $secrets := dict "tls" .Values.tls.secret "cluster" .Values.cluster.tlsSecret "kafka" .Values.kafka.secret -}}
{{- $_ := set $secrets "admin" .Values.tls.adminSecret -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-pods
  replicas: {{ .Values.replicas }}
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
      {{- if and .Values.backup.continuous (not .Values.restoring) }}
      # Kubernetes stops such a sidecar only after the service has exited, so it uploads the last commits.
      initContainers:
        - restartPolicy: Always
          {{- include "daybook.repositoryContainer" . | nindent 10 }}
      {{- end }}
      containers:
        {{- if .Values.restoring }}
        - {{- include "daybook.restoreContainer" . | nindent 10 }}
        {{- else }}
        - name: service
          {{- include "daybook.container" . | nindent 10 }}
          command: [{{ quote .Values.program }}]
          args:
            {{- range $settings := list (include "daybook.settings" . | fromYaml) .Values.settings }}
            {{- range $name, $value := $settings }}
            - {{ printf "--%s=%s" $name (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
            {{- end }}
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
          resources: {{ toJson .Values.resources }}
          # Secrets are mounted without subPath, which would keep renewals from reaching the pod.
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            {{- range $name, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $name }}, mountPath: /secrets/{{ $name }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range .Values.extraContainers }}
        - {{ toJson . }}
        {{- end }}
        {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if and .Values.backup.repository (or .Values.backup.continuous .Values.restoring) }}
        {{- include "daybook.repositoryVolumes" . | nindent 8 }}
        {{- end }}
        {{- if and .Values.backup.claim .Values.restoring }}
        - {name: backup-claim, persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}}
        {{- end }}
        {{- range $name, $secret := $secrets }}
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
