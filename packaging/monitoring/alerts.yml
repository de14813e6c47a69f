# Alert rules for Prometheus. runbook_url is relative to this repository.
groups:
  # For any service. Name its job daybook-NAME. The Helm chart installs this first group, and needs every expression to
  # keep the label `job`.
  - name: daybook
    rules:
      - alert: ProcessDown
        expr: up{job=~"beneficiary(-.*)?|daybook-.*"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} does not respond"
          do: "Start it if it does not run, and restart it if it hangs. Its log says why it exited."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: PublisherStopped
        expr: health_check{check="events"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} does not publish its events"
          do: "Check http://{{ $labels.instance }}/readyz for the reason and the next step. Keep the data directories and the topics: each may hold changes that the others lack."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: DoesNotFollow
        expr: health_check{check="follows"} == 0 unless on (job, instance) health_check{check="events"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} does not follow its source"
          do: "Check http://{{ $labels.instance }}/readyz for the reason. CONNECTOR_SILENT: start Kafka Connect, or restart its failed tasks. DATABASE_SILENT: make room on the disk of the captured database. BROKERS_AWAY: check the Kafka brokers. FALLEN_BEHIND: wait, unless it gives another reason too."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: NotReady
        expr: health_check{check!~"follows|events|starting|replicas|isolated"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is not ready: {{ $labels.check }}"
          do: "Check http://{{ $labels.instance }}/readyz for the reason, which says what to do."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: MongoSidecarDelayed
        expr: mongo_problems > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} cannot capture or publish MongoDB's changes"
          do: "Check http://{{ $labels.instance }}/readyz?verbose for the reason, and fix it before the oplog expires."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ArchiveErasureSkipped
        expr: archive_erasures_skipped > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} keeps events that their producer has erased"
          do: "Check http://{{ $labels.instance }}/readyz?verbose, and erase the subject by hand."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: DiskAlmostFull
        expr: data_dir_free_bytes / data_dir_disk_bytes < 0.1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.job }} at {{ $labels.instance }} is free"
          do: "Make room, or give it a larger disk."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: DiskLowForCompaction
        expr: data_dir_free_bytes < data_dir_bytes / 2
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} has only {{ $value | humanize1024 }}B free, which a compaction may exceed"
          do: "Enlarge the disk until half the size of the data is free."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: PartitionWithoutOwner
        expr: cluster_partitions_without_owner > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot reach the leader of {{ $value }} partitions, so their commands fail"
          do: "Open http://{{ $labels.instance }}/cluster: it names the cause and the next step."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ReplicaStopped
        expr: cluster_stopped_copies > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} replicas at {{ $labels.instance }} have stopped"
          do: "Open http://{{ $labels.instance }}/cluster: it names the cause and the next step."
          runbook_url: docs/operate/monitor.md#alerts

      # It counts the time across the whole cluster, because each restart would reset a `for` clause.
      - alert: ReplicasMissing
        expr: count_over_time((max by (job) (cluster_missing_replicas) > 0)[20m:15s]) >= 60
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} has lacked replicas for 15 of the last 20 minutes"
          do: "Open /cluster on any instance: it names the partitions. Stop no further instance, and keep all volumes."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ReplicaDamaged
        expr: max_over_time(cluster_damaged_replicas[15m]) > 0 or time() - (cluster_replica_replaced_timestamp_seconds > 0) < 900
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} has found a damaged replica"
          do: "Check its disk. Its log names the file, and /cluster shows whether the replica has been replaced."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: PartitionStalled
        expr: max by (job) (cluster_stalled_partitions) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The leaders of {{ $value }} partitions of {{ $labels.job }} make no progress"
          do: "Open /cluster on any instance: it names the work that waits. Check the system that this work needs."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ClusterDegraded
        expr: cluster_is_well == 0 unless on (job, instance) (cluster_partitions_without_owner > 0 or cluster_stopped_copies > 0 or cluster_journal_at_risk == 1 or cluster_isolated == 1 or cluster_missing_replicas > 0 or cluster_damaged_replicas > 0 or cluster_stalled_partitions > 0)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} reports a problem in its cluster"
          do: "Open http://{{ $labels.instance }}/cluster: it names the cause and the next step."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ReplicaFallsBehind
        expr: cluster_lag_records > 1000 and deriv(cluster_lag_records[5m]) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The replica of partition {{ $labels.partition }} at {{ $labels.instance }} is {{ $value }} records behind, and the lag grows"
          do: "Give the instance more CPU time or a faster disk. Its reads are stale until it has caught up."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: FrequentFailovers
        expr: max by (job, partition) (changes(cluster_epoch[15m])) > 8
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Partition {{ $labels.partition }} has changed its leader {{ $value }} times in 15 minutes"
          do: "Look for instances that restart or lose their sessions. Give them more CPU time, or raise --cluster_session_timeout."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: DeadLetters
        expr: dead_letters{kept_in!~"read-models/.*"} > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} has dead-lettered records, and {{ $value }} are pending"
          do: "See daybook dead-letters {{ $labels.instance }}. Fix the cause, then resend them. Discard only those that you do not need."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: CommandServiceAway
        expr: command_service_away == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The query service {{ $labels.instance }} cannot reach the command service, and refuses writes"
          do: "Check that the command service runs, and that both have the same --writes_address and matching certificates."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: JournalAtRisk
        expr: cluster_journal_at_risk == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The journal of {{ $labels.job }} has too few replicas or unsafe settings"
          do: "Open http://{{ $labels.instance }}/cluster, which names them, and correct the topic. Commands are still accepted."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ReadModelStalled
        expr: postgres_model_stalled > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The read model {{ $labels.projection }} is not being written to PostgreSQL"
          do: "Open http://{{ $labels.instance }}/readyz?verbose, which names the cause. Commands are still accepted."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: EventsParked
        expr: projection_parked_events > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The read model {{ $labels.projection }} could not apply {{ $value }} events"
          do: "Look at http://{{ $labels.instance }}/models/{{ $labels.projection }}/parked, and repair the read model."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: SagasStuck
        expr: process_sagas_stuck > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} instances of {{ $labels.process }} at {{ $labels.instance }} are stuck"
          do: "Run daybook sagas on that machine. Fix the cause and retry them, or mark their steps as done or failed."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: CallsFail
        expr: process_calls_failing > 0 or increase(process_calls_failed_total[2m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "External calls of {{ $labels.process }} at {{ $labels.instance }} keep failing"
          do: "Open http://{{ $labels.instance }}/, which names the calls, and check that partner."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: CallsWithoutHandler
        expr: process_calls_unhandled > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} makes calls that have no handler"
          do: "Open http://{{ $labels.instance }}/, which names the calls. Start a program that handles them."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ProcessOverdue
        expr: process_overdue_seconds > 60
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "An event or deadline of {{ $labels.process }} has waited for {{ $value | humanizeDuration }}"
          do: "Run daybook sagas on that machine. In a cluster, check that every instance runs this process manager."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ErasureOverdue
        expr: erasure_oldest_pending_seconds > 3 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} still stores personal data that was erased {{ $value | humanizeDuration }} ago"
          do: "Run daybook erasures on that machine. It says whether the sweep is off, or what the erasure is waiting for."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ErasureFails
        expr: erasures_blocked > 0 or erasures_recreated > 0 or erasure_failing == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot remove erased personal data from its files"
          do: "Run daybook erasures on that machine. It shows the error, or why each erasure is blocked."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: ErasuresMissing
        expr: erasures_missing > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} withholds data, because a restore has undone {{ $value }} erasures"
          do: "Run daybook erasures on that machine, and repeat the erasure of each stream that it lists."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: SlowStart
        expr: min without (check) (health_check{check=~"starting|replicas"}) == 0 unless on (job, instance) health_check{check="data_dir"} == 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is still starting"
          do: "Check http://{{ $labels.instance }}/readyz, which shows the progress, or what the start is waiting for."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: FrequentRestarts
        expr: changes(process_start_time_seconds[30m]) > 3 and on (job, instance) health_ready
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} has restarted {{ $value }} times in 30 minutes"
          do: "Read the end of the log of its previous run, and check its memory limit."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: HttpRequestsFail
        expr: sum by (job, instance) (rate(http_requests_total{status=~"5.."}[5m])) / sum by (job, instance) (rate(http_requests_total[5m])) > 0.05 and on (job, instance) health_ready
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} fails {{ $value | humanizePercentage }} of its HTTP requests"
          do: "Find the route in http_requests_total, and the cause in the log or on /readyz."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: GrpcCallsFail
        expr: sum by (job, instance) (rate(grpc_server_handled_total{grpc_code=~"UNKNOWN|INTERNAL|UNAVAILABLE|DATA_LOSS|DEADLINE_EXCEEDED"}[5m])) / sum by (job, instance) (rate(grpc_server_handled_total[5m])) > 0.05 and on (job, instance) health_ready
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} fails {{ $value | humanizePercentage }} of its gRPC calls"
          do: "Find the method in grpc_server_handled_total, and the cause in the log or on /readyz."
          runbook_url: docs/operate/monitor.md#alerts

      # A subscriber that has moved to another instance leaves a growing series behind.
      - alert: SubscriberLags
        expr: min by (job, name, slice) (subscriber_lag_events) > 1000
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The subscriber {{ $labels.name }} of {{ $labels.job }} is {{ $value }} events behind"
          do: "Check that it runs, or give it more slices. A retired subscriber is forgotten when the service restarts."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: TicksStalled
        expr: schedule_stalled == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The schedule {{ $labels.schedule }} of {{ $labels.job }} at {{ $labels.instance }} does not tick"
          do: "Check http://{{ $labels.instance }}/readyz?verbose for the reason."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: CertificateExpiresSoon
        expr: tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400 >= 3600
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.job }} at {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          do: "Replace the file. The program reloads it without a restart."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: CertificateExpires
        expr: tls_certificate_expiry_timestamp_seconds - time() < 3600
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.job }} at {{ $labels.instance }} has expired, or expires within an hour"
          do: "Replace the file. The program reloads it without a restart."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: CredentialsNotRenewed
        expr: credentials_reload_failing == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} cannot renew {{ $labels.source }}"
          do: "The log names the cause. Correct it before the old certificate or token expires."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: InstanceIsolated
        expr: cluster_isolated == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is cut off from Kafka or from its peers"
          do: "Open http://{{ $labels.instance }}/cluster, and check that network link. The instance returns by itself."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: BackupInconsistent
        expr: cluster_backup_inconsistent == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The last backup of {{ $labels.job }} at {{ $labels.instance }} is possibly inconsistent"
          do: "The log names the cause. Repeat the backup once the instance reaches Kafka."
          runbook_url: docs/operate/monitor.md#alerts

      - alert: WritesUnprotected
        expr: backup_lag_seconds > 60
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The continuous backup of {{ $labels.job }} at {{ $labels.instance }} lacks the writes of the last {{ $value | humanizeDuration }}"
          do: "Check that daybook backup --follow runs beside the service, and read its output. After a restart, it must first upload a base backup."
          runbook_url: docs/operate/monitor.md#alerts

  # For the Beneficiary example. `job` names the role, as in prometheus.yml.
  - name: beneficiary
    rules:
      - alert: NobodyPublishes
        expr: absent(gateway_active == 1) and on () up{job=~"beneficiary(-.*)?"}
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "No gateway is active: changes in BOS do not reach Daybook"
          do: "Start a gateway. If one runs, its /readyz says what keeps it from publishing."
          runbook_url: examples/beneficiary/docs/alerts.md#nobodypublishes

      - alert: DaybookDoesNotFollowBos
        expr: switch_daybook_follows == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Daybook does not follow BOS, so its responses are stale"
          do: "Open http://{{ $labels.instance }}/: the first sentence names the cause and the next step."
          runbook_url: examples/beneficiary/docs/alerts.md#daybookdoesnotfollowbos

      - alert: ChangesArriveLate
        expr: histogram_quantile(0.9, sum by (le) (rate(bos_to_query_seconds_bucket[5m]))) > 5
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The p90 latency from a commit in BOS to the query service is {{ $value | humanizeDuration }}"
          do: "Find the slow stage: query_stage_seconds on the dashboard."
          runbook_url: examples/beneficiary/docs/alerts.md#changesarrivelate

      - alert: SideDoesNotAnswer
        expr: switch_side_failing_seconds > 10
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.side }} is failing all requests from the switch"
          do: "{{ if eq $labels.side \"bos\" }}Check BOS and its PostgreSQL, whose disk may be full.{{ else }}Check the query service. If this persists, set the mode to bos.{{ end }}"
          runbook_url: examples/beneficiary/docs/alerts.md#sidedoesnotanswer

      - alert: RequestsFail
        expr: rate(switch_unanswered_total[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "Callers get errors: neither BOS nor Daybook responds to the switch"
          do: "Look at both sides; the log of the switch has the cause."
          runbook_url: examples/beneficiary/docs/alerts.md#requestsfail

      - alert: WritesFail
        expr: switch_writes_failing == 1 or increase(switch_write_failures_total[5m]) > 5
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Writes to {{ $labels.side }} fail"
          do: "Open http://{{ $labels.instance }}/: the first sentence names the cause and the next step. If it is over, the log of the switch has the cause."
          runbook_url: examples/beneficiary/docs/alerts.md#writesfail

      - alert: WriterDown
        expr: switch_writer_down == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Writes go to Daybook, but no writer is ready"
          do: "Open http://{{ $labels.instance }}/: the first sentence names the cause and the next step."
          runbook_url: examples/beneficiary/docs/alerts.md#writerdown

      - alert: BosStandsIn
        expr: rate(switch_fallbacks_total{from="daybook"}[5m]) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Requests fall back from Daybook to BOS: {{ $labels.reason }}"
          do: "Look at the query service. If this persists, set the mode to bos."
          runbook_url: examples/beneficiary/docs/alerts.md#bosstandsin

      - alert: AnswersDiffer
        expr: increase(switch_comparisons_total{verdict="different"}[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "BOS and Daybook return different responses"
          do: "Open http://{{ $labels.instance }}/ and look at the latest differences."
          runbook_url: examples/beneficiary/docs/alerts.md#answersdiffer

      - alert: DeletionsLost
        expr: gateway_rows_missing_from_snapshot > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} rows are known here that the newest snapshot of BOS does not have"
          do: "See them with daybook prune-missing {{ $labels.instance }}. Call it again with --yes if BOS has deleted them."
          runbook_url: examples/beneficiary/docs/alerts.md#deletionslost

      - alert: TransactionsIncomplete
        expr: gateway_incomplete_transactions > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} transactions of BOS have arrived only in part, so their beneficiaries are out of date"
          do: "Check that the connector runs. http://{{ $labels.instance }}/incomplete-transactions names the rows and the repair."
          runbook_url: examples/beneficiary/docs/alerts.md#transactionsincomplete

      - alert: BosRefusesChanges
        expr: write_back_refused > 0 or (switch_writes_refused > 0 unless on () write_back_refused)
        labels: {severity: ticket}
        annotations:
          summary: "BOS refuses changes of {{ $value }} beneficiaries that were made in Daybook"
          do: "Resolve each at /write-back on the admin address of the writer. The page of the switch names that address."
          runbook_url: examples/beneficiary/docs/alerts.md#bosrefuseschanges

      - alert: ChangesWaitForBos
        expr: write_back_oldest_seconds > 300
        labels: {severity: ticket}
        annotations:
          summary: "A change that was made in Daybook has been waiting for BOS for {{ $value | humanizeDuration }}"
          do: "See the pending changes at http://{{ $labels.instance }}/write-back. If BOS responds, look for lost deletions with daybook prune-missing."
          runbook_url: examples/beneficiary/docs/alerts.md#changeswaitforbos

      - alert: ConnectorSettings
        expr: gateway_setting_problems > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} settings of the connector of {{ $labels.bos }} are not as the gateway needs them"
          do: "The gateway's log names each setting and its value, or the version of Debezium to upgrade to."
          runbook_url: examples/beneficiary/docs/alerts.md#connectorsettings
