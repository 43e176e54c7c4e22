import { BACKUP_CONDITIONS } from './backup-reasons.ts';
import { INIT_CONDITIONS } from './cluster/init-from.ts';
import type { ConditionText } from './condition-text.ts';

/** All conditions of an OpenBaoCluster with their reasons. Users' programs compare them, so none may be removed. */
export const CLUSTER_CONDITIONS = {
  Ready: {
    description:
      'Whether all members are ready, their leader has served a request since they last changed, ' +
      'and the Service leads to it. ' +
      'While `Stalled` is `True`, it may have the reason of that.',
    reasons: {
      Serving: 'All members serve.',
      MembersMissing:
        'The message counts the ready members and names what is missing: a member, its pod, its vote, or a leader.',
      NotServing:
        'The leader fails requests, or the member that should lead cannot. ' +
        "The message has the server's error, and any change to undo: " +
        'see [the runbook](../runbooks/cluster-not-ready.md).',
      NoService:
        'The Service of the cluster is missing, or does not select the leader. ' +
        'The operator repairs no Service while the cluster is paused or stalled.',
      AwaitingRestore: 'The cluster looks for its backups, or does not have their data yet. See `Initialized`.',
      ComparingDisks: 'Kept disks are being [compared with the latest backup](../outage/rebuild.md#a-backup-is-ahead).',
      NoLeader:
        '`spec.external`: the addresses lead to standbys only. ' +
        'Add the leader, or name the headless Service of all servers.',
      QuorumLost:
        '`spec.external`: no server leads, and too many are empty. ' +
        'Keep the volumes of the others, and [continue from one](../outage/external-servers.md#the-quorum-is-lost).',
      Sealed: '`spec.external`: the servers are sealed. Unseal them.',
      NotInitialized: '`spec.external`: the servers are not initialized.',
      NoSnapshots:
        '`spec.external`: the servers do not use Raft storage, and only that has snapshots. ' +
        '[Move them to it](../servers/move-to-raft.md).',
      NotOpenBao: '`spec.external`: another service responds at the address. Correct it.',
      CertificateNotTrusted: '`spec.external`: the CA in `caSecretRef` has not signed the certificate of the servers.',
      WrongServerName:
        '`spec.external`: the certificate of the servers is for other names. Set `tlsServerName` to one of them.',
      ClientCertificateRefused:
        '`spec.external`: the servers demand a client certificate, and that of `clientCertSecretRef` is missing, ' +
        'unusable or not accepted.',
      Unreachable:
        'No server responds to the operator. ' +
        '`Unknown` for members that are all ready, and for `spec.external` while backups reach the servers.',
    },
  },
  Reconciling: {
    description: 'Whether members are being added, removed or replaced.',
    reasons: {
      Progressing: 'The message describes what the operator is doing or waiting for.',
      VolumeGrowing: 'A volume is smaller than `storage.size`, and its storage has not expanded it yet.',
      UpToDate: 'All members are as the spec wants them.',
      Paused: '`spec.paused` is `true`: the operator changes nothing.',
    },
  },
  Stalled: {
    description:
      '`True` when the operator needs you to change something. Running members keep serving, and backups continue. ' +
      'Upgrades set it with ' +
      'some reasons of `Upgraded`.',
    reasons: {
      Progressing: 'No manual action is needed.',
      NeedsAttention:
        'The message names the field or object to correct, or an error that has lasted for two minutes. ' +
        'Until it is fixed, the operator makes no changes.',
      ScheduleNotValid:
        'Correct the schedule or the time zone in the message. Until then the last valid schedule runs.',
      OtherCrds:
        'The CRDs have another minor version than the operator, which makes no changes until you ' +
        '[apply its own](../start/upgrading.md#in-kubernetes).',
      RollingBack:
        'A [roll-back](../run/upgrades.md#roll-back) runs, or was cut off: run the command again. The ConfigMap ' +
        '`<cluster>-roll-back` is its record, and the operator makes no changes until it is finished.',
      InitBlocked: 'The cluster cannot get its first data. `Initialized` has the reason.',
      SetUpFailed:
        'OpenBao rejected a request of `selfInit`. The message has the request and the error. ' +
        'Correct it and apply again: ' +
        'initialization starts over with an empty volume.',
      DataMissing:
        'The volumes of all members were lost. Recover them, or ' +
        '[rebuild the cluster from a backup](../outage/rebuild.md#all-volumes-are-lost).',
      QuorumLost:
        'Most members have lost their data, so no leader can be elected. ' +
        'The message names the member that still has it. Delete no ' +
        'volume: run [`kubectl openbao rescue`](../outage/quorum.md).',
      LastCopy:
        'The volume of a member is being deleted, and the other members may not have its data. ' +
        '[Save it](../outage/disasters.md#a-volume-is-being-deleted-and-holds-the-only-copy).',
      SeveralClusters:
        'Members were initialized separately and have different data. ' +
        'Decide which data is to serve, then replace the volumes of the other members, as the message says.',
      OldVolume:
        'A member has a volume that may be from before a rescue, and is kept stopped. ' +
        '[Give it an empty one](../outage/quorum.md#an-old-disk-returns).',
      OtherData:
        'The disk of a member has other data than the cluster, and the member is kept stopped. ' +
        '[Decide which to keep](../outage/rebuild.md#kept-disks).',
      BackupAhead:
        'The latest backup has, or may have, writes that kept disks lack. ' +
        '[Decide which data to keep](../outage/rebuild.md#a-backup-is-ahead).',
      NotJoined: 'See `MembersJoined`.',
      ForeignData:
        'A volume contains data of an OpenBao that this cluster did not initialize. ' +
        'Delete the volume and its pod if you do not ' +
        'need the data, or rename the cluster.',
      StorageCannotGrow:
        'The storage class does not support expansion. ' +
        'Set `storage.size` back, or restore a backup into a new cluster.',
      StorageCannotShrink:
        'Stops nothing (`Stalled` is `False`): the volumes are larger than `storage.size`, and stay so.',
      MemberStuck:
        'A change did not reach all members within five minutes. The message names the member and the problem.',
      HandOverFailed:
        'The leader has stepped down, and no member with the new spec has taken over. It is left running. ' +
        'Undo the change in the message.',
      NoTenant:
        'The operator has no permissions in this namespace: see [Production](../run/production.md#permissions).',
    },
  },
  OperatorAccess: {
    description: 'Whether the operator can log in to OpenBao, to manage members and logins.',
    reasons: {
      LoggedIn: 'It can.',
      NoLeader: 'No member is the leader. `Ready` says why.',
      Unreachable: 'The leader does not respond to the operator: check its pod and the network policies.',
      LoginRefused:
        'Its login was changed, or is [that of another ' +
        'cluster](../outage/restore.md#access-after-a-restore-from-another-cluster). Members ' +
        'keep serving, but cannot be removed.',
      RightsMissing:
        'One of [its policies or roles](../run/clusters.md#what-the-operator-owns) is gone or was changed. ' +
        'Give it the token of an administrator.',
    },
  },
  EmergencyLoginReady: {
    description: 'Whether OpenBao has the [emergency login](../run/clusters.md#locked-out).',
    reasons: {
      Available: 'It has.',
      SwitchedOff: '`spec.emergencyLogin` is `false`, and OpenBao has no such login.',
      NotPrepared:
        'The data is from an earlier release, or the login was removed or changed. ' +
        'The message has the command that creates it. `Unknown` if ' +
        'the operator may be able to create it when it is needed.',
      NotSwitchedOff: '`spec.emergencyLogin` is `false`, but the operator could not remove the login: see the message.',
    },
  },
  ...INIT_CONDITIONS,
  SelfInitApplied: {
    description: 'Whether OpenBao was initialized with all requests of `selfInit`. Only set once they differ.',
    reasons: {
      ChangedTooLate:
        'Requests were added or changed after the initialization, and have no effect. ' +
        'Make the change with `bao`, and remove them.',
      Applied: 'No request is new.',
    },
  },
  ImagesPulled: {
    description:
      'Whether nodes can pull `image`, `backup.executorImage` and `backup.rehearsal.image`. ' +
      'Only set once a pull has failed.',
    reasons: {
      PullFailed: "The message has the registry's error, and the patch that removes the field.",
      NoPullFails: 'No pod waits for one of these images.',
    },
  },
  MembersJoined: {
    description: 'Whether all members that run are part of the Raft cluster.',
    reasons: {
      Joined: 'They are.',
      AwaitingVote:
        'A new member has no vote yet (`Unknown`), which takes 10 to 20 seconds. ' +
        'Until then the cluster is not `Ready`.',
      Behind:
        'A member is ready, and lacks the data of the leader (`Unknown`). ' +
        'It is catching up, or [cut off](../run/nodes.md). The cluster is not `Ready`.',
      NotJoined:
        'A member runs, but is not in the Raft cluster of the leader. `status` prints how to replace its volume.',
    },
  },
  CertificatesValid: {
    description:
      'Whether the TLS certificates of the members are valid and not about to expire. ' +
      '`status.certificateExpiry` has the time.',
    reasons: {
      Valid: 'They are.',
      ExpiresSoon:
        'A certificate expires soon, and the operator does not renew it. The message names its Secret and the fix.',
      Expired: 'A certificate has expired. The message names its Secret and the fix.',
      NamesMissing:
        'Your certificate lacks [names of members](../run/clusters.md#your-own-certificate). The message lists them.',
      NotTrusted: 'No CA in `ca.crt` has signed your certificate.',
      NotUsable: 'Your certificate cannot be read, or its key belongs to another.',
      SecretTaken:
        'Something else, such as cert-manager for an Ingress, has written the Secret `<cluster>-tls`. ' +
        'The operator does not overwrite it.',
      NotChecked: 'The operator cannot read the certificate. The message has the cause.',
    },
  },
  ...BACKUP_CONDITIONS,
  Upgraded: {
    description: 'How far an [upgrade](../run/upgrades.md) is.',
    reasons: {
      UpToDate: 'All members run the version of the spec.',
      Replacing: 'Members are being replaced. The message counts them, and describes what the next one waits for.',
      MemberStuck:
        'A new member is not becoming ready. The upgrade is paused, and the other members keep serving. ' +
        'Fix the problem in the ' +
        'message, or [roll back](../run/upgrades.md#roll-back).',
      HandOverFailed: 'No new member can lead. See `Stalled`.',
      LastCopy: 'No member is replaced, since one may have the only copy of the data. See `Stalled`.',
      Snapshot: 'The backup is being made.',
      SnapshotFailed:
        'The backup failed, so no member is replaced. Fix the problem in the message: the upgrade then continues.',
      Rehearsing: 'The old and the new version open that backup, and get the same questions.',
      AnswersDiffer:
        'The new version [answers differently](../run/upgrades.md#if-answers-differ). Also sets `Stalled`.',
      NotRehearsed: 'The rehearsal has failed, or cannot start. Fix the problem in the message. Also sets `Stalled`.',
      SealKeyRotating:
        'The upgrade waits for the [rotation of the seal key](../run/seal-key.md#rotate-it), for at most 15 minutes.',
      BackupRunning: 'The upgrade waits for another backup.',
      MembersMissing: 'Not all members are ready. Fix the one in the message first.',
      NoLeader:
        'Without a leader no backup can be made. ' +
        'Fix that, or turn off `preUpgradeSnapshot` and `rehearse` if the new version is the fix.',
      Downgrade:
        'The data was written by a newer version. [Roll back](../run/upgrades.md#roll-back) with a backup. ' +
        'Also sets `Stalled`.',
      VersionMismatch:
        '`spec.version` was changed, but the tag of `spec.image` is another version. Change both. Also sets `Stalled`.',
      SealNeedsPlugin:
        'The new version does not include the seal of the cluster: ' +
        'configure [its plugin](../run/production.md#seal-plugins). Also sets `Stalled`.',
      MountsNeedPlugins:
        'The new version does not include the types of some auth methods or secrets engines: ' +
        '[move them to plugins](../run/upgrades.md#ldap-kerberos-and-radius). Also sets `Stalled`.',
      MountsNotChecked:
        'The operator cannot tell whether the new version includes the types of all mounts: ' +
        '[rehearse the upgrade, or check them yourself](../run/upgrades.md#ldap-kerberos-and-radius). ' +
        'Also sets `Stalled` if it lacks the right to read them.',
      BlueGreenImpossible:
        'Blue/green cannot upgrade to [this version](../run/upgrades.md#bluegreen). Also sets `Stalled`.',
      LoginRefused:
        'Blue/green: the operator cannot log in to OpenBao, see `OperatorAccess`. `RollingUpdate` works without.',
      RightsMissing:
        'Blue/green: the operator lacks rights in OpenBao, see `OperatorAccess`. `RollingUpdate` works without.',
      Unreachable:
        'Blue/green: the operator cannot reach a leader, see `OperatorAccess`. `RollingUpdate` works without.',
      ForeignData:
        'Blue/green: new members would use a volume of another cluster. ' +
        'Delete it if you do not need the data, or set ' +
        '`strategy: RollingUpdate`. Also sets `Stalled`.',
      Joining: 'Blue/green: new members are starting or copying the data. The message describes what they wait for.',
      Verifying: 'Blue/green: your check is running.',
      AwaitingPromotion:
        'Blue/green: the new members are ready. Set `blueGreen.autoPromote` to `true` to let them take over.',
      TakingOver:
        'Blue/green: voters and leader are changing. ' +
        "If that takes minutes, see the leader's log; set `version` back to cancel.",
      RolledBack:
        'Blue/green: the new members were removed. Fix the problem in the message, and change the spec to retry. ' +
        'Also sets `Stalled`.',
    },
  },
  ProductionReady: {
    description: 'What a cluster lacks for [production](../run/production.md). It changes nothing.',
    reasons: {
      Complete: 'It lacks nothing. The message may recommend `upgrade.rehearse`.',
      Incomplete: 'The message lists what it lacks, field by field, and the known critical advisories of its OpenBao.',
    },
  },
} as const satisfies Readonly<Record<string, ConditionText>>;

