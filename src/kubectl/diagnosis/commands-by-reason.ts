import { DEFAULT_AUDIENCE } from '../../api/audience.ts';
import type { UnusableSecret } from '../../api/cluster/status.ts';
import { shellWord } from '../../base/shell.ts';
import { commandsToFixLogin } from '../../model/backup-login.ts';
import { volumeOf, type Component } from '../../model/names.ts';
import { SEAL_KEY_FIELD, type Subject } from './subject.ts';

type Commands = (subject: Subject) => readonly string[];

const describe: Commands = ({ kubectl, names }) => [kubectl(`describe openbaocluster ${names.cluster}`)];
const edit: Commands = ({ kubectl, names }) => [kubectl(`edit openbaocluster ${names.cluster}`)];
const doctor: Commands = ({ kubectl, names }) => [kubectl(`openbao doctor ${names.cluster}`)];
const backUp: Commands = ({ kubectl, names }) => [kubectl(`openbao backup ${names.cluster} --wait`)];
const rehearse: Commands = ({ kubectl, names }) => [
  kubectl(`create job --from=cronjob/${names.rehearsal} retry-$(date +%H%M%S)`),
];
const describeAll =
  (kinds: string, component: Component): Commands =>
  ({ kubectl, names }) => [
    kubectl(
      `describe ${kinds} --selector=app.kubernetes.io/instance=${names.cluster},app.kubernetes.io/component=${component}`,
    ),
  ];

/** Arguments of `kubectl create secret` for the credentials of a store, by provider. */
const STORE_DATA: Readonly<Record<string, string>> = {
  s3: '--from-literal=accessKeyId=… --from-literal=secretAccessKey=…',
  gcs: '--from-file=credentials.json',
  azure: '--from-literal=accountKey=…',
};

/** The same for OpenBao, by the field that names the Secret. */
const LOGIN_DATA: Readonly<Record<string, string>> = {
  'spec.backup.tokenSecretRef': '--from-literal=token=…',
  'spec.backup.appRoleSecretRef': '--from-literal=roleId=… --from-literal=secretId=…',
  'spec.external.caSecretRef': '--from-file=ca.crt',
  'spec.external.clientCertSecretRef': '--from-file=tls.crt --from-file=tls.key',
};

/** Creates or completes the Secrets that the status lists. Older operators list none. */
const fixSecrets: Commands = (subject) => {
  const secrets = subject.unusableSecrets.filter(({ field }) => field !== SEAL_KEY_FIELD);
  if (secrets.length === 0) return describe(subject);
  return secrets.map((secret) => subject.kubectl(fixSecret(secret, subject)));
};

function fixSecret({ field, name, exists, missingKeys = [] }: UnusableSecret, { spec }: Subject): string {
  if (!exists) {
    const data = LOGIN_DATA[field] ?? STORE_DATA[spec.backup?.target?.provider ?? 's3'];
    return `create secret generic ${shellWord(name)} ${data ?? ''}`;
  }
  if (missingKeys.length === 0) return `edit secret ${shellWord(name)}`;
  const stringData = Object.fromEntries(missingKeys.map((key) => [key, '…']));
  return `patch secret ${shellWord(name)} --patch ${shellWord(JSON.stringify({ stringData }))}`;
}

/** Gives members empty volumes. One command, so that no claim is deleted unless its disk is retained. */
function replaceVolumes({ kubectl }: Subject, members: readonly string[], disks: string): string {
  const retain = shellWord(JSON.stringify({ spec: { persistentVolumeReclaimPolicy: 'Retain' } }));
  const objects = members.flatMap((member) => [`pvc/${volumeOf(member)}`, `pod/${member}`]).map(shellWord);
  return `${kubectl(`patch pv ${disks} --patch ${retain}`)} && ${kubectl(`delete ${objects.join(' ')}`)}`;
}

const replaceOldVolumes: Commands = (subject) => {
  const bound = subject.oldVolumes.flatMap(({ member, volume }) =>
    volume === undefined ? [] : { member, volume },
  );
  if (bound.length === 0) return describe(subject);
  const disks = bound.map(({ volume }) => shellWord(volume)).join(' ');
  return [
    replaceVolumes(
      subject,
      bound.map(({ member }) => member),
      disks,
    ),
  ];
};

