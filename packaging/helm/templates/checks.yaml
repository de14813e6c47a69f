{{- /* Refuses combinations of values that would install, but not work. */ -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,44}$" .Release.Name) }}
{{- fail "The release's name must start with a letter, and have at most 45 letters, digits and dashes." }}
{{- end }}
{{- if and (include "daybook.hasOwnEdition" .) (regexMatch "^[0-9]+$" (toString .Values.edition)) }}
{{- fail "The edition is set twice. Remove it from settings and env." }}
{{- end }}
{{- $derived := include "daybook.settings" . | fromYaml }}
{{- with .Values }}
{{- range $name, $_ := .settings }}
{{- if or (hasKey $derived $name) (eq $name "cluster") }}
{{- fail (printf "The chart sets --%s itself. Remove it from settings, and see values.yaml." $name) }}
{{- end }}
{{- end }}
{{- if and (gt (int .replicas) 1) (not .cluster.journal) (not .independentReplicas) }}
{{- fail "Each replica would have different data. Set cluster.journal, or independentReplicas for a query service or gateway." }}
{{- end }}
{{- if and .cluster.journal (not .kafka.brokers) }}
{{- fail "cluster.journal needs kafka.brokers." }}
{{- end }}
{{- if and .cluster.tlsSecret (not .cluster.journal) }}
{{- fail "cluster.tlsSecret needs cluster.journal." }}
{{- end }}
{{- if ne (empty .kafka.files) (empty .kafka.secret) }}
{{- fail "Set both kafka.secret and kafka.files, or neither." }}
{{- end }}
{{- if and .tls.verifyClients (not .tls.secret) }}
{{- fail "tls.verifyClients needs tls.secret." }}
{{- end }}
{{- if and (or .backup.claim .backup.repository) .replicas (ge (int .backup.instance) (int .replicas)) }}
{{- fail "backup.instance must be less than replicas." }}
{{- end }}
{{- if ne (empty .backup.repository) (empty .backup.rcloneSecret) }}
{{- fail "Set both backup.repository and backup.rcloneSecret, or neither." }}
{{- end }}
{{- range $name := list "continuous" "init" "acceptTimeline" }}
{{- if and (get $.Values.backup $name) (not $.Values.backup.repository) }}
{{- fail (printf "backup.%s needs backup.repository." $name) }}
{{- end }}
{{- end }}
{{- if and .backup.claim .backup.repository (not .backup.continuous) }}
{{- fail "Scheduled backups have one destination. Remove backup.claim or backup.repository, or set backup.continuous." }}
{{- end }}
{{- if .backup.continuous }}
{{- $instead := "Without it, scheduled backups go to backup.repository." }}
{{- if .cluster.journal }}
{{- fail (print "backup.continuous is only for a single instance: a cluster's journal already has every write. " $instead) }}
{{- end }}
{{- if or .independentReplicas (has (toString .settings.queries_only | lower) (list "true" "t" "yes" "y" "1")) }}
{{- fail (print "backup.continuous is not for query services and gateways, which have no log. " $instead) }}
{{- end }}
{{- if semverCompare "<1.29.0-0" $.Capabilities.KubeVersion.Version }}
{{- fail (printf "backup.continuous needs the native sidecars of Kubernetes 1.29, and this is %s. %s" $.Capabilities.KubeVersion.Version $instead) }}
{{- end }}
{{- end }}
{{- if and .restoring (or .cluster.journal (ne (int .replicas) 1)) }}
{{- fail "restoring is for a single instance, and needs replicas: 1. A cluster's pod copies its data from its peers." }}
{{- end }}
{{- if and .monitoring.prometheusRule (not .monitoring.podMonitor) }}
{{- fail "monitoring.prometheusRule needs monitoring.podMonitor, whose job its rules select." }}
{{- end }}
{{- if and .monitoring.podMonitor .networkPolicy.enabled (not .networkPolicy.adminFrom) }}
{{- fail "Prometheus could not reach the admin port. Add it to networkPolicy.adminFrom." }}
{{- end }}
{{- end }}
