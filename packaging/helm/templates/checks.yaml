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
{{- $on := list "true" "t" "yes" "y" "1" }}
{{- $has := dict }}
{{- range $name := list "queries_only" "gateway_only" "behind_proxy" "accept_peers_without_secret" }}
{{- $_ := set $has $name (has (get $.Values.settings $name | toString | lower) $on) }}
{{- end }}
{{- /* The running pods of an earlier release send no secret, so their successors would refuse them. */}}
{{- if and (dig "status" "replicas" 0 $running) .Values.replicas (not $has.accept_peers_without_secret) (not $has.queries_only) }}
{{- range dig "spec" "template" "spec" "containers" list $running }}
{{- $args := join " " .args }}
{{- $cluster := and (contains "--cluster=" $args) (not (contains "--cluster_ca_file=" $args)) }}
{{- $writes := and (regexMatch "--writes_address=[^ ]" $args) (not (contains "--writes_ca_file=" $args)) }}
{{- if and (or $cluster $writes) (not (contains "--peer_secret_file=" $args)) }}
{{- fail "The running pods and their query services send no peer secret. Upgrade with --set settings.accept_peers_without_secret=true, then the query services, and then again without it." }}
{{- end }}
{{- end }}
{{- end }}
{{- range dig "spec" "template" "spec" "containers" list $running }}
{{- if and $.Values.init (eq .name "service") (dig "status" "readyReplicas" 0 $running) }}
{{- fail "init would stop a service that is running, and has its log. Turn it off." }}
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
{{- if hasKey .settings "init" }}
{{- fail "Remove init from settings, and set the value init for the first installation." }}
{{- end }}
{{- if and .init (or .restoring .independentReplicas $has.queries_only $has.gateway_only) }}
{{- fail "init creates an empty log. Query services, gateways and restores need none, so turn it off." }}
{{- end }}
{{- $forwards := and $has.queries_only .settings.writes_address (not .settings.writes_ca_file) }}
{{- if and (or $forwards .settings.upstream_admin .settings.switch_admin) (not .peerSecret) }}
{{- fail "This release calls another one, so both need the same secret. Set peerSecret to that release's Secret, which is called RELEASE-peer-secret by default." }}
{{- end }}
{{- if and $has.behind_proxy .networkPolicy.enabled (not .networkPolicy.clientsFrom) (not .tls.verifyClients) }}
{{- fail "With behind_proxy, only the proxy may reach the API. Name it in networkPolicy.clientsFrom, or set tls.verifyClients." }}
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
{{- if and .backup.acceptTimeline (not (or .backup.claim .backup.repository)) }}
{{- fail "backup.acceptTimeline needs backup.claim or backup.repository." }}
{{- end }}
{{- range $name := list "continuous" "init" }}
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
{{- if or .independentReplicas $has.queries_only $has.gateway_only }}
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
