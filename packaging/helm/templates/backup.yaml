{{- if include "daybook.hasBackupJob" . -}}
{{- $pod := include "daybook.backupPod" . -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{- include "daybook.labels" . | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ or (not (empty (include "daybook.isStopped" .))) (not .Values.replicas) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: {{ int .Values.backup.timeoutSeconds }}
      template:
        metadata:
          labels:
            {{- include "daybook.labels" . | nindent 12 }}
            app.kubernetes.io/component: backup
        spec:
          {{- include "daybook.pod" . | nindent 10 }}
          restartPolicy: Never
          # The service writes a checkpoint to its own volume, where the job locks and reads it. So the job runs on the
          # same node, and mounts that volume at the same path.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {statefulset.kubernetes.io/pod-name: {{ $pod }}}
          {{- if .Values.backup.claim }}
          containers:
            - name: backup
              {{- include "daybook.container" . | nindent 14 }}
              command: [daybook]
              args:
                - backup
                - {{ include "daybook.backupAddress" . }}
                - /backup/{{ .Release.Name }}
                - --keep={{ int .Values.backup.keep }}
                {{- with .Values.backup.supersede }}
                - --supersede={{ . }}
                {{- end }}
                {{- with .Values.backup.acceptTimeline }}
                - --accept_timeline={{ . }}
                {{- end }}
                - --peer_secret_file=/secrets/peer/secret
                {{- if .Values.tls.adminSecret }}
                - --ca_file=/admin/ca.crt
                {{- end }}
              resources: {{ toJson .Values.backup.resources }}
              volumeMounts:
                - {name: data, mountPath: /data, readOnly: true}
                - {name: backup, mountPath: /backup}
                - {name: tmp, mountPath: /tmp}
                - {name: peer, mountPath: /secrets/peer, readOnly: true}
                {{- if .Values.tls.adminSecret }}
                - {name: admin, mountPath: /admin, readOnly: true}
                {{- end }}
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}}}
            - {name: backup, persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}}
            - {name: tmp, emptyDir: {}}
            {{- with .Values.tls.adminSecret }}
            - {name: admin, secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}}
            {{- end }}
            {{- include "daybook.peerVolume" . | nindent 12 }}
          {{- else }}
          containers:
            - {{- include "daybook.repositoryContainer" . | nindent 14 }}
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}}}
            {{- include "daybook.repositoryVolumes" . | nindent 12 }}
            {{- include "daybook.peerVolume" . | nindent 12 }}
            {{- range .Values.extraVolumes }}
            - {{ toJson . }}
            {{- end }}
          {{- end }}
{{- end }}
