# Alerts for praetor. docs/runbook.md says what to do at each of them.
# They expect the nodes as the targets of a job named praetor. Several clusters need different values of the label namespace.
groups:
  - name: praetor
    rules:
      - alert: PraetorNodeDown
        expr: up{job="praetor"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} does not answer"
          runbook: docs/runbook.md#praetornodedown

      - alert: PraetorNodeRestartsOften
        expr: changes(process_start_time_seconds{job="praetor"}[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} restarts again and again"
          runbook: docs/runbook.md#praetornoderestartsoften

      # A pod without an address is no target, so its up is not 0 but missing.
      - alert: PraetorVoterMissing
        expr: |
          max by (job, namespace) (praetor_members{role="voter"})
            - count by (job, namespace) (up{job="praetor"} unless praetor_nonvoter == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus has no target for {{ $value | printf \"%.0f\" }} of the voters"
          runbook: docs/runbook.md#praetorvotermissing

      - alert: PraetorAllNodesDown
        expr: |
          absent(up{job="praetor"} == 1) or on () (
            count by (job, namespace) (count_over_time(up{job="praetor"}[1h])) unless on (job, namespace) up == 1)
        for: 1m
        labels: {severity: critical, job: praetor}
        annotations:
          summary: "No node answers: there may be no scores"
          runbook: docs/runbook.md#praetorallnodesdown

      # A leader with a full disk sends nothing, and still knows itself.
      - alert: PraetorNoLeader
        expr: max by (job, namespace) (praetor_leader_known unless on (job, namespace, instance) praetor_disk_full == 1) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node leads: scores go on, nothing is learned or changed"
          runbook: docs/runbook.md#praetornoleader

      - alert: PraetorNodeCutOff
        expr: praetor_leader_known == 0 and on (job, namespace) max by (job, namespace) (praetor_leader_known unless on (job, namespace, instance) praetor_disk_full == 1) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not hear the leader that others have: it refuses writes, and scores with what it knew"
          runbook: docs/runbook.md#praetornodecutoff

      # The causes that are left out have alerts of their own.
      - alert: PraetorNodeTakesNoWrites
        expr: |
          praetor_takes_writes == 0 and praetor_ready == 1 and praetor_leader_known == 1
            unless praetor_disk_full == 1 unless praetor_memory_full == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} knows a leader, and takes no writes"
          runbook: docs/runbook.md#praetornodetakesnowrites

      # A node has no praetor_ready while it opens its data.
      - alert: PraetorNodeNotReady
        expr: praetor_ready == 0 or (up{job="praetor"} == 1 unless praetor_ready)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} takes no traffic"
          runbook: docs/runbook.md#praetornodenotready

      - alert: PraetorTwoClusters
        expr: praetor_other_cluster == 1
        labels: {severity: critical}
        annotations:
          summary: "A node has {{ $labels.instance }} as a member of another cluster"
          runbook: docs/runbook.md#praetortwoclusters

      - alert: PraetorLeaderChangesOften
        expr: max by (job, namespace) (increase(praetor_leader_changes_total[15m])) > 4
        labels: {severity: warning}
        annotations:
          summary: "The leadership moved {{ $value | printf \"%.0f\" }} times in 15 minutes"
          runbook: docs/runbook.md#praetorleaderchangesoften

      - alert: PraetorReplicaDiverged
        expr: praetor_replica_diverged == 1
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.instance }} differs from that of most nodes"
          runbook: docs/runbook.md#praetorreplicadiverged

      - alert: PraetorHistoryDamaged
        expr: praetor_history_damaged == 1
        labels: {severity: critical}
        annotations:
          summary: "The history of {{ $labels.instance }} is damaged: it takes no snapshots or backups"
          runbook: docs/runbook.md#praetorhistorydamaged

      - alert: PraetorReplicasDiffer
        expr: max by (job, namespace) (praetor_replica_no_majority) == 1
        labels: {severity: critical}
        annotations:
          summary: "The nodes' states differ, and no state is that of most nodes"
          runbook: docs/runbook.md#praetorreplicasdiffer

      - alert: PraetorDiskFull
        expr: praetor_disk_full == 1 or praetor_disk_refuses_tenant == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: it takes no writes, or none of its largest tenant"
          runbook: docs/runbook.md#praetordiskfull

      - alert: PraetorDiskFillsUp
        expr: praetor_disk_free_bytes < 0.25 * praetor_disk_bytes and predict_linear(praetor_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full within a day"
          runbook: docs/runbook.md#praetordiskfull

      - alert: PraetorSnapshotsFail
        expr: praetor_snapshots_failing == 1 unless praetor_disk_full == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot take a snapshot or rewrite its log"
          runbook: docs/runbook.md#praetorsnapshotsfail

      - alert: PraetorBackupFails
        expr: increase(praetor_backup_failures_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write its backup"
          runbook: docs/runbook.md#praetorbackupfails

      - alert: PraetorBackupOld
        expr: time() - praetor_backup_timestamp_seconds > 2 * praetor_backup_interval_seconds and praetor_backup_timestamp_seconds > 0
        labels: {severity: warning}
        annotations:
          summary: "The newest backup is {{ $value | humanizeDuration }} old"
          runbook: docs/runbook.md#praetorbackupfails

      - alert: PraetorBackupMissing
        expr: max by (job, namespace) (praetor_backup_timestamp_seconds) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The cluster has no backup"
          runbook: docs/runbook.md#praetorbackupfails

      # The first backup of an empty cluster ends PraetorBackupMissing at once.
      - alert: PraetorBackupsOfAnotherCluster
        expr: |
          max by (job, namespace) (praetor_backups_foreign)
            > max by (job, namespace) (max_over_time(praetor_backups_foreign[7d] offset 6h))
        labels: {severity: critical}
        annotations:
          summary: "The backups are of another cluster now. Did this one begin empty?"
          runbook: docs/runbook.md#praetorbackupsofanothercluster

      - alert: PraetorLakeLags
        expr: max by (job, namespace) (praetor_lake_lag_seconds) > 3600
        labels: {severity: warning}
        annotations:
          summary: "The lake lags by {{ $value | humanizeDuration }}"
          runbook: docs/runbook.md#praetorlakelags

      - alert: PraetorLakeFails
        expr: praetor_lake_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write into the lake"
          runbook: docs/runbook.md#praetorlakelags

      - alert: PraetorMemoryFull
        expr: praetor_memory_full == 1
        labels: {severity: critical}
        annotations:
          summary: "Memory of {{ $labels.instance }} runs short: it takes no writes that need more"
          runbook: docs/runbook.md#praetormemoryfull

      - alert: PraetorTenantMemory
        expr: increase(praetor_tenant_memory_refusals_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A tenant has reached its quota of memory on {{ $labels.instance }}: its writes are refused"
          runbook: docs/runbook.md#praetortenantmemory

      - alert: PraetorRetentionWaits
        expr: praetor_retention_waits == 1
        labels: {severity: warning}
        annotations:
          summary: "Lower limits that {{ $labels.instance }} was started with would drop much at once, and wait"
          runbook: docs/runbook.md#praetorretentionwaits

      - alert: PraetorClockWrong
        expr: abs(praetor_clock_skew_seconds) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off"
          runbook: docs/runbook.md#praetorclockwrong

      - alert: PraetorLogAhead
        expr: max by (job, namespace) (praetor_log_ahead_seconds) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The time in the log is {{ $value | humanizeDuration }} ahead of the clocks"
          runbook: docs/runbook.md#praetorlogahead

      - alert: PraetorCertificateExpires
        expr: praetor_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.of }} certificate of {{ $labels.instance }} {{ if lt $value 0.0 }}has ended{{ else }}ends in {{ $value | humanizeDuration }}{{ end }}"
          runbook: docs/runbook.md#praetorcertificateexpires

      - alert: PraetorCertificateUnusable
        expr: praetor_certificates_unusable > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use the files of a certificate"
          runbook: docs/runbook.md#praetorcertificateunusable

      - alert: PraetorModelFaulted
        expr: max by (job, namespace) (praetor_models_faulted + praetor_optimizations_faulted) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} models or optimizations are out of service"
          runbook: docs/runbook.md#praetormodelfaulted

      - alert: PraetorErrors
        expr: |
          sum by (instance) (rate(praetor_http_requests_total{class="5xx", route!="/readyz"}[5m]))
            > 0.01 * sum by (instance) (rate(praetor_http_requests_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} answers more than 1 % of its requests with an error of its own"
          runbook: docs/runbook.md#praetorerrors

      - alert: PraetorScoresSlow
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (
            rate(praetor_http_request_duration_seconds_bucket{route=~".*/(score|score-offer-set)"}[5m]))) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One score in a hundred takes {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          runbook: docs/runbook.md#praetorscoresslow

      - alert: PraetorLogSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(praetor_log_write_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Writes to the log of {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          runbook: docs/runbook.md#praetorlogslow

      - alert: PraetorDecisionsNotLearned
        expr: |
          sum by (job, namespace) (rate(praetor_decisions_not_sampled_total[15m]))
            > 0.01 * sum by (job, namespace) (rate(praetor_decisions_remembered_total[15m]) + rate(praetor_decisions_not_sampled_total[15m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the decisions are not remembered, so their outcomes are not learned"
          runbook: docs/runbook.md#praetordecisionsnotlearned

      - alert: PraetorOutcomesTooLate
        expr: |
          sum by (job, namespace) (increase(praetor_decisions_lost_total[6h]))
            > 0.01 * sum by (job, namespace) (increase(praetor_decisions_remembered_total[6h])) > 20
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Many outcomes come when their decisions are forgotten, so models expect less than is true"
          runbook: docs/runbook.md#praetoroutcomestoolate

      - alert: PraetorDecisionLogLoses
        expr: increase(praetor_decision_log_lost_total[15m]) + increase(praetor_decision_log_dropped_total[15m]) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not log all decisions that it should"
          runbook: docs/runbook.md#praetordecisionlogloses

      - alert: PraetorErasureFails
        expr: praetor_decision_log_erasures_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot erase from its decision log"
          runbook: docs/runbook.md#praetorerasurefails

      - alert: PraetorTrainingFails
        expr: sum by (job, namespace) (increase(praetor_automatic_trainings_failed_total[6h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A scheduled or automatic training failed in the last 6 hours; its model stays as it was"
          runbook: docs/runbook.md#praetortrainingfails

      - alert: PraetorEndpointFails
        expr: sum by (job, namespace) (rate(praetor_endpoint_degraded_total[5m])) > 0.05 * sum by (job, namespace) (rate(praetor_endpoint_queries_total[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 % of the scores of external models are fallbacks"
          runbook: docs/runbook.md#praetorendpointfails

      - alert: PraetorWebhooksFail
        expr: max by (job, namespace) (praetor_webhooks_failing) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} webhooks do not take their messages"
          runbook: docs/runbook.md#praetorwebhooksfail

      - alert: PraetorWebhookDisabled
        expr: max by (job, namespace) (praetor_webhooks_given_up) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} webhooks were disabled after failures, and get no events"
          runbook: docs/runbook.md#praetorwebhookdisabled