/** The conditions of an OpenBaoTenant. */
export const TENANT_CONDITIONS = {
  Ready: {
    description: 'Whether clusters in its namespace are served. `Stalled` is the opposite, with the same reasons.',
    reasons: {
      Served: 'They are.',
      ForeignNamespace: "It names another namespace without being in the operator's. Leave `spec.targetNamespace` out.",
      NamespaceNotReady: 'The message describes what is wrong with the namespace.',
    },
  },
} as const satisfies Readonly<Record<string, ConditionText>>;

/** The type of a condition of an OpenBaoCluster. */
export type ConditionType = keyof typeof CLUSTER_CONDITIONS;

type OwnReasons = { [Type in ConditionType]: keyof (typeof CLUSTER_CONDITIONS)[Type]['reasons'] & string };

/** The conditions that repeat the reasons of others, with the types of those. */
interface Repeated {
  Ready: 'Stalled' | Repeated['Stalled'];
  Reconciling: 'Stalled' | Repeated['Stalled'];
  Stalled: 'Upgraded' | 'MembersJoined';
  BackupReady: 'BackupLogin';
}

type ReasonsByType = {
  [Type in ConditionType]: OwnReasons[Type] | (Type extends keyof Repeated ? OwnReasons[Repeated[Type]] : never);
};

/** A reason that a condition of this type can have; without a type, a reason of any condition of an OpenBaoCluster. */
export type Reason<Type extends ConditionType = ConditionType> = ReasonsByType[Type];

/** A reason of the conditions of an OpenBaoTenant. */
export type TenantReason = keyof typeof TENANT_CONDITIONS.Ready.reasons;
