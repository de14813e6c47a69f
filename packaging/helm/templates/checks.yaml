{{- /* Refuses combinations of values that would install, but not work. */ -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,44}$" .Release.Name) }}
{{- fail "The release's name must start with a letter, and have at most 45 letters, digits and dashes." }}
{{- end }}
{{- if not (has (toString .Values.edition) (list "<nil>" "auto" "2027")) }}
{{- fail "The strict access rules always apply. Check them with --print_access, and remove the value edition. With --reuse-values, pass --set edition=auto." }}
{{- end }}
{{- if hasKey .Values.settings "edition" }}
{{- fail "The strict access rules always apply. Remove edition from settings, and upgrade without --reuse-values. `helm get values` prints your values." }}
{{- end }}
{{- /* Without its flag, the same program would silently relax its access rules. */}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- range dig "spec" "template" "spec" "containers" list $running }}
{{- if and (eq .image $.Values.image) (has "--edition=2027" (.args | default list)) }}
{{- fail "This chart needs a program built with Daybook 0.6.0 or later. Set image to a new tag or digest in the same upgrade." }}
{{- end }}
{{- end }}
{{- $roles := dict "beneficiary-command" "consume_commands: true, publish_events: true, http_address: \"\", grpc_address: \"\"" "beneficiary-gateway" "gateway_only: true" "beneficiary-query" "queries_only: true" }}
{{- with get $roles (base .Values.program) }}
{{- fail (printf "%s is a role now. Set program to beneficiary, and add {%s} to settings." $.Values.program .) }}
{{- end }}
{{- $derived := include "daybook.settings" . | fromYaml }}
{{- with .Values }}
{{- range $name, $_ := .settings }}
{{- if or (hasKey $derived $name) (eq $name "cluster") }}
{{- fail (printf "The chart sets --%s itself. Remove it from settings, and see values.yaml." $name) }}
{{- end }}
{{- end }}
{{- range .env }}
{{- if and (hasKey $derived "cluster_zone") (hasSuffix "_CLUSTER_ZONE" .name) }}
{{- fail (printf "The chart's --cluster_zone would override %s. Remove it from env, or set cluster.zoneField to \"\"." .name) }}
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
{{- $on := list "true" "t" "yes" "y" "1" }}
{{- if or .independentReplicas (has (toString .settings.queries_only | lower) $on) (has (toString .settings.gateway_only | lower) $on) }}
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
