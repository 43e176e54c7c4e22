import type { ConditionText } from './condition-text.ts';

/** The conditions of an OpenBaoCluster that are about its backups. */
export const BACKUP_CONDITIONS = {
  BackupHealthy: {
    description:
      'Whether backups are being made, the latest one is in the bucket, and the cluster has its seal keys. ' +
      'Use it for alerts.',
    reasons: {
      Proven: 'The last run made a verified backup.',
      SealKeyMissing:
        'The Secret with the seal key is gone, or the latest backup needs a key that the cluster does not have. ' +
        'Restart no member: ' +
        '[copy the key from a running one](../run/seal-key.md#the-secret-with-the-seal-key-is-gone).',
      BackupMissing: 'The latest backup is not in the bucket. Back up now, and find out who deleted it.',
      BackupDamaged: 'The latest backup is in the bucket, but cannot be restored. Back up now.',
      TooOld: 'The schedule is suspended or not set, and the latest backup is more than seven days old.',
      LastRunFailed:
        'The last run failed, or could not delete old backups: see its [failure code](failure-codes.md#failure-codes).',
      Late: 'A scheduled backup is missing ten minutes after `timeout`: see the [runbook](../runbooks/backup-late.md).',
      PodStuck: 'The pod of a run cannot start. Run `kubectl describe pod` for the pod in the message.',
      ScheduleNotValid:
        '`schedule` or `timeZone` is not valid, so the last valid schedule runs, if there was one. Correct it.',
      NoBackupYet:
        'This cluster has made no backup that it could restore. ' +
        'Those of an earlier cluster with its name count only if they hold ' +
        'the same data. Back up on demand.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  BackupReady: {
    description: 'Whether a backup could be made now.',
    reasons: {
      Ready: 'Login and bucket work.',
      NotApplied:
        'The CronJob has a variable of others that sends backups elsewhere. ' +
        'Or the cluster is paused or stalled, and its CronJob is missing or differs from `spec.backup`.',
      SecretNotUsable: 'A Secret, or a key in it, is missing. Create it in the namespace of the cluster.',
      OtherVersion:
        'The executor has another minor version than the operator. ' +
        '[Remove or update `executorImage`](../start/upgrading.md#pinned-executors).',
      IssuerMismatch:
        'The auth method trusts another issuer than this Kubernetes cluster. ' +
        '[Give backups their own](../back-up/backups.md#the-token-issuer).',
      RoleMissing: 'OpenBao has no such role. [Create it](../back-up/backups.md#the-login-of-backups).',
      AudienceMismatch: 'The role expects another audience. [Use the same](../back-up/backups.md#the-audience).',
      SubjectMismatch:
        'The role is bound to another ServiceAccount, as after a restore from a cluster with another name. ' +
        'Bind it to the one in ' +
        'the message.',
      LoginRefused: 'OpenBao refuses the login. `kubectl openbao status` prints the repair.',
      PolicyMissing: 'The login may not read snapshots. `kubectl openbao status` prints the repair.',
      Unreachable: 'The pods of backups do not reach a leader: check addresses, network policies and the seal.',
      NetworkClosed:
        'Profile `Hardened` blocks egress of backups. ' +
        'Set [`network.allow.storage`](../run/production.md#network-policies).',
      TargetNotUsable:
        'The bucket does not exist, does not respond, or refuses access: ' +
        'see its [failure code](failure-codes.md#object-store).',
      PodStuck: 'A pod cannot start: image, node or quota. Run `kubectl describe pod` for the pod in the message.',
      ScheduleNotValid: '`schedule` or `timeZone` is not valid. Correct it.',
      Refused:
        'Kubernetes rejects the CronJob, a Job or the ServiceAccount. ' +
        'Correct the field, quota or policy in the message.',
      NotAsked: 'Not checked yet. If it stays for more than a minute, see `OperatorAccess`.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  BackupRestorable: {
    description:
      'Whether a [rehearsal](../back-up/rehearsals.md) has restored a recent backup. ' +
      'It is also `False` until the seal key is saved.',
    reasons: {
      Opened: 'A sandbox has unsealed a backup with the current seal key.',
      NotOpened:
        'The backup is complete and a server accepts it, but nothing could unseal it: ' +
        'the message describes what is missing, such as ' +
        '[unseal keys](../back-up/rehearsals.md#seals) that only people have.',
      NotRehearsed: 'No rehearsal has opened a backup yet, or the seal keys have changed since. Rehearse on demand.',
      BackupDamaged:
        'The latest backup cannot be used. Back up now, and see the [runbook](../runbooks/backup-not-restorable.md).',
      BackupMissing: 'See `BackupHealthy`.',
      OlderBackupDamaged:
        'The latest backup passed, ' +
        'but an [older one](../back-up/rehearsals.md#verify-old-backups) is damaged or unreadable.',
      RehearsalFailed:
        'The last rehearsal failed. The message has its [failure code](failure-codes.md#failure-codes) and the fix.',
      SealKeyMissing: 'The latest backup needs a seal key that the cluster does not have. See `BackupHealthy`.',
      SealKeyNotSaved: 'Only the Kubernetes cluster has the seal key. [Save it](../run/seal-key.md#save-it).',
      AuditDeviceMisfit:
        'No member could lead with the [audit devices](../outage/restore.md#audit-devices) of the latest ' +
        'backup and the present spec. ' +
        'Back up now, or change the spec as the message says.',
      PodStuck:
        'The pod of a rehearsal cannot start: quota, disk space or image. ' +
        'See the message, or set `rehearsal.resources`.',
      TooOld: 'The last rehearsal is older than `rehearsal.schedule` or `afterBackups` allow.',
      ScheduleNotValid: '`rehearsal.schedule` or `timeZone` is not valid. Correct it.',
      Refused: 'Kubernetes rejects the CronJob or a Job of rehearsals. Correct what the message names.',
      NotWanted: '`spec.backup`, or with `external` its `rehearsal`, was removed.',
    },
  },
  BackupCopied: {
    description:
      'Whether all [copies](../back-up/protect-backups.md) are up to date. Only with `spec.backup.copies`. ' +
      'Nothing waits for it; see the ' +
      '[runbook](../runbooks/copy-failing.md).',
    reasons: {
      Copied: 'Each has the latest backup, or is receiving it.',
      Copying: 'The first run of a copy has not ended yet.',
      NothingToCopy: 'No backup is known in the first store.',
      CopyFailed:
        'The last run failed, and is repeated. ' +
        'The message has its [failure code](failure-codes.md#failure-codes) and the fix.',
      BackupSkipped: 'A backup is damaged, or the copy has another object with its key. All others were copied.',
      CopyBehind: 'A backup has been waiting for longer than `timeout` allows a run.',
      CopyRetentionHeld: 'The copy keeps more than its `retention` allows. See `RetentionHeld`.',
      CopyBlocked: 'A Secret is not usable, or the network policy allows no store. Correct the field in the message.',
      SameLocation: 'A copy has the location of `target` or of another copy, and does not run. Name another bucket.',
      PodStuck: 'The pod of a copy cannot start: image, node or quota.',
      Refused: 'Kubernetes rejects the Job of a copy. Correct what the message names.',
      NotWanted: '`spec.backup.copies` was removed.',
    },
  },
  RetentionHeld: {
    description:
      'Whether old backups are kept although `retention` would delete them, ' +
      'usually since the latest one has other data. ' +
      '[Check it, then accept it](../runbooks/retention-held.md).',
    reasons: {
      OtherCluster: 'The latest backup is from another OpenBao cluster, or other servers, than one before it.',
      LogWentBack: 'The data of the latest backup is older than that of the one before it.',
      EntriesLost:
        'The latest backup lacks a secrets engine or a private key, or has far less data than an earlier one. ' +
        'With `retention.keepLostFor`, a loss within single engines holds nothing.',
      SnapshotsMissing: 'Backups that retention keeps have lost their snapshots. Their manifests stay as evidence.',
      AgeNotValid:
        '`maxAge`, `minAge` or `keepLostFor` is an age such as `6m`, which is six minutes and was probably meant ' +
        'as months. Write `180d` or `0h6m`. See [ages](../back-up/retention.md#ages).',
      NotHeld: 'No backup waits to be accepted. Old ones are deleted only if `retention` is set.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  BackupsIntact: {
    description:
      'Whether no backup has vanished or changed in the last 24 hours, except by retention or `prune`. ' +
      'Only set once one has.',
    reasons: {
      Vanished: 'Backups are gone or unreadable: see the [runbook](../runbooks/backup-vanished.md).',
      Overwritten: 'Backups were overwritten: see the [runbook](../runbooks/backup-vanished.md).',
      NoRecentLoss: 'The last loss was noticed more than 24 hours ago, or in an earlier target.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  PredecessorBackups: {
    description:
      'Whether the bucket has backups of an earlier cluster with this name and other data. ' +
      'For `spec.external`, that includes servers that are empty or have another cluster ID. ' +
      'Only set once such backups were found.',
    reasons: {
      Undecided:
        'It has, so this cluster may have been recreated empty. ' +
        'Restore the backup in the message, or accept the present data.',
      Settled: 'A backup was restored, the present data was accepted, or those backups are gone.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  BackupLogin: {
    description:
      'Whether OpenBao would let backups log in. Part of `BackupReady`, which has the same reasons when it would not.',
    reasons: {
      RoleFits:
        'Issuer, role and policy fit, ' +
        'as far as the operator [can read them](../back-up/backups.md#the-login-of-backups).',
      LoggedIn:
        'A Job has logged in: with `spec.external` or `authPath`, with an AppRole, with a token after a restore, ' +
        'or after a refused run.',
      NotAsked: 'A restore replaces all tokens and roles. A Job tries the login once it has ended.',
      IssuerMismatch: 'See `BackupReady`.',
      RoleMissing: 'See `BackupReady`.',
      AudienceMismatch: 'See `BackupReady`.',
      SubjectMismatch: 'See `BackupReady`.',
      LoginRefused: 'See `BackupReady`. It is tried again every 30 seconds, and every five minutes after an hour.',
      PolicyMissing: 'See `BackupReady`.',
      Unreachable: 'See `BackupReady`.',
    },
  },
} as const satisfies Readonly<Record<string, ConditionText>>;
