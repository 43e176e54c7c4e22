import type { RESTORE_PHASES } from './restore.ts';

/** Reasons of one condition, each with its meaning and its fix in Markdown: `docs/reference/conditions.md` is made of them. */
type Reasons = Readonly<Record<string, string>>;

/** One type of condition. */
interface ConditionType {
  readonly description: string;
  readonly reasons: Reasons;
}

/** All conditions of an OpenBaoCluster with their reasons. Users' programs compare them, so none may be removed. */
export const CLUSTER_CONDITIONS = {
  Ready: {
    description: 'Whether all members serve. While `Stalled` is `True`, it may have the reason of that.',
    reasons: {
      Serving: 'All members serve.',
      MembersMissing:
        'The message counts the ready members and names what is missing: a member, its pod, or a leader.',
      NoLeader:
        '`spec.external`: the addresses lead to standbys only. Add the leader, or name the headless Service of all servers.',
      Sealed: '`spec.external`: the servers are sealed. Unseal them.',
      NotInitialized: '`spec.external`: the servers are not initialized.',
      NoSnapshots: '`spec.external`: the servers do not use Raft storage, and only that has snapshots.',
      NotOpenBao: '`spec.external`: another service responds at the address. Correct it.',
      CertificateNotTrusted:
        '`spec.external`: the CA in `caSecretRef` has not signed the certificate of the servers.',
      WrongServerName:
        '`spec.external`: the certificate of the servers is for other names. Set `tlsServerName` to one of them.',
      ClientCertificateRefused:
        '`spec.external`: the servers demand a client certificate, and that of `clientCertSecretRef` is missing, unusable or not accepted.',
      Unreachable:
        '`spec.external`: no server responds to the operator. `Unknown` instead of `False` while backups reach them.',
    },
  },
  Reconciling: {
    description: 'Whether members are being added, removed or replaced.',
    reasons: {
      Progressing: 'The message describes what the operator is doing or waiting for.',
      UpToDate: 'All members are as the spec wants them.',
      Paused: '`spec.paused` is `true`: the operator changes nothing.',
    },
  },
  Stalled: {
    description:
      '`True` when the operator needs you to change something. Running members keep serving, and backups continue. Upgrades set it with ' +
      'some reasons of `Upgraded`.',
    reasons: {
      Progressing: 'No manual action is needed.',
      NeedsAttention:
        'The message names the field or object to correct. Until then the operator makes no changes.',
      SetUpFailed:
        'OpenBao rejected a request of `selfInit`. The message has the request and the error. Correct it and apply again: ' +
        'initialization starts over with an empty volume.',
      DataMissing:
        'The volumes of all members were lost. Recover them, or ' +
        '[rebuild the cluster from a backup](../restore.md#the-cluster-does-not-come-back). Save the seal key before you delete anything.',
      QuorumLost:
        'Most members have lost their data, so no leader can be elected. The message names the member that still has it. Delete no ' +
        'volume: [recover from that member](../restore.md#recover-a-lost-quorum).',
      LastCopy:
        'The volume of a member is being deleted, and the other members may not have its data. ' +
        '[Save it](../troubleshooting.md#a-volume-is-being-deleted-and-holds-the-only-copy).',
      SeveralClusters:
        'Members were initialized separately and have different data. Decide which data to keep, then delete the volumes and pods ' +
        'of the other members.',
      NotJoined: 'See `MembersJoined`.',
      ForeignData:
        'A volume contains data of an OpenBao that this cluster did not initialize. Delete the volume and its pod if you do not ' +
        'need the data, or rename the cluster.',
      StorageCannotGrow:
        'The storage class does not support expansion. Set `storage.size` back, or restore a backup into a new cluster.',
      StorageCannotShrink:
        'Stops nothing (`Stalled` is `False`): the volumes are larger than `storage.size`, and stay so.',
      MemberStuck:
        'A change did not reach all members within five minutes. The message names the member and the problem.',
      NoTenant:
        'The operator has no permissions in this namespace: see [Production](../production.md#permissions).',
    },
  },
  OperatorAccess: {
    description: 'Whether the operator can log in to OpenBao, to manage members and logins.',
    reasons: {
      LoggedIn: 'It can.',
      Unreachable: 'No leader responds to the operator: check the pods and network policies.',
      LoginRefused:
        'Its login was changed, or is [that of another cluster](../restore.md#access-after-a-restore-from-another-cluster). Members ' +
        'keep serving, but cannot be removed.',
    },
  },
  SelfInitApplied: {
    description:
      'Whether OpenBao was initialized with all requests of `selfInit`. Only set once they differ.',
    reasons: {
      ChangedTooLate:
        'Requests were added or changed after the initialization, and have no effect. Make the change with `bao`, and remove them.',
      Applied: 'No request is new.',
    },
  },
  MembersJoined: {
    description: 'Whether all members that run are part of the Raft cluster.',
    reasons: {
      Joined: 'They are.',
      NotJoined:
        'A member was removed from the Raft cluster and is running again with stale data. Delete its volume and pod.',
    },
  },
  CertificatesValid: {
    description:
      'Whether the TLS certificates of the members are valid and not about to expire. `status.certificateExpiry` has the time.',
    reasons: {
      Valid: 'They are.',
      ExpiresSoon:
        'A certificate expires soon, and the operator does not renew it. The message names its Secret and the fix.',
      Expired: 'A certificate has expired. The message names its Secret and the fix.',
      NotChecked: 'The operator cannot read the certificate. The message has the cause.',
    },
  },
  BackupHealthy: {
    description:
      'Whether backups are being made, the latest one is in the bucket, and the cluster has its seal keys. Use it for alerts.',
    reasons: {
      Proven: 'The last run made a verified backup.',
      SealKeyMissing:
        'The Secret with the seal key is gone, or the latest backup needs a key that the cluster does not have. Restart no member: ' +
        '[copy the key from a running one](../troubleshooting.md#the-secret-with-the-seal-key-is-gone).',
      BackupMissing: 'The latest backup is not in the bucket. Back up now, and find out who deleted it.',
      BackupDamaged: 'The latest backup is in the bucket, but cannot be restored. Back up now.',
      TooOld: 'The schedule is suspended or not set, and the latest backup is more than seven days old.',
      LastRunFailed:
        'The last run failed, or could not delete old backups: see its [failure code](../troubleshooting.md#failure-codes).',
      Late: 'A scheduled backup is missing ten minutes after `timeout`: see the [runbook](../runbooks/backup-late.md).',
      PodStuck: 'The pod of a run cannot start. Run `kubectl describe pod` for the pod in the message.',
      ScheduleNotValid: '`schedule` or `timeZone` is not valid, so only backups on demand work. Correct it.',
      NoBackupYet:
        'This cluster has made no backup that it could restore. Those of an earlier cluster with its name count only if they hold ' +
        'the same data. Back up on demand.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  BackupReady: {
    description: 'Whether a backup could be made now.',
    reasons: {
      Ready: 'Login and bucket work.',
      NotApplied:
        'The cluster is paused or stalled, and its CronJob is missing or differs from `spec.backup`.',
      SecretNotUsable: 'A Secret, or a key in it, is missing. Create it in the namespace of the cluster.',
      RoleMissing: 'OpenBao has no such role at `auth/jwt`. [Create it](../backups.md#the-login-of-backups).',
      AudienceMismatch: 'The role expects another audience. [Use the same](../backups.md#the-audience).',
      SubjectMismatch:
        'The role is bound to another ServiceAccount, as after a restore from a cluster with another name. Bind it to the one in ' +
        'the message.',
      LoginRefused:
        'OpenBao refuses the login. The message has the commands that create it, with its policy.',
      PolicyMissing: 'The login may not read snapshots. The message has the command that creates the policy.',
      Unreachable:
        'The pods of backups do not reach a leader: check addresses, network policies and the seal.',
      NetworkClosed:
        'Profile `Hardened` blocks egress of backups. Set [`network.allow.storage`](../production.md#network-policies).',
      TargetNotUsable:
        'The bucket does not exist, does not respond, or refuses access: see its [failure code](../troubleshooting.md#object-store).',
      PodStuck:
        'A pod cannot start: image, node or quota. Run `kubectl describe pod` for the pod in the message.',
      ScheduleNotValid: '`schedule` or `timeZone` is not valid. Correct it.',
      Refused:
        'Kubernetes rejects the CronJob, a Job or the ServiceAccount. Correct the field, quota or policy in the message.',
      NotAsked: 'Not checked yet. If it stays for more than a minute, see `OperatorAccess`.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  BackupRestorable: {
    description:
      'Whether a [rehearsal](../rehearsals.md) has restored a recent backup. Only with `spec.backup.rehearsal`.',
    reasons: {
      Opened: 'A sandbox has unsealed a backup with the current seal key.',
      NotOpened:
        'The backup is complete and a server accepts it, but nothing could unseal it: the message describes what is missing, such as ' +
        '[unseal keys](../rehearsals.md#seals) that only people have.',
      NotRehearsed:
        'No rehearsal has opened a backup yet, or the seal keys have changed since. Rehearse on demand.',
      BackupDamaged:
        'The latest backup cannot be used. Back up now, and see the [runbook](../runbooks/backup-not-restorable.md).',
      BackupMissing: 'See `BackupHealthy`.',
      OlderBackupDamaged:
        'The latest backup passed, but an [older one](../backups.md#verify-old-backups) is damaged or unreadable.',
      RehearsalFailed:
        'The last rehearsal failed. The message has its [failure code](../troubleshooting.md#failure-codes) and the fix.',
      SealKeyMissing:
        'The latest backup needs a seal key that the cluster does not have. See `BackupHealthy`.',
      PodStuck:
        'The pod of a rehearsal cannot start: quota, disk space or image. See the message, or set `rehearsal.resources`.',
      TooOld: 'The last rehearsal is older than `rehearsal.schedule` or `afterBackups` allow.',
      ScheduleNotValid: '`rehearsal.schedule` or `timeZone` is not valid. Correct it.',
      Refused: 'Kubernetes rejects the CronJob or a Job of rehearsals. Correct what the message names.',
      NotWanted: '`spec.backup.rehearsal` was removed.',
    },
  },
  BackupCopied: {
    description:
      'Whether all [copies](../copies.md) are up to date. Only with `spec.backup.copies`. Nothing waits for it; see the ' +
      '[runbook](../runbooks/copy-failing.md).',
    reasons: {
      Copied: 'Each has the latest backup, or is receiving it.',
      Copying: 'The first run of a copy has not ended yet.',
      NothingToCopy: 'No backup is known in the first store.',
      CopyFailed:
        'The last run failed, and is repeated. The message has its [failure code](../troubleshooting.md#failure-codes) and the fix.',
      BackupSkipped:
        'A backup is damaged, or the copy has another object with its key. All others were copied.',
      CopyBehind: 'A backup has been waiting for longer than `timeout` allows a run.',
      CopyRetentionHeld: 'The copy keeps more than its `retention` allows. See `RetentionHeld`.',
      CopyBlocked:
        'A Secret is not usable, or the network policy allows no store. Correct the field in the message.',
      SameLocation:
        'A copy has the location of `target` or of another copy, and does not run. Name another bucket.',
      ExecutorTooOld: '`executorImage` has no command `copy`. Remove the field, or name a newer image.',
      PodStuck: 'The pod of a copy cannot start: image, node or quota.',
      Refused: 'Kubernetes rejects the Job of a copy. Correct what the message names.',
      NotWanted: '`spec.backup.copies` was removed.',
    },
  },
  RetentionHeld: {
    description:
      'Whether old backups are kept although `retention` would delete them, usually since the latest one has other data. ' +
      '[Check it, then accept it](../runbooks/retention-held.md).',
    reasons: {
      OtherCluster: 'The latest backup is from another OpenBao cluster than the one before it.',
      LogWentBack: 'The data of the latest backup is older than that of the one before it.',
      EntriesLost: 'The latest backup has lost a secrets engine, most of one, or most of all entries.',
      ExecutorTooOld:
        'The executor does not know `keep`, `minAge` and `pinned`, and deletes nothing. Remove or update `executorImage`.',
      NotHeld: 'Old backups are deleted according to `retention`.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  BackupsIntact: {
    description:
      'Whether no backup has vanished or changed in the last 24 hours, except by retention or `prune`. Only set once one has.',
    reasons: {
      Vanished: 'Backups are gone or unreadable: see the [runbook](../runbooks/backup-vanished.md).',
      Overwritten: 'Backups were overwritten: see the [runbook](../runbooks/backup-vanished.md).',
      NoRecentLoss: 'The last loss was noticed more than 24 hours ago.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  PredecessorBackups: {
    description:
      'Whether the bucket has backups of an earlier cluster with this name and other data. Only set once such backups were found.',
    reasons: {
      Undecided:
        'It has, so this cluster may have been recreated empty. Restore the backup in the message, or accept the present data.',
      Settled: 'A backup was restored, the present data was accepted, or those backups are gone.',
      NotWanted: '`spec.backup` was removed.',
    },
  },
  BackupLogin: {
    description:
      'Whether OpenBao would let backups log in. Part of `BackupReady`, which has the same reasons when it would not.',
    reasons: {
      RoleFits: 'It would.',
      LoggedIn: 'A Job has logged in: with `spec.external`, or another auth method than `auth/jwt`.',
      RoleMissing: 'See `BackupReady`.',
      AudienceMismatch: 'See `BackupReady`.',
      SubjectMismatch: 'See `BackupReady`.',
      LoginRefused:
        'See `BackupReady`. It is tried again every 30 seconds, and every five minutes after an hour.',
      PolicyMissing: 'See `BackupReady`.',
      Unreachable: 'See `BackupReady`.',
    },
  },
  Upgraded: {
    description: 'How far an [upgrade](../upgrades.md) is.',
    reasons: {
      UpToDate: 'All members run the version of the spec.',
      Replacing:
        'Members are being replaced. The message counts them, and describes what the next one waits for.',
      MemberStuck:
        'A new member is not becoming ready. The upgrade is paused, and the other members keep serving. Fix the problem in the ' +
        'message, or [roll back](../upgrades.md#roll-back).',
      Snapshot: 'The backup is being made.',
      SnapshotFailed:
        'The backup failed, so no member is replaced. Fix the problem in the message: the upgrade then continues.',
      BackupRunning: 'The upgrade waits for another backup.',
      MembersMissing: 'Not all members are ready. Fix the one in the message first.',
      NoLeader:
        'Without a leader no backup can be made. Fix that, or set `preUpgradeSnapshot: false` if the new version is the fix.',
      Downgrade:
        'The data was written by a newer version. [Roll back](../upgrades.md#roll-back) with a backup. Also sets `Stalled`.',
      SealNeedsPlugin:
        'The new version does not include the seal of the cluster: configure [its plugin](../production.md#seal-plugins). Also sets `Stalled`.',
      BlueGreenImpossible:
        'Blue/green cannot upgrade to [this version](../upgrades.md#bluegreen). Also sets `Stalled`.',
      LoginRefused:
        'Blue/green: the operator cannot log in to OpenBao, see `OperatorAccess`. `RollingUpdate` works without.',
      Unreachable:
        'Blue/green: the operator cannot reach a leader, see `OperatorAccess`. `RollingUpdate` works without.',
      ForeignData:
        'Blue/green: new members would use a volume of another cluster. Delete it if you do not need the data, or set ' +
        '`strategy: RollingUpdate`. Also sets `Stalled`.',
      Joining:
        'Blue/green: new members are starting or copying the data. The message describes what they wait for.',
      Verifying: 'Blue/green: your check is running.',
      AwaitingPromotion:
        'Blue/green: the new members are ready. Set `blueGreen.autoPromote` to `true` to let them take over.',
      TakingOver:
        "Blue/green: voters and leader are changing. If that takes minutes, see the leader's log; set `version` back to cancel.",
      RolledBack:
        'Blue/green: the new members were removed. Fix the problem in the message, and change the spec to retry. Also sets `Stalled`.',
    },
  },
  ProductionReady: {
    description: 'What a cluster lacks for [production](../production.md). It changes nothing.',
    reasons: {
      Complete: 'It lacks nothing.',
      Incomplete: 'The message lists what it lacks, field by field.',
    },
  },
} as const satisfies Readonly<Record<string, ConditionType>>;

/** The conditions of an OpenBaoTenant. */
export const TENANT_CONDITIONS = {
  Ready: {
    description:
      'Whether clusters in its namespace are served. `Stalled` is the opposite, with the same reasons.',
    reasons: {
      Served: 'They are.',
      ForeignNamespace:
        "It names another namespace without being in the operator's. Leave `spec.targetNamespace` out.",
      NamespaceNotReady: 'The message describes what is wrong with the namespace.',
    },
  },
} as const satisfies Readonly<Record<string, ConditionType>>;

/** Events that the operator records on a cluster or a restore, beside those that have the reason of `Upgraded`. */
export const EVENTS: Reasons = {
  AdminSecretRecreated:
    'The Secret of the administrator was missing before the first login. It has a new password.',
  BackupSucceeded: 'A run made a verified backup.',
  BackupFailed: 'A run failed, or could not delete old backups.',
  BackupsOverwritten: 'Backups in the bucket got other content.',
  BackupsVanished: 'Backups are gone from the bucket, and retention did not delete them.',
  CopyFailed: 'A run of a copy failed, or skipped a backup.',
  PredecessorFound: 'The bucket has backups of an earlier cluster with this name and other data.',
  RehearsalSucceeded: 'A rehearsal of a restore was successful.',
  RehearsalFailed: 'A rehearsal of a restore failed.',
  RetentionHeld: 'Old backups are not deleted until the latest one is accepted.',
  RestoreCompleted: 'The cluster has the data of the backup.',
  RestoreFailed: 'A restore ended, and the data is unchanged.',
  RestoreUnknown: 'A restore ended, and the message names what to check.',
  SelfInitCompleted: 'The operator corrected something in `selfInit`.',
  SelfInitIgnored: '`selfInit` was changed after the initialization.',
  SetUpFailed: 'OpenBao rejected a request of `selfInit`.',
  TokenKeysUpdated: 'The operator added signing keys of Kubernetes to `auth/jwt`.',
};

type ReasonsOf<Type> = Type extends { readonly reasons: infer Each } ? keyof Each : never;

/** A reason of any condition. Those of an OpenBaoRestore are its phases. */
export type Reason =
  | ReasonsOf<(typeof CLUSTER_CONDITIONS)[keyof typeof CLUSTER_CONDITIONS]>
  | ReasonsOf<(typeof TENANT_CONDITIONS)[keyof typeof TENANT_CONDITIONS]>
  | (typeof RESTORE_PHASES)[number];
