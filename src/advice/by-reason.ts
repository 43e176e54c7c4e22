import { IMAGE_FIELDS } from '../api/cluster/pinned-images.ts';
import { DEVICE_SEAL } from '../api/cluster/rehearsal.ts';
import type { UnusableSecret } from '../api/cluster/status.ts';
import type { Condition } from '../api/condition.ts';
import type { ConditionType, Reason } from '../api/reasons.ts';
import type { Component } from '../model/names.ts';
import { type Action, action, type SecretPurpose } from './actions.ts';
import type { Advice } from './advice.ts';
import { unsealEach } from './on-external.ts';
import { unpin } from './on-images.ts';
import { SEAL_KEY_FIELD } from './on-seal-keys.ts';
import type { Subject } from './subject.ts';

type Fix = (subject: Subject) => Action | Action[];

const describe: Fix = ({ names }) => action('describe', { kind: 'openbaocluster', name: names.cluster });
const edit: Fix = ({ names }) => action('edit', { kind: 'openbaocluster', name: names.cluster });
const doctor: Fix = ({ names: { cluster } }) => action('doctor', { cluster });
const backUp: Fix = ({ names: { cluster } }) => action('backUp', { cluster });
const rehearse: Fix = ({ names }) => action('startJob', { cronJob: names.rehearsal, prefix: 'retry' });
const describeAll =
  (kind: string, component: Component): Fix =>
  ({ names: { cluster } }) =>
    action('describeComponent', { kind, cluster, component });

/** Shows the log of the member with the leader's label. `status.leader` names only one that serves. */
const showLeaderLog: Fix = ({ members }) =>
  members.filter(({ active }) => active).map(({ pod }) => action('showPodLog', { pod }));
const repairService: Fix = ({ names: { cluster }, spec }) =>
  spec.paused === true
    ? action('patchSpec', { cluster, spec: { paused: false } })
    : action('edit', { kind: 'service', name: cluster });
/** Shows the logs of all standbys, since any of them may have been elected. */
const showStandbyLogs: Fix = ({ members }) =>
  members.filter(({ active }) => !active).map(({ pod }) => action('showPodLog', { pod }));

/** What a Secret is for, by the field that names it. All others have the credentials of a bucket. */
const PURPOSES: Readonly<Record<string, SecretPurpose>> = {
  'spec.backup.tokenSecretRef': 'token',
  'spec.backup.appRoleSecretRef': 'appRole',
  'spec.external.caSecretRef': 'ca',
  'spec.external.clientCertSecretRef': 'clientCertificate',
};

/** Creates or completes the Secrets that the status lists. */
export function fixSecrets(subject: Subject): Action | Action[] {
  const secrets = subject.status.unusableSecrets?.filter(({ field }) => field !== SEAL_KEY_FIELD) ?? [];
  return secrets.length === 0 ? describe(subject) : secrets.map((secret) => fixSecret(secret, subject));
}

function fixSecret({ field, name, exists, missingKeys: keys = [] }: UnusableSecret, { spec }: Subject): Action {
  const provider = spec.backup?.target?.provider;
  const purpose = PURPOSES[field] ?? (provider === 'gcs' || provider === 'azure' ? provider : 's3');
  if (!exists) return action('createSecret', { name, purpose });
  return keys.length === 0 ? action('edit', { kind: 'secret', name }) : action('addToSecret', { name, keys });
}

/** Replaces the volumes in `status.oldVolumes`, except those whose disk is unknown: it could not be retained. */
const replaceOldVolumes: Fix = (subject) => {
  const { oldVolumes = [] } = subject.status;
  const pods = oldVolumes.flatMap(({ member, volume }) => (volume === undefined ? [] : member));
  const disks = oldVolumes.flatMap(({ volume }) => volume ?? []);
  return pods.length === 0 ? describe(subject) : action('replaceVolumes', { pods, disks });
};

/** Without a pin, the executor is that of the chart's values. */
const unpinExecutor: Fix = ({ names: { cluster }, spec }) =>
  spec.backup?.executorImage === undefined ? [] : unpin(cluster, IMAGE_FIELDS.executor);

