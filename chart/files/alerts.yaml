# Prometheus alerts, as installed by the chart. Without the Prometheus operator, list this file under `rule_files`.
groups:
  # Servers without Kubernetes use this group too, so the commands for each stand in the runbooks.
  - name: openbao-backups
    rules:
      - alert: OpenBaoBackupFailed
        expr: |-
          max by (namespace, name, cause) (
            openbao_backup_consecutive_failures{cause!~"store-unreachable|store-login|store-forbidden|bucket-missing"}
          ) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last backup of {{ $labels.namespace }}/{{ $labels.name }} failed ({{ $labels.cause }})
          description: '{{ $value }} consecutive failed run(s). The log of the run has the cause and the fix.'
          runbook_url: docs/runbooks/backup-failed.md
      - alert: OpenBaoBackupStoreUnreachable
        expr: |-
          max by (namespace, name, cause) (
            openbao_backup_consecutive_failures{cause=~"store-unreachable|store-login|store-forbidden|bucket-missing"}
          ) > 0
          or on (namespace, name)
          max by (namespace, name) (
            openbao_cluster_condition{type="BackupReady", status="False", reason="TargetNotUsable"}
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Backups of {{ $labels.namespace }}/{{ $labels.name }} cannot access their bucket
          description: There are no new backups. Check that the store responds, the bucket exists, and its credentials are valid.
          runbook_url: docs/runbooks/backup-store-unreachable.md
      - alert: OpenBaoBackupLate
        expr: |-
          max by (namespace, name) (openbao_backup_overdue_seconds) > 0
          unless on (namespace, name) openbao_backup_consecutive_failures{cause!="retention-failed"} > 0
          or on (namespace, name)
          max by (namespace, name) (openbao_cluster_condition{type="BackupHealthy", reason="ScheduleNotValid"})
          or on (namespace, name)
          time() - max by (namespace, name) (openbao_backup_expected_timestamp_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A scheduled backup of {{ $labels.namespace }}/{{ $labels.name }} is missing
          description: No run has failed. Check that the schedule is valid, and that it still starts runs.
          runbook_url: docs/runbooks/backup-late.md
      - alert: OpenBaoBackupNeverRan
        expr: |-
          time() - max by (namespace, name) (openbao_cluster_created_timestamp_seconds) > 86400
          and on (namespace, name)
          openbao_cluster_condition{type="BackupHealthy", reason="NoBackupYet"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: No backup of {{ $labels.namespace }}/{{ $labels.name }} exists
          description: The cluster has been set up for {{ $value | humanizeDuration }}, but has never been backed up.
          runbook_url: docs/runbooks/backup-never-ran.md
      - alert: OpenBaoBackupNotRestorable
        expr: max by (namespace, name, reason) (openbao_cluster_condition{type="BackupRestorable", status="False"})
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The latest backup of {{ $labels.namespace }}/{{ $labels.name }} may not be restorable ({{ $labels.reason }})
          description: A rehearsal failed or is overdue, or the seal key is missing or not saved. Do not rely on the backups until that is fixed.
          runbook_url: docs/runbooks/backup-not-restorable.md
      - alert: OpenBaoBackupUnusable
        expr: |-
          max by (namespace, name, reason) (
            openbao_cluster_condition{type="BackupHealthy", reason=~"SealKeyMissing|BackupMissing|BackupDamaged"}
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The latest backup of {{ $labels.namespace }}/{{ $labels.name }} cannot be restored ({{ $labels.reason }})
          description: The backup or its seal key is gone, or the backup is damaged. With SealKeyMissing, restart no member.
          runbook_url: docs/runbooks/backup-unusable.md
      - alert: OpenBaoBackupsVanished
        expr: |-
          time() - max by (namespace, name) (openbao_backup_last_loss_timestamp_seconds) < 6 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Backups of {{ $labels.namespace }}/{{ $labels.name }} vanished from the bucket, or were overwritten
          description: Neither retention nor prune did it. The alert ends after six hours.
          runbook_url: docs/runbooks/backup-vanished.md
      - alert: OpenBaoBackupTooOld
        expr: |-
          time() - max by (namespace, name) (openbao_backup_last_success_timestamp_seconds) > 35 * 86400
          or on (namespace, name)
          time() - max by (namespace, name) (openbao_backup_last_success_timestamp_seconds)
          and on (namespace, name)
          openbao_cluster_condition{type="BackupHealthy", reason="TooOld"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The latest backup of {{ $labels.namespace }}/{{ $labels.name }} is {{ $value | humanizeDuration }} old
          description: The schedule may be suspended or not set.
          runbook_url: docs/runbooks/backup-too-old.md
      - alert: OpenBaoBackupCopyFailing
        expr: |-
          max by (namespace, name, copy) (openbao_backup_copy_healthy) == 0
          or on (namespace, name, copy)
          max by (namespace, name) (openbao_backup_last_success_timestamp_seconds)
          - on (namespace, name) group_right
          max by (namespace, name, copy) (openbao_backup_copy_latest_timestamp_seconds) > 2 * 86400
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The copy {{ $labels.copy }} of the backups of {{ $labels.namespace }}/{{ $labels.name }} is failing or behind
          description: Backups are still made. The log of the last copy has the cause and the fix.
          runbook_url: docs/runbooks/copy-failing.md
      - alert: OpenBaoPredecessorBackups
        expr: |-
          max by (namespace, name) (openbao_cluster_condition{type="PredecessorBackups", status="True"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The bucket of {{ $labels.namespace }}/{{ $labels.name }} has backups of an earlier cluster with other data
          description: The cluster may have been recreated empty. Restore a backup, or accept the current data.
          runbook_url: docs/runbooks/backup-predecessor.md
      - alert: OpenBaoRetentionHeld
        expr: max by (namespace, name, reason) (openbao_cluster_condition{type="RetentionHeld", status="True"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Retention of {{ $labels.namespace }}/{{ $labels.name }} is held ({{ $labels.reason }})
          description: The latest backup lacks data of an older one. Get the data back, or accept the loss.
          runbook_url: docs/runbooks/retention-held.md
  - name: openbao-clusters
    rules:
      - alert: OpenBaoClusterNotReady
        expr: |-
          max by (namespace, name, reason) (
            openbao_cluster_condition{type="Ready", status="False"}
            or openbao_cluster_condition{type="Ready", status="Unknown", reason!="Unreachable"}
            or openbao_cluster_condition{type="Stalled", status="True", reason!~"Downgrade|ForeignData|RolledBack|ScheduleNotValid|StorageCannotGrow"}
          )
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: OpenBao {{ $labels.namespace }}/{{ $labels.name }} is not ready or needs attention ({{ $labels.reason }})
          description: Members are missing, sealed or not initialized, or the operator needs you to change something. `kubectl describe openbaocluster` shows the cause.
          runbook_url: docs/runbooks/cluster-not-ready.md
      - alert: OpenBaoCertificateExpiring
        expr: |-
          max by (namespace, name) (openbao_cluster_certificate_expiry_timestamp_seconds) - time()
          and on (namespace, name)
          openbao_cluster_condition{type="CertificatesValid", reason=~"ExpiresSoon|Expired"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A certificate of OpenBao {{ $labels.namespace }}/{{ $labels.name }} expires soon or has expired
          description: The operator does not renew it. `kubectl describe openbaocluster` names its Secret and the fix.
          runbook_url: docs/runbooks/certificate-expiring.md
      - alert: OpenBaoOperatorLockedOut
        expr: |-
          max by (namespace, name, reason) (openbao_cluster_condition{type="OperatorAccess", status="False"})
          and on (namespace, name)
          openbao_cluster_condition{type="Ready", status="True"}
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The operator cannot log in to OpenBao {{ $labels.namespace }}/{{ $labels.name }} ({{ $labels.reason }})
          description: The members are ready, but the operator cannot manage them. If the cause is a certificate, clients fail too.
          runbook_url: docs/runbooks/operator-locked-out.md
      - alert: OpenBaoOperatorDown
        # An operator that keeps crashing still becomes leader for short times.
        expr: |-
          max by (namespace) (openbao_operator_leader) == 0
          or absent(openbao_operator_leader)
          or count_over_time((max by (namespace) (openbao_operator_leader) == 1)[30m:1m]) < 8
          and max by (namespace) (last_over_time(openbao_operator_leader[30m] offset 15m))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: OpenBao clusters are not being managed
          description: No openbao-operator is leader, or Prometheus cannot scrape it. Until this is fixed, no other alert about OpenBao can fire.
          runbook_url: docs/runbooks/operator-down.md
      - alert: OpenBaoOperatorFailing
        expr: sum by (namespace, controller) (increase(openbao_operator_reconciles_total{outcome!="done"}[10m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The operator fails to reconcile OpenBao objects ({{ $labels.controller }})
          description: Their status, metrics and alerts may be out of date. The operator's log shows the cause.
          runbook_url: docs/runbooks/operator-failing.md