/** The command that gives up the data of the members that serve, in favour of that on the other disks. */
export function keepOldVolumes(subject: Subject, serving: readonly string[]): string {
  const claims = serving.map((member) => shellWord(volumeOf(member))).join(' ');
  return replaceVolumes(
    subject,
    serving,
    `$(${subject.kubectl(`get pvc ${claims} --output=jsonpath={..volumeName}`)})`,
  );
}

/** One command, so that nothing is deleted unless the seal key stays. */
const createAgain: Commands = ({ kubectl, names: { cluster } }) => {
  const steps = [
    `patch openbaocluster ${cluster} --type=merge --patch='{"spec":{"deletionPolicy":"Retain"}}'`,
    `delete openbaocluster ${cluster}`,
    `delete pvc --selector=app.kubernetes.io/name=openbao,app.kubernetes.io/instance=${cluster}`,
    'apply --filename=MANIFEST',
  ];
  return [steps.map(kubectl).join(' && ')];
};

/** The commands for a reason of `BackupReady` that is about the login. */
export function loginCommandsFor(reason: string, subject: Subject): readonly string[] {
  const { names, spec, loginAudience: audience = DEFAULT_AUDIENCE } = subject;
  const backup = { ...spec.backup, certAuthRole: spec.external?.certAuthRole };
  return commandsToFixLogin(reason, { names, backup, audience });
}

/** Suggested commands by the reason of a condition. */
const COMMANDS: Readonly<Record<string, Commands>> = {
  NeedsAttention: edit,
  ScheduleNotValid: edit,
  ChangedTooLate: edit,
  StorageCannotGrow: edit,
  VolumeGrowing: describeAll('pvc', 'server'),
  MemberStuck: edit,
  NetworkClosed: edit,
  SecretNotUsable: fixSecrets,
  AudienceMismatch: ({ spec }) => [
    `bao read ${shellWord(`auth/jwt/role/${spec.backup?.jwtAuthRole ?? 'backup'}`)}`,
  ],
  TargetNotUsable: doctor,
  LastRunFailed: (subject) => [...doctor(subject), ...backUp(subject)],
  Late: (subject) => [...doctor(subject), ...backUp(subject)],
  TooOld: (subject) => [...backUp(subject), ...edit(subject), ...doctor(subject)],
  BackupMissing: (subject) => [...backUp(subject), ...doctor(subject)],
  BackupDamaged: backUp,
  QuorumLost: ({ kubectl, names }) => [kubectl(`openbao rescue ${names.cluster}`)],
  DataMissing: createAgain,
  OldVolume: replaceOldVolumes,
  OtherData: replaceOldVolumes,
  NoBackupYet: backUp,
  PodStuck: describeAll('jobs,pods', 'backup'),
  LoginRefused: ({ kubectl }) => [kubectl('openbao logs --from=operator')],
};

/** Overrides for external servers. */
const EXTERNAL_COMMANDS: Readonly<Record<string, Commands>> = {
  NoLeader: edit,
  NotOpenBao: edit,
  WrongServerName: edit,
  ClientCertificateRefused: edit,
  Unreachable: doctor,
  CertificateNotTrusted: ({ kubectl, spec }) => {
    const { name } = spec.external?.caSecretRef ?? { name: 'openbao-ca' };
    return [
      `${kubectl(`create secret generic ${shellWord(name)} --from-file=ca.crt --dry-run=client --output=yaml`)} | ${kubectl('apply --filename=-')}`,
    ];
  },
  Sealed: () => ['bao operator unseal'],
};

/** Suggested commands by the reason of `BackupRestorable`. */
const REHEARSAL_COMMANDS: Readonly<Record<string, Commands>> = {
  BackupDamaged: (subject) => [...backUp(subject), ...rehearse(subject)],
  OlderBackupDamaged: rehearse,
  RehearsalFailed: rehearse,
  TooOld: rehearse,
  PodStuck: describeAll('jobs,pods', 'rehearsal'),
  ScheduleNotValid: edit,
};

/** The commands for the reason of a condition. */
export function commandsFor(reason: string, subject: Subject): readonly string[] {
  return ((subject.spec.external && EXTERNAL_COMMANDS[reason]) ?? COMMANDS[reason] ?? describe)(subject);
}

/** The commands for a reason of `BackupRestorable`. */
export function rehearsalCommandsFor(reason: string, subject: Subject): readonly string[] {
  return (REHEARSAL_COMMANDS[reason] ?? describe)(subject);
}