/** A rehearsal needs backups, and a seal that its pod can use. */
const rehearseUpgrade: Fix = (subject) =>
  subject.spec.backup === undefined || subject.spec.unseal.type === DEVICE_SEAL
    ? describe(subject)
    : action('patchSpec', { cluster: subject.names.cluster, spec: { upgrade: { rehearse: true } } });

const replaceOutsiders: Fix = ({ status }) => action('replaceVolumes', { pods: status.outsiders ?? [] });

/** What to do, in this order, by the reason of a condition. */
type Fixes<Type extends ConditionType> = Readonly<Partial<Record<Reason<Type>, readonly Fix[]>>>;

const FIXES: Fixes<ConditionType> = {
  NeedsAttention: [edit],
  ScheduleNotValid: [edit],
  ChangedTooLate: [edit],
  VersionMismatch: [edit],
  StorageCannotGrow: [edit],
  VolumeGrowing: [describeAll('pvc', 'server')],
  MemberStuck: [edit],
  NotServing: [showLeaderLog, edit],
  NoService: [repairService],
  HandOverFailed: [showStandbyLogs, edit],
  NotRehearsed: [({ names }) => action('describe', { kind: 'job', name: names.upgradeRehearsal }), edit],
  MountsNotChecked: [rehearseUpgrade],
  NetworkClosed: [edit],
  SecretNotUsable: [fixSecrets],
  AudienceMismatch: [
    ({ spec, status }) =>
      action('readRole', {
        role: `auth/${status.backup?.loginPath ?? 'jwt'}/role/${spec.backup?.jwtAuthRole ?? 'backup'}`,
      }),
  ],
  OtherVersion: [unpinExecutor],
  // The message has the fix.
  OtherCrds: [],
  TargetNotUsable: [doctor],
  LastRunFailed: [doctor, backUp],
  Late: [doctor, backUp],
  TooOld: [backUp, edit, doctor],
  BackupMissing: [backUp, doctor],
  BackupDamaged: [backUp],
  QuorumLost: [({ names: { cluster } }) => action('rescue', { cluster })],
  DataMissing: [({ names: { cluster } }) => action('createClusterAgain', { cluster })],
  OldVolume: [replaceOldVolumes],
  OtherData: [replaceOldVolumes],
  NotJoined: [replaceOutsiders],
  NoBackupYet: [backUp],
  PodStuck: [describeAll('jobs,pods', 'backup')],
  LoginRefused: [() => action('showOperatorLog', {})],
  RightsMissing: [({ names: { cluster } }) => action('giveAdminToken', { cluster })],
};

/** Overrides for external servers. */
const EXTERNAL_FIXES: Fixes<ConditionType> = {
  NoLeader: [edit],
  NotOpenBao: [edit],
  WrongServerName: [edit],
  ClientCertificateRefused: [edit],
  Unreachable: [doctor],
  CertificateNotTrusted: [
    ({ spec }) => action('replaceCaSecret', { name: spec.external?.caSecretRef?.name ?? 'openbao-ca' }),
  ],
  Sealed: [({ status }) => unsealEach(status)],
  QuorumLost: [],
};

/** The fixes for `BackupRestorable`, whose reasons have other fixes than those with the same name in {@link FIXES}. */
const REHEARSAL_FIXES: Fixes<'BackupRestorable'> = {
  BackupDamaged: [backUp, rehearse],
  AuditDeviceMisfit: [backUp, edit],
  OlderBackupDamaged: [rehearse],
  RehearsalFailed: [rehearse],
  TooOld: [rehearse],
  PodStuck: [describeAll('jobs,pods', 'rehearsal')],
  ScheduleNotValid: [edit],
};

/** The message of a condition, with the actions for its reason. Empty without a condition. */
export function adviceOnCondition(condition: Condition | undefined, subject: Subject): Advice[] {
  if (condition === undefined) return [];
  const { type, reason, message } = condition;
  const fixes =
    type === 'BackupRestorable'
      ? REHEARSAL_FIXES[reason]
      : ((subject.spec.external && EXTERNAL_FIXES[reason]) ?? FIXES[reason]);
  return [{ says: message, actions: (fixes ?? [describe]).flatMap((fix) => fix(subject)) }];
}
