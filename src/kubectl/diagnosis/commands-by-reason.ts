import { DEFAULT_AUDIENCE } from '../../api/audience.ts';
import { shellWord } from '../../base/shell.ts';
import { loginCommands } from '../../model/backup/login.ts';
import type { ClusterNames, Component } from '../../model/names.ts';
import type { ShownSpec } from '../state/cluster-state.ts';

/** Something that people have to do. */
export interface Advice {
  /** What is wrong, as the operator or Kubernetes says it. */
  readonly says: string;
  /** The fix, or a command that shows more. */
  readonly commands: readonly string[];
}

/** What a command is made from. */
export interface Subject {
  readonly names: ClusterNames;
  readonly spec: ShownSpec;
  readonly message: string;
  /** A command of kubectl with the flags that lead to the cluster. */
  readonly kubectl: (command: string) => string;
}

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

/** How a Secret is made, by the provider of the store that it opens. */
const SECRET_DATA: Record<string, string> = {
  s3: '--from-literal=accessKeyId=… --from-literal=secretAccessKey=…',
  gcs: '--from-file=credentials.json',
  azure: '--from-literal=accountKey=…',
};

/** The same by the field that refers to a Secret for OpenBao. */
const LOGIN_DATA: Record<string, string> = {
  tokenSecretRef: '--from-literal=token=…',
  appRoleSecretRef: '--from-literal=roleId=… --from-literal=secretId=…',
  caSecretRef: '--from-file=ca.crt',
};

/** Creates the Secret in the message, or gives it what it lacks. */
const completeSecret: Commands = ({ kubectl, spec, message }) => {
  const [, field = '', name = 'NAME'] = /(\w+): (?:the )?Secret (\S+) /.exec(message) ?? [];
  if (message.includes('does not exist')) {
    const data = LOGIN_DATA[field] ?? SECRET_DATA[spec.backup?.target?.provider ?? 's3'];
    return [kubectl(`create secret generic ${shellWord(name)} ${data ?? ''}`)];
  }
  return [kubectl(changeSecret(shellWord(name), message))];
};

function changeSecret(name: string, message: string): string {
  const missing = / lacks the key (.+?) \(/.exec(message)?.[1]?.split(' and ');
  if (missing === undefined) return `edit secret ${name}`;
  const stringData = Object.fromEntries(missing.map((key) => [key, '…']));
  return `patch secret ${name} --patch ${shellWord(JSON.stringify({ stringData }))}`;
}

const writeRole: Commands = ({ names, spec }) =>
  loginCommands({ names, backup: spec.backup ?? {}, audience: DEFAULT_AUDIENCE });

/** What helps, by the reason of a condition. */
const COMMANDS: Readonly<Record<string, Commands>> = {
  NeedsAttention: edit,
  ScheduleNotValid: edit,
  StorageCannotGrow: edit,
  MemberStuck: edit,
  NetworkClosed: edit,
  SecretNotUsable: completeSecret,
  RoleMissing: writeRole,
  SubjectMismatch: writeRole,
  AudienceMismatch: ({ spec }) => [
    `bao read ${shellWord(`auth/jwt/role/${spec.backup?.jwtAuthRole ?? 'backup'}`)}`,
  ],
  TargetNotUsable: doctor,
  LastRunFailed: (subject) => [...doctor(subject), ...backUp(subject)],
  Late: backUp,
  TooOld: (subject) => [...backUp(subject), ...edit(subject)],
  BackupMissing: (subject) => [...backUp(subject), ...doctor(subject)],
  BackupDamaged: backUp,
  QuorumLost: ({ kubectl, names }) => [
    kubectl(`get pods,pvc --selector=app.kubernetes.io/instance=${names.cluster}`),
  ],
  NoBackupYet: backUp,
  PodStuck: describeAll('jobs,pods', 'backup'),
  LoginRefused: ({ kubectl }) => [kubectl('openbao logs --from=operator')],
};

/** The same for servers that others run, where it differs. */
const EXTERNAL_COMMANDS: Readonly<Record<string, Commands>> = {
  NoLeader: edit,
  NotOpenBao: edit,
  Unreachable: doctor,
  CertificateNotTrusted: ({ kubectl, spec }) => {
    const { name } = spec.external?.caSecretRef ?? { name: 'openbao-ca' };
    return [
      `${kubectl(`create secret generic ${shellWord(name)} --from-file=ca.crt --dry-run=client --output=yaml`)} | ${kubectl('apply --filename=-')}`,
    ];
  },
  Sealed: () => ['bao operator unseal'],
};

/** What helps, by the reason why backups are not known to be restorable. */
const REHEARSAL_COMMANDS: Readonly<Record<string, Commands>> = {
  BackupDamaged: (subject) => [...backUp(subject), ...rehearse(subject)],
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
