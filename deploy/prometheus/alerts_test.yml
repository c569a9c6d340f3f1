# promtool test rules deploy/prometheus/alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a clock that is wrong for longer than five minutes
    interval: 1m
    input_series:
      - series: 'praetor_clock_skew_seconds{job="praetor", instance="n1"}'
        values: '-90x20'
      - series: 'praetor_clock_skew_seconds{job="praetor", instance="n2"}'
        values: '0x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: PraetorClockWrong
      - eval_time: 10m
        alertname: PraetorClockWrong
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n1}
            exp_annotations:
              summary: The clock of n1 is 1m 30s off
              runbook: docs/runbook.md#praetorclockwrong

  - name: a leader that one node does not know is that node's alert, one that nobody knows is the cluster's
    interval: 1m
    input_series:
      - series: 'praetor_leader_known{job="praetor", instance="n1"}'
        values: '1x10 0x10'
      - series: 'praetor_leader_known{job="praetor", instance="n2"}'
        values: '0x20'
    alert_rule_test:
      - eval_time: 8m
        alertname: PraetorNoLeader
      - eval_time: 8m
        alertname: PraetorNodeCutOff
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n2}
            exp_annotations:
              summary: "n2 does not hear the leader that others have: it refuses writes, and scores with what it knew"
              runbook: docs/runbook.md#praetornodecutoff
      - eval_time: 15m
        alertname: PraetorNodeCutOff
      - eval_time: 15m
        alertname: PraetorNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: praetor}
            exp_annotations:
              summary: "No node leads: scores go on, nothing is learned or changed"
              runbook: docs/runbook.md#praetornoleader

  - name: a leader with a full disk does not put the blame on the healthy node
    interval: 1m
    input_series:
      - series: 'praetor_leader_known{job="praetor", instance="n1"}'
        values: '1x10'
      - series: 'praetor_disk_full{job="praetor", instance="n1"}'
        values: '1x10'
      - series: 'praetor_leader_known{job="praetor", instance="n2"}'
        values: '0x10'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Leader|.*CutOff"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="PraetorNoLeader"}', value: 1}]

  - name: a node that takes no writes, unless another alert says why
    interval: 1m
    input_series:
      - series: 'praetor_takes_writes{job="praetor", instance="n1"}'
        values: '1x4 0x10'
      - series: 'praetor_ready{job="praetor", instance="n1"}'
        values: '1x15'
      - series: 'praetor_leader_known{job="praetor", instance="n1"}'
        values: '1x15'
      - series: 'praetor_disk_full{job="praetor", instance="n1"}'
        values: '0x15'
      - series: 'praetor_takes_writes{job="praetor", instance="n2"}'
        values: '0x15'
      - series: 'praetor_ready{job="praetor", instance="n2"}'
        values: '1x15'
      - series: 'praetor_leader_known{job="praetor", instance="n2"}'
        values: '0x15'
      - series: 'praetor_disk_full{job="praetor", instance="n2"}'
        values: '0x15'
      - series: 'praetor_takes_writes{job="praetor", instance="n3"}'
        values: '0x15'
      - series: 'praetor_ready{job="praetor", instance="n3"}'
        values: '1x15'
      - series: 'praetor_leader_known{job="praetor", instance="n3"}'
        values: '1x15'
      - series: 'praetor_disk_full{job="praetor", instance="n3"}'
        values: '1x15'
    alert_rule_test:
      - eval_time: 5m
        alertname: PraetorNodeTakesNoWrites
      - eval_time: 6m
        alertname: PraetorNodeTakesNoWrites
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n1}
            exp_annotations:
              summary: "n1 knows a leader, and takes no writes"
              runbook: docs/runbook.md#praetornodetakesnowrites

  - name: a start that does not end, and a log that is ahead
    interval: 1m
    input_series:
      - series: 'up{job="praetor", instance="n1"}'
        values: '1x10'
      - series: 'up{job="praetor", instance="n2"}'
        values: '1x10'
      - series: 'praetor_ready{job="praetor", instance="n2"}'
        values: '1x10'
      - series: 'praetor_log_ahead_seconds{job="praetor", instance="n2"}'
        values: '86400x10'
    alert_rule_test:
      - eval_time: 6m
        alertname: PraetorNodeNotReady
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n1}
            exp_annotations:
              summary: "Node n1 takes no traffic"
              runbook: docs/runbook.md#praetornodenotready
      - eval_time: 2m
        alertname: PraetorLogAhead
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor}
            exp_annotations:
              summary: "The time in the log is 1d 0h 0m 0s ahead of the clocks"
              runbook: docs/runbook.md#praetorlogahead

  - name: a certificate that ends soon, and one that has ended
    interval: 1m
    input_series:
      - series: 'praetor_certificate_expiry_timestamp_seconds{job="praetor", instance="n1", of="api"}'
        values: '86700x10'
      - series: 'praetor_certificate_expiry_timestamp_seconds{job="praetor", instance="n2", of="nodes"}'
        values: '60x10'
    alert_rule_test:
      - eval_time: 5m
        alertname: PraetorCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n1, of: api}
            exp_annotations:
              summary: The api certificate of n1 ends in 1d 0h 0m 0s
              runbook: docs/runbook.md#praetorcertificateexpires
          - exp_labels: {severity: warning, job: praetor, instance: n2, of: nodes}
            exp_annotations:
              summary: The nodes certificate of n2 has ended
              runbook: docs/runbook.md#praetorcertificateexpires

  - name: a disk that fills up within a day
    interval: 5m
    input_series:
      - series: 'praetor_disk_bytes{job="praetor", instance="n1"}'
        values: '1000x120'
      - series: 'praetor_disk_free_bytes{job="praetor", instance="n1"}'
        values: '240-1x120'
      - series: 'praetor_disk_bytes{job="praetor", instance="n2"}'
        values: '1000x120'
      - series: 'praetor_disk_free_bytes{job="praetor", instance="n2"}'
        values: '200x120'
    alert_rule_test:
      - eval_time: 8h
        alertname: PraetorDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n1}
            exp_annotations:
              summary: The disk of n1 is full within a day
              runbook: docs/runbook.md#praetordiskfull

  - name: errors of the node count, those of clients and failed probes do not
    interval: 1m
    input_series:
      - series: 'praetor_http_requests_total{job="praetor", instance="n1", class="2xx"}'
        values: '0+100x20'
      - series: 'praetor_http_requests_total{job="praetor", instance="n1", class="4xx"}'
        values: '0+50x20'
      - series: 'praetor_http_requests_total{job="praetor", instance="n1", class="5xx", route="/readyz"}'
        values: '0+12x20'
      - series: 'praetor_http_requests_total{job="praetor", instance="n2", class="2xx"}'
        values: '0+100x20'
      - series: 'praetor_http_requests_total{job="praetor", instance="n2", class="5xx"}'
        values: '0+5x20'
    alert_rule_test:
      - eval_time: 15m
        alertname: PraetorErrors
        exp_alerts:
          - exp_labels: {severity: warning, instance: n2}
            exp_annotations:
              summary: n2 answers more than 1 % of its requests with an error of its own
              runbook: docs/runbook.md#praetorerrors

  - name: a backup every hour that is three hours old, and one every day
    interval: 1m
    input_series:
      - series: 'praetor_backup_timestamp_seconds{job="praetor", instance="n1"}'
        values: '60x200'
      - series: 'praetor_backup_interval_seconds{job="praetor", instance="n1"}'
        values: '3600x200'
      - series: 'praetor_backup_timestamp_seconds{job="praetor", instance="n2"}'
        values: '60x200'
      - series: 'praetor_backup_interval_seconds{job="praetor", instance="n2"}'
        values: '86400x200'
    alert_rule_test:
      - eval_time: 2h
        alertname: PraetorBackupOld
      - eval_time: 181m
        alertname: PraetorBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n1}
            exp_annotations:
              summary: The newest backup is 3h 0m 0s old
              runbook: docs/runbook.md#praetorbackupfails

  - name: the first backup is never written
    interval: 1m
    input_series:
      - series: 'praetor_backup_timestamp_seconds{job="praetor", instance="n1"}'
        values: '0x70'
    alert_rule_test:
      - eval_time: 30m
        alertname: PraetorBackupMissing
      - eval_time: 65m
        alertname: PraetorBackupMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor}
            exp_annotations:
              summary: The cluster has no backup
              runbook: docs/runbook.md#praetorbackupfails

  - name: a node begins empty on a new volume
    interval: 1m
    input_series:
      - series: 'praetor_backups_foreign{job="praetor", instance="n1"}'
        values: '2x400 0 2x18 5x400'
    alert_rule_test:
      - eval_time: 410m # after a restart
        alertname: PraetorBackupsOfAnotherCluster
      - eval_time: 425m
        alertname: PraetorBackupsOfAnotherCluster
        exp_alerts:
          - exp_labels: {severity: critical, job: praetor}
            exp_annotations:
              summary: The backups are of another cluster now. Did this one begin empty?
              runbook: docs/runbook.md#praetorbackupsofanothercluster
      - eval_time: 800m
        alertname: PraetorBackupsOfAnotherCluster

  - name: a webhook answers 410
    interval: 1m
    input_series:
      - series: 'praetor_webhooks_given_up{job="praetor", instance="n1"}'
        values: '0 0 1 1'
    alert_rule_test:
      - eval_time: 1m
        alertname: PraetorWebhookDisabled
      - eval_time: 3m
        alertname: PraetorWebhookDisabled
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor}
            exp_annotations:
              summary: 1 webhooks were disabled after failures, and get no events
              runbook: docs/runbook.md#praetorwebhookdisabled

  - name: a voter that is no target any more, as a pod that cannot be scheduled; a replica does not hide it
    interval: 1m
    input_series:
      - series: 'praetor_members{job="praetor", instance="n1", role="voter"}'
        values: '3x60'
      - series: 'up{job="praetor", instance="n1"}'
        values: '1x60'
      - series: 'up{job="praetor", instance="n2"}'
        values: '1x60'
      - series: 'up{job="praetor", instance="n3"}'
        values: '1x9 stale _x9 1x9 0x9 stale'
      - series: 'up{job="praetor", instance="r1"}'
        values: '1x24 stale'
      - series: 'praetor_nonvoter{job="praetor", instance="r1"}'
        values: '1x24 stale'
    alert_rule_test:
      - eval_time: 12m # a pod that is replaced
        alertname: PraetorVoterMissing
      - eval_time: 18m
        alertname: PraetorVoterMissing
        exp_alerts: &voter
          - exp_labels: {severity: warning, job: praetor}
            exp_annotations:
              summary: "Prometheus has no target for 1 of the voters"
              runbook: docs/runbook.md#praetorvotermissing
      - eval_time: 38m # the replica was scaled away, and a target that is down has its own alert
        alertname: PraetorVoterMissing
      - eval_time: 50m
        alertname: PraetorVoterMissing
        exp_alerts: *voter

  - name: a failed training is one alert of the cluster for six hours, also over a restart
    interval: 10m
    input_series:
      - series: 'praetor_automatic_trainings_failed_total{job="praetor", instance="n1"}'
        values: '0x5 1x5 0x40'
      - series: 'praetor_automatic_trainings_failed_total{job="praetor", instance="n2"}'
        values: '3x52'
    alert_rule_test:
      - eval_time: 40m
        alertname: PraetorTrainingFails
      - eval_time: 4h
        alertname: PraetorTrainingFails
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor}
            exp_annotations:
              summary: "A scheduled or automatic training failed in the last 6 hours; its model stays as it was"
              runbook: docs/runbook.md#praetortrainingfails
      - eval_time: 8h
        alertname: PraetorTrainingFails

  - name: an endpoint fails seldom, and then always
    interval: 1m
    input_series:
      - series: 'praetor_endpoint_queries_total{job="praetor", instance="n1"}'
        values: '0+100x60'
      - series: 'praetor_endpoint_degraded_total{job="praetor", instance="n1"}'
        values: '0+1x30 130+100x29'
    alert_rule_test:
      - eval_time: 30m
        alertname: PraetorEndpointFails
      - eval_time: 45m
        alertname: PraetorEndpointFails
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor}
            exp_annotations:
              summary: "More than 5 % of the scores of external models are fallbacks"
              runbook: docs/runbook.md#praetorendpointfails

  - name: no node answers, and then none is a target
    interval: 1m
    input_series:
      - series: 'up{job="praetor", instance="n1"}'
        values: '1x9 0x9 stale'
      - series: 'up{job="praetor", instance="n2"}'
        values: '0x19 stale'
    alert_rule_test:
      - eval_time: 8m
        alertname: PraetorAllNodesDown
      - eval_time: 15m
        alertname: PraetorAllNodesDown
        exp_alerts: &all
          - exp_labels: {severity: critical, job: praetor}
            exp_annotations:
              summary: "No node answers: there may be no scores"
              runbook: docs/runbook.md#praetorallnodesdown
      - eval_time: 40m
        alertname: PraetorAllNodesDown
        exp_alerts: *all

  - name: states without a majority are one alert of the cluster, which ends when most agree
    interval: 1m
    input_series:
      - series: 'praetor_replica_no_majority{job="praetor", instance="n1"}'
        values: '0x4 1x4 0x4'
      - series: 'praetor_replica_no_majority{job="praetor", instance="n2"}'
        values: '0x4 1x4 0x4'
    alert_rule_test:
      - eval_time: 3m
        alertname: PraetorReplicasDiffer
      - eval_time: 7m
        alertname: PraetorReplicasDiffer
        exp_alerts:
          - exp_labels: {severity: critical, job: praetor}
            exp_annotations:
              summary: "The nodes' states differ, and no state is that of most nodes"
              runbook: docs/runbook.md#praetorreplicasdiffer
      - eval_time: 12m
        alertname: PraetorReplicasDiffer

  - name: a decision log that goes on losing records, not one that lost some once
    interval: 1m
    input_series:
      - series: 'praetor_decision_log_lost_total{job="praetor", instance="n1"}'
        values: '0+10x40'
      - series: 'praetor_decision_log_dropped_total{job="praetor", instance="n1"}'
        values: '0x40'
      - series: 'praetor_decision_log_lost_total{job="praetor", instance="n2"}'
        values: '0x40'
      - series: 'praetor_decision_log_dropped_total{job="praetor", instance="n2"}'
        values: '0x10 500x30'
    alert_rule_test:
      - eval_time: 24m
        alertname: PraetorDecisionLogLoses
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n1}
            exp_annotations:
              summary: n1 does not log all decisions that it should
              runbook: docs/runbook.md#praetordecisionlogloses

  - name: snapshots that go on failing, unless a full disk has its own alert
    interval: 1m
    input_series:
      - series: 'praetor_snapshots_failing{job="praetor", instance="n1"}'
        values: '1x20'
      - series: 'praetor_disk_full{job="praetor", instance="n1"}'
        values: '0x20'
      - series: 'praetor_snapshots_failing{job="praetor", instance="n2"}'
        values: '1x20'
      - series: 'praetor_disk_full{job="praetor", instance="n2"}'
        values: '1x20'
    alert_rule_test:
      - eval_time: 14m
        alertname: PraetorSnapshotsFail
      - eval_time: 16m
        alertname: PraetorSnapshotsFail
        exp_alerts:
          - exp_labels: {severity: warning, job: praetor, instance: n1}
            exp_annotations:
              summary: n1 cannot take a snapshot or rewrite its log
              runbook: docs/runbook.md#praetorsnapshotsfail

  - name: a healthy cluster in another namespace hides no outage
    interval: 1m
    input_series:
      - series: 'up{job="praetor", namespace="staging", instance="s1"}'
        values: '1x30'
      - series: 'praetor_leader_known{job="praetor", namespace="staging", instance="s1"}'
        values: '1x30'
      - series: 'up{job="praetor", namespace="shop", instance="n1"}'
        values: '1x10 stale'
      - series: 'praetor_leader_known{job="praetor", namespace="shop", instance="n1"}'
        values: '0x10 stale'
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing", alertname=~".*Leader|.*CutOff|.*Down"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="PraetorNoLeader", namespace="shop"}', value: 1}]
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing", alertname=~".*Leader|.*CutOff|.*Down"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="PraetorAllNodesDown", namespace="shop"}', value: 1}]

  - name: a disk refuses one tenant before it is full
    interval: 1m
    input_series:
      - series: 'praetor_disk_full{job="praetor", instance="n1"}'
        values: '0x10'
      - series: 'praetor_disk_refuses_tenant{job="praetor", instance="n1"}'
        values: '0x4 1x5'
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing", alertname="PraetorDiskFull"})
        eval_time: 3m
        exp_samples: []
      - expr: count(ALERTS{alertstate="firing", alertname="PraetorDiskFull"})
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]

  - name: a crash loop and a failing erasure, but not one restart or a short failure
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="praetor", instance="n1"}'
        values: '0+60x20'
      - series: 'process_start_time_seconds{job="praetor", instance="n2"}'
        values: '0x10 600x10'
      - series: 'praetor_decision_log_erasures_failing{job="praetor", instance="n1"}'
        values: '1x20'
      - series: 'praetor_decision_log_erasures_failing{job="praetor", instance="n2"}'
        values: '0x10 1x10'
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing", alertname=~".*RestartsOften|.*ErasureFails"})
        eval_time: 18m
        exp_samples: [{labels: '{instance="n1"}', value: 2}]
