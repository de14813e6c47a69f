# promtool test rules: what fires on which metrics. What the processes really show is tested with them running, in
# tests/system/stack/health_test.py.
rule_files:
  - ../../../packaging/monitoring/alerts.yml
evaluation_interval: 15s

tests:
  - name: a gateway that is gone, and one that has never been there
    interval: 15s
    input_series:
      - series: 'up{job="beneficiary-gateway", instance="a:1"}'
        values: '1x8 0x20'
      - series: 'gateway_active{job="beneficiary-gateway", instance="a:1"}'
        values: '1x8 stale'
    alert_rule_test:
      - eval_time: 2m
        alertname: NobodyPublishes
        exp_alerts: []
      - eval_time: 5m
        alertname: NobodyPublishes
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "No gateway is active: changes in BOS do not reach Daybook"
              do: "Start a gateway. If one runs, its /readyz says what keeps it from publishing."
              runbook_url: examples/beneficiary/docs/alerts.md#nobodypublishes
      - eval_time: 5m
        alertname: ProcessDown
        exp_alerts:
          - exp_labels: {severity: page, job: beneficiary-gateway, instance: "a:1"}
            exp_annotations:
              summary: "beneficiary-gateway at a:1 does not respond"
              do: "Start it if it does not run, and restart it if it hangs. Its log says why it exited."
              runbook_url: docs/operate/monitor.md#alerts

  - name: the whole service in one process, which is gone
    interval: 15s
    input_series:
      - series: 'up{job="beneficiary", instance="a:1"}'
        values: '1x8 0x20'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="ProcessDown", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{job="beneficiary"}'
            value: 1

  - name: a healthy service in which nothing happens
    interval: 15s
    input_series:
      - series: 'up{job="beneficiary-gateway"}'
        values: '1x80'
      - series: 'gateway_active'
        values: '1x80'
      - series: 'gateway_connector_silent_seconds'
        values: '3x80'
      - series: 'health_check{check="follows"}'
        values: '1x80'
      - series: 'switch_daybook_follows'
        values: '1x80'
      - series: 'switch_side_failing_seconds{side="bos"}'
        values: '0x80'
      - series: 'gateway_dead_letters'
        values: '7x80'
      - series: 'bos_to_query_seconds_bucket{le="+Inf"}'
        values: '100x80'
      - series: 'data_dir_free_bytes'
        values: '50x80'
      - series: 'data_dir_disk_bytes'
        values: '100x80'
    promql_expr_test:
      - expr: count(ALERTS)
        eval_time: 15m
        exp_samples: []

  - name: instances of a cluster with different problems, and a rolling restart
    interval: 15s
    input_series:
      - {series: 'cluster_is_well{instance="cut-off"}', values: '0x60'}
      - {series: 'cluster_partitions_without_owner{instance="cut-off"}', values: '2x60'}
      - {series: 'cluster_is_well{instance="stopped"}', values: '0x60'}
      - {series: 'cluster_stopped_copies{instance="stopped"}', values: '1x60'}
      - {series: 'cluster_is_well{instance="other"}', values: '0x60'}
      - {series: 'cluster_lag_records{instance="slow", partition="0"}', values: '0+500x60'}
      - {series: 'cluster_lag_records{instance="catching-up", partition="0"}', values: '90000-500x60'}
      - {series: 'cluster_epoch{instance="slow", partition="0"}', values: '1+1x60'}
      - {series: 'cluster_epoch{instance="slow", partition="1"}', values: '1+1x6 7x54'}
      - {series: 'data_dir_bytes{instance="tight"}', values: '80x200'}
      - {series: 'data_dir_free_bytes{instance="tight"}', values: '20x200'}
      - {series: 'data_dir_bytes{instance="roomy"}', values: '60x200'}
      - {series: 'data_dir_free_bytes{instance="roomy"}', values: '40x200'}
    promql_expr_test:
      - expr: count by (alertname, instance, partition) (ALERTS{alertstate="firing", alertname!="NobodyPublishes"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="PartitionWithoutOwner", instance="cut-off"}', value: 1}
          - {labels: '{alertname="ReplicaStopped", instance="stopped"}', value: 1}
          - {labels: '{alertname="ClusterDegraded", instance="other"}', value: 1}
          - {labels: '{alertname="ReplicaFallsBehind", instance="slow", partition="0"}', value: 1}
          - {labels: '{alertname="FrequentFailovers", partition="0"}', value: 1}
      - expr: count by (instance) (ALERTS{alertstate="firing", alertname="DiskLowForCompaction"})
        eval_time: 35m
        exp_samples:
          - {labels: '{instance="tight"}', value: 1}

  - name: changes that come late
    interval: 15s
    input_series:
      - series: 'bos_to_query_seconds_bucket{le="1"}'
        values: '0+1x40'
      - series: 'bos_to_query_seconds_bucket{le="10"}'
        values: '0+10x40'
      - series: 'bos_to_query_seconds_bucket{le="+Inf"}'
        values: '0+10x40'
    promql_expr_test:
      - expr: ALERTS{alertname="ChangesArriveLate", alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - labels: 'ALERTS{alertname="ChangesArriveLate", alertstate="firing", severity="page"}'
            value: 1

  - name: a writer that is killed and comes back
    interval: 15s
    input_series:
      - series: 'switch_writer_down'
        values: '0x8 1x15 0x60'
      - series: 'switch_writes_failing{side="daybook"}'
        values: '0x8 1x15 0x60'
      - series: 'switch_write_failures_total{side="daybook"}'
        values: '0x8 1+1x15 16x60'
    promql_expr_test:
      - expr: count by (alertname, side) (ALERTS{alertname!="NobodyPublishes", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="WriterDown"}', value: 1}
          - {labels: '{alertname="WritesFail", side="daybook"}', value: 1}
      - expr: count(ALERTS{alertname!="NobodyPublishes"})
        eval_time: 15m
        exp_samples: []

  - name: many writes fail between two scrapes at one side, and a single one at the other
    interval: 15s
    input_series:
      - series: 'switch_write_failures_total{side="bos"}'
        values: '0x8 100x20'
      - series: 'switch_write_failures_total{side="daybook"}'
        values: '0x8 1x20'
    promql_expr_test:
      - expr: count by (alertname, side) (ALERTS{alertname!="NobodyPublishes", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="WritesFail", side="bos"}', value: 1}

  - name: a refusal of BOS makes one alert, whether or not the writer is scraped
    interval: 15s
    input_series:
      - series: 'switch_writes_refused{job="beneficiary-switch"}'
        values: '1x20'
      - series: 'write_back_refused{job="beneficiary"}'
        values: '1x8 stale'
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="BosRefusesChanges"})
        eval_time: 1m
        exp_samples:
          - {labels: '{job="beneficiary"}', value: 1}
      - expr: count by (job) (ALERTS{alertname="BosRefusesChanges"})
        eval_time: 4m
        exp_samples:
          - {labels: '{job="beneficiary-switch"}', value: 1}

  - name: a journal that is at risk until its topic is corrected
    interval: 15s
    input_series:
      - series: 'cluster_journal_at_risk{job="beneficiary", instance="a:1"}'
        values: '1x12 0x12'
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="JournalAtRisk", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{instance="a:1"}', value: 1}
      - expr: ALERTS{alertname="JournalAtRisk"}
        eval_time: 5m
        exp_samples: []

  - name: a stopped publisher is named, and not its backlog
    interval: 15s
    input_series:
      - series: 'health_check{check="events", instance="stopped:1"}'
        values: '0x20'
      - series: 'health_check{check="follows", instance="stopped:1"}'
        values: '0x20'
      - series: 'health_check{check="follows", instance="slow:1"}'
        values: '0x20'
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertname!="NobodyPublishes", alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="PublisherStopped", instance="stopped:1"}', value: 1}
          - {labels: '{alertname="DoesNotFollow", instance="slow:1"}', value: 1}

  - name: an incomplete transaction is reported unless its rest arrives soon
    interval: 15s
    input_series:
      - series: 'gateway_incomplete_transactions{instance="lost:1"}'
        values: '1x20'
      - series: 'gateway_incomplete_transactions{instance="late:1"}'
        values: '0x8 1x4 0x8'
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="TransactionsIncomplete", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="lost:1"}', value: 1}

  - name: a read model in PostgreSQL is reported unless it recovers soon
    interval: 1m
    input_series:
      - series: 'postgres_model_stalled{instance="stalled:1"}'
        values: '1x10'
      - series: 'postgres_model_stalled{instance="restarting:1"}'
        values: '0x7 1x3'
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ReadModelStalled", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="stalled:1"}', value: 1}

  - name: an erasure is overdue only after three days, and a failed sweep may be retried first
    interval: 1m
    input_series:
      - series: 'erasure_oldest_pending_seconds{instance="overdue:1"}'
        values: '260000+60x90'
      - series: 'erasure_oldest_pending_seconds{instance="recent:1"}'
        values: '80000+60x90'
      - series: 'erasures_blocked{instance="blocked:1"}'
        values: '1x90'
      - series: 'erasures_blocked{instance="failing:1"}'
        values: '0x90'
      - series: 'erasure_failing{instance="failing:1"}'
        values: '1x90'
      - series: 'erasure_failing{instance="retried:1"}'
        values: '0x60 1x10 0x20'
      - series: 'erasures_missing{instance="restored:1"}'
        values: '2x90'
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertname=~"Erasure.*", alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="ErasureOverdue", instance="overdue:1"}', value: 1}
          - {labels: '{alertname="ErasureFails", instance="blocked:1"}', value: 1}
          - {labels: '{alertname="ErasureFails", instance="failing:1"}', value: 1}
          - {labels: '{alertname="ErasuresMissing", instance="restored:1"}', value: 1}

  - name: processes are reported once their failures last, also if they schedule their own retries
    interval: 1m
    input_series:
      - series: 'process_sagas_stuck{instance="stuck:1"}'
        values: '1x20'
      - series: 'process_calls_failing{instance="failing:1"}'
        values: '3x20'
      - series: 'process_calls_failed_total{instance="own:1"}'
        values: '0+2x20'
      - series: 'process_calls_failed_total{instance="recovered:1"}'
        values: '0+2x5 10x15'
      - series: 'process_calls_unhandled{instance="unhandled:1"}'
        values: '1x20'
      - series: 'process_overdue_seconds{instance="overdue:1"}'
        values: '0+60x20'
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertname=~"Sagas.*|Calls.*|ProcessOverdue", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SagasStuck", instance="stuck:1"}', value: 1}
          - {labels: '{alertname="CallsFail", instance="failing:1"}', value: 1}
          - {labels: '{alertname="CallsFail", instance="own:1"}', value: 1}
          - {labels: '{alertname="CallsWithoutHandler", instance="unhandled:1"}', value: 1}
          - {labels: '{alertname="ProcessOverdue", instance="overdue:1"}', value: 1}

  - name: another service needs no gateway
    interval: 1m
    input_series:
      - {series: 'up{job="daybook-accounts"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: failing requests count by their share, and only for Daybook programs
    interval: 1m
    input_series:
      - {series: 'health_ready{instance="bad"}', values: '1x20'}
      - {series: 'health_ready{instance="good"}', values: '1x20'}
      - {series: 'http_requests_total{instance="bad", status="503"}', values: '0+10x20'}
      - {series: 'http_requests_total{instance="good", status="503"}', values: '0+1x20'}
      - {series: 'http_requests_total{instance="good", status="404"}', values: '0+99x20'}
      - {series: 'http_requests_total{instance="foreign", status="500"}', values: '0+10x20'}
      - {series: 'grpc_server_handled_total{instance="bad", grpc_code="UNAVAILABLE"}', values: '0+10x20'}
      - {series: 'grpc_server_handled_total{instance="good", grpc_code="NOT_FOUND"}', values: '0+10x20'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HttpRequestsFail", instance="bad"}', value: 1}
          - {labels: '{alertname="GrpcCallsFail", instance="bad"}', value: 1}

  - name: a subscriber that has moved does not lag
    interval: 1m
    input_series:
      - {series: 'subscriber_lag_events{instance="a", name="moved"}', values: '0+500x20'}
      - {series: 'subscriber_lag_events{instance="b", name="moved"}', values: '3x20'}
      - {series: 'subscriber_lag_events{instance="a", name="stopped"}', values: '0+500x20'}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="SubscriberLags", name="stopped"}', value: 1}

  - name: certificates
    interval: 1m
    input_series:
      - {series: 'tls_certificate_expiry_timestamp_seconds{instance="month"}', values: '2592000x20'}
      - {series: 'tls_certificate_expiry_timestamp_seconds{instance="day"}', values: '86400x20'}
      - {series: 'tls_certificate_expiry_timestamp_seconds{instance="expired"}', values: '60x20'}
      - {series: 'credentials_reload_failing{instance="refused"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CertificateExpiresSoon", instance="day"}', value: 1}
          - {labels: '{alertname="CertificateExpires", instance="expired"}', value: 1}
          - {labels: '{alertname="CredentialsNotRenewed", instance="refused"}', value: 1}

  - name: starts and restarts
    interval: 1m
    input_series:
      - {series: 'health_check{instance="slow", check="starting"}', values: '0x20'}
      - {series: 'health_check{instance="copying", check="starting"}', values: '_x15 0x5'}
      - {series: 'health_ready{instance="looping"}', values: '1x20'}
      - {series: 'process_start_time_seconds{instance="looping"}', values: '0+60x20'}
      - {series: 'process_start_time_seconds{instance="foreign"}', values: '0+60x20'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="SlowStart", instance="slow"}', value: 1}
          - {labels: '{alertname="FrequentRestarts", instance="looping"}', value: 1}

  - name: each fault of an instance raises one alert
    interval: 1m
    input_series:
      - {series: 'cluster_isolated{instance="a"}', values: '1x20'}
      - {series: 'health_check{instance="a", check="isolated"}', values: '0x20'}
      - {series: 'cluster_is_well{instance="a"}', values: '0x20'}
      - {series: 'cluster_backup_inconsistent{instance="b"}', values: '1x20'}
      - {series: 'schedule_stalled{instance="c"}', values: '1x20'}
      - {series: 'process_sagas_stuck{instance="d"}', values: '1x20'}
      - {series: 'process_calls_failing{instance="e"}', values: '1x20'}
      - {series: 'data_dir_free_bytes{instance="f"}', values: '0x20'}
      - {series: 'data_dir_disk_bytes{instance="f"}', values: '100x20'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="InstanceIsolated", instance="a"}', value: 1}
          - {labels: '{alertname="BackupInconsistent", instance="b"}', value: 1}
          - {labels: '{alertname="TicksStalled", instance="c"}', value: 1}
          - {labels: '{alertname="SagasStuck", instance="d"}', value: 1}
          - {labels: '{alertname="CallsFail", instance="e"}', value: 1}
          - {labels: '{alertname="DiskAlmostFull", instance="f"}', value: 1}

  - name: restarts neither raise nor reset the alerts on replicas
    interval: 1m
    input_series:
      # Each restart gives the pod a new address, and the count is briefly zero.
      - {series: 'cluster_missing_replicas{job="looping", instance="a"}', values: '2x5 stale'}
      - {series: 'cluster_missing_replicas{job="looping", instance="b"}', values: '_x7 0 2x5 stale'}
      - {series: 'cluster_missing_replicas{job="looping", instance="c"}', values: '_x14 0 2x5'}
      - {series: 'cluster_missing_replicas{job="rollout"}', values: '4 0 4 0 4 0 4 0 4 0 4 0 4 0 4 0 4 0 4 0 4'}
      - {series: 'cluster_missing_replicas{job="repairing"}', values: '0x11 4x8'}
      - {series: 'cluster_is_well{job="repairing"}', values: '1x11 0x8'}
      - {series: 'cluster_damaged_replicas{job="damaged"}', values: '0x10 1 stale _ 0x6'}
      - {series: 'cluster_damaged_replicas{job="replaced"}', values: '1 0x19'}
      - {series: 'cluster_replica_replaced_timestamp_seconds{job="replaced"}', values: '0 30x19'}
      - {series: 'cluster_replica_replaced_timestamp_seconds{job="quick"}', values: '0x10 630x9'}
      - {series: 'cluster_stalled_partitions{job="stalled", instance="a"}', values: '1x17 0x2'}
      - {series: 'cluster_stalled_partitions{job="stalled", instance="b"}', values: '0x17 1x2'}
      - {series: 'health_check{job="copying", check="replicas"}', values: '_x14 0x6'}
      - {series: 'health_check{job="slow", check="starting"}', values: '0x13 stale'}
      - {series: 'health_check{job="slow", check="replicas"}', values: '_x14 0x6'}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ReplicasMissing", job="looping"}', value: 1}
          - {labels: '{alertname="ReplicaDamaged", job="damaged"}', value: 1}
          - {labels: '{alertname="ReplicaDamaged", job="quick"}', value: 1}
          - {labels: '{alertname="PartitionStalled", job="stalled"}', value: 1}
          - {labels: '{alertname="SlowStart", job="slow"}', value: 1}

  - name: a follower that has stopped, but neither a busy one nor the base backup after a restart
    interval: 15s
    input_series:
      - {series: 'backup_lag_seconds{job="stopped", instance="a:1"}', values: '0+15x20'}
      - {series: 'backup_lag_seconds{job="busy", instance="b:1"}', values: '6x20'}
      - {series: 'backup_lag_seconds{job="restarted", instance="c:1"}', values: '0x9 0+15x10'}
    alert_rule_test:
      - eval_time: 5m
        alertname: WritesUnprotected
        exp_alerts:
          - exp_labels: {severity: page, job: stopped, instance: "a:1"}
            exp_annotations:
              summary: "The continuous backup of stopped at a:1 lacks the writes of the last 5m 0s"
              do: "Check that daybook backup --follow runs beside the service, and read its output. After a restart, it must first upload a base backup."
              runbook_url: docs/operate/monitor.md#alerts
