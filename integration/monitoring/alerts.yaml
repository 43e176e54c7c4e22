# For `promtool test rules`: each alert fires for its cause, alone, and ends with it. Two pods of the operator report the same values.
rule_files: [../../chart/files/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a run fails, and after 20 minutes another one goes well
    interval: 1m
    input_series:
      - series: openbao_operator_leader{pod="a"}
        values: 1x60
      - series: openbao_backup_consecutive_failures{namespace="prod", name="bao", cause="server-forbidden", pod="a"}
        values: 1x19 stale
      - series: openbao_backup_consecutive_failures{namespace="prod", name="bao", cause="server-forbidden", pod="b"}
        values: 1x19 stale
      - series: openbao_backup_consecutive_failures{namespace="prod", name="bao", cause="", pod="a"}
        values: _x20 0x20
      - series: openbao_backup_overdue_seconds{namespace="prod", name="bao", pod="a"}
        values: 60+60x19 0x20
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupFailed", alertstate="firing", cause="server-forbidden", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: one copy fails for 40 minutes, and the timer of another has stopped
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_backup_last_success_timestamp_seconds{namespace="prod", name="bao"}
        values: 0x60
      - series: openbao_backup_copy_healthy{namespace="prod", name="bao", copy="offsite"}
        values: 0x39 1x20
      - series: openbao_backup_copy_latest_timestamp_seconds{namespace="prod", name="bao", copy="offsite"}
        values: -3600x60
      - series: openbao_backup_copy_healthy{namespace="prod", name="bao", copy="nas"}
        values: 1x60
      - series: openbao_backup_copy_latest_timestamp_seconds{namespace="prod", name="bao", copy="nas"}
        values: -259200x39 0x20
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupCopyFailing", alertstate="firing", copy="offsite", namespace="prod", name="bao", severity="warning"}
            value: 1
          - labels: ALERTS{alertname="OpenBaoBackupCopyFailing", alertstate="firing", copy="nas", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 45m, exp_samples: [] }

  - name: a schedule cannot be read, and no run is ever due
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_backup_consecutive_failures{namespace="prod", name="bao", cause="retention-failed"}
        values: 0x60
      - series: openbao_backup_overdue_seconds{namespace="prod", name="bao"}
        values: 0x60
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupHealthy", status="False", reason="ScheduleNotValid"}
        values: 1x19 stale
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupLate", alertstate="firing", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: the store refuses the credentials of a run
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_backup_consecutive_failures{namespace="prod", name="bao", cause="store-login"}
        values: 3x19 stale
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupReady", status="False", reason="TargetNotUsable"}
        values: 1x19 stale
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupStoreUnreachable", alertstate="firing", cause="store-login", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: a new target cannot be reached, before any run
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_backup_consecutive_failures{namespace="prod", name="bao", cause=""}
        values: 0x60
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupReady", status="False", reason="TargetNotUsable"}
        values: 1x19 stale
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupStoreUnreachable", alertstate="firing", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: a rehearsal fails, and after 30 minutes another one goes well
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupRestorable", status="False", reason="BackupDamaged", pod="a"}
        values: 1x29 stale
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupRestorable", status="False", reason="BackupDamaged", pod="b"}
        values: 1x29 stale
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupRestorable", status="True", reason="Opened"}
        values: _x30 1x30
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupNotRestorable", alertstate="firing", reason="BackupDamaged", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 35m, exp_samples: [] }

  - name: no rehearsal has run yet, or only people could unseal the copy
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_cluster_condition{namespace="prod", name="new", type="BackupRestorable", status="Unknown", reason="NotRehearsed"}
        values: 1x60
      - series: openbao_cluster_condition{namespace="prod", name="shamir", type="BackupRestorable", status="Unknown", reason="NotOpened"}
        values: 1x60
    promql_expr_test:
      - { expr: ALERTS, eval_time: 30m, exp_samples: [] }

  - name: the latest backup is of another cluster, and after 20 minutes it is accepted
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="RetentionHeld", status="True", reason="OtherCluster"}
        values: 1x19 stale
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="RetentionHeld", status="False", reason="NotHeld"}
        values: _x20 1x40
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoRetentionHeld", alertstate="firing", reason="OtherCluster", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: a machine without Kubernetes has made no run since the last one
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_backup_consecutive_failures{namespace="default", name="bao", cause=""}
        values: 0x60
      - series: openbao_backup_expected_timestamp_seconds{namespace="default", name="bao", instance="vm"}
        values: 300x19 90000x40
    promql_expr_test:
      - { expr: ALERTS, eval_time: 4m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupLate", alertstate="firing", namespace="default", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: the schedule makes no run for 20 minutes
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_backup_consecutive_failures{namespace="prod", name="bao", cause=""}
        values: 0x60
      - series: openbao_backup_overdue_seconds{namespace="prod", name="bao"}
        values: 60+60x19 0x20
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupLate", alertstate="firing", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: a cluster becomes a day old without a backup, and then gets one; a young one has time
    interval: 1h
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_cluster_created_timestamp_seconds{namespace="prod", name="bao"}
        values: 0x60
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupHealthy", status="Unknown", reason="NoBackupYet"}
        values: 1x30 stale
      - series: openbao_cluster_created_timestamp_seconds{namespace="prod", name="young"}
        values: 72000x60
      - series: openbao_cluster_condition{namespace="prod", name="young", type="BackupHealthy", status="Unknown", reason="NoBackupYet"}
        values: 1x60
    promql_expr_test:
      - { expr: 'ALERTS{alertname="OpenBaoBackupNeverRan"}', eval_time: 24h, exp_samples: [] }
      - expr: ALERTS{alertname="OpenBaoBackupNeverRan"}
        eval_time: 30h
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupNeverRan", alertstate="pending", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: 'ALERTS{alertname="OpenBaoBackupNeverRan"}', eval_time: 32h, exp_samples: [] }

  - name: a member is sealed, and the operator goes later on
    interval: 1m
    input_series:
      - series: openbao_operator_leader{pod="a"}
        values: 1x30 0x60
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="Ready", status="False", reason="MembersMissing"}
        values: 1x30 stale
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="Ready", status="True", reason="Serving"}
        values: _x30 1x60
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoClusterNotReady", alertstate="firing", reason="MembersMissing", namespace="prod", name="bao", severity="critical"}
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 45m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoOperatorDown", alertstate="firing", severity="warning"}
            value: 1

  - name: the seal key is gone while all members serve, and is then restored
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="Ready", status="True", reason="Serving"}
        values: 1x60
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="Stalled", status="True", reason="NeedsAttention"}
        values: 1x19 stale
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 18m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoClusterNotReady", alertstate="firing", reason="NeedsAttention", namespace="prod", name="bao", severity="critical"}
            value: 1
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: an operator ends after a minute, again and again, while another one is well
    interval: 1m
    input_series:
      - series: openbao_operator_leader{namespace="well"}
        values: 1x60
      - series: openbao_operator_leader{namespace="ill"}
        values: 1 stale _x5 1 stale _x5 1 stale _x5 1 stale _x5 1 stale _x5 1 stale _x5 1 stale _x5
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoOperatorDown", alertstate="firing", namespace="ill", severity="warning"}
            value: 1

  - name: looks at a cluster fail, at the latest every five minutes
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x60
      - series: openbao_operator_reconciles_total{controller="cluster", outcome="failed"}
        values: 0 1 1 1 1 1 2 2 2 2 2 3 3 3 3 3 4 4 4 4 4 5 5 5 5 5 6 6 6 6 6 7 7 7 7 7 8 8 8 8 8 9 9 9 9 9
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoOperatorFailing", alertstate="firing", controller="cluster", severity="warning"}
            value: 1

  - name: the latest backup is gone until the next one is made
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x500
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupHealthy", status="False", reason="BackupMissing"}
        values: 1x39 stale
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupUnusable", alertstate="firing", namespace="prod", name="bao", reason="BackupMissing", severity="critical"}
            value: 1
      - { expr: ALERTS, eval_time: 45m, exp_samples: [] }

  - name: most backups vanish, and the alert ends by itself
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x500
      - series: openbao_backup_last_loss_timestamp_seconds{namespace="prod", name="bao"}
        values: 0x500
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupsVanished", alertstate="firing", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 370m, exp_samples: [] }

  - name: a schedule is suspended for 8 days, while a monthly one is on time
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x500
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="BackupHealthy", status="False", reason="TooOld"}
        values: 1x39 stale
      - series: openbao_backup_last_success_timestamp_seconds{namespace="prod", name="bao"}
        values: -700000x39 2400x20
      - series: openbao_backup_last_success_timestamp_seconds{namespace="prod", name="monthly"}
        values: -2600000x60
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupTooOld", alertstate="firing", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 45m, exp_samples: [] }

  - name: the last success is 36 days old, whatever the conditions are
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x500
      - series: openbao_backup_last_success_timestamp_seconds{namespace="prod", name="bao"}
        values: -3110400x39 2400x20
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoBackupTooOld", alertstate="firing", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 45m, exp_samples: [] }

  - name: the backups of a predecessor wait for a decision
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x500
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="PredecessorBackups", status="True", reason="Undecided"}
        values: 1x39 stale
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoPredecessorBackups", alertstate="firing", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 45m, exp_samples: [] }

  - name: a certificate is about to expire, and is replaced
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x500
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="CertificatesValid", status="False", reason="ExpiresSoon"}
        values: 1x39 stale
      - series: openbao_cluster_certificate_expiry_timestamp_seconds{namespace="prod", name="bao"}
        values: 86400x60
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoCertificateExpiring", alertstate="firing", namespace="prod", name="bao", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 45m, exp_samples: [] }

  - name: the operator cannot log in to a cluster that is ready
    interval: 1m
    input_series:
      - series: openbao_operator_leader
        values: 1x500
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="OperatorAccess", status="False", reason="LoginRefused"}
        values: 1x39 stale
      - series: openbao_cluster_condition{namespace="prod", name="bao", type="Ready", status="True", reason="Serving"}
        values: 1x60
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - labels: ALERTS{alertname="OpenBaoOperatorLockedOut", alertstate="firing", namespace="prod", name="bao", reason="LoginRefused", severity="warning"}
            value: 1
      - { expr: ALERTS, eval_time: 45m, exp_samples: [] }
