import { DEFAULT_AUDIENCE } from '../api/audience.ts';
import type { Condition } from '../api/condition.ts';
import type { OpenBaoRestore } from '../api/restore.ts';
import { loginCommands, partsOf } from '../controller/model/backup-login.ts';
import type { Member } from '../controller/model/members.ts';
import { namesOf, type ClusterNames, type Component } from '../controller/model/names.ts';
import { isTrue } from '../kube/conditions.ts';
import type { Stored } from '../kube/object.ts';
import { kubectlCommand } from './access.ts';
import { shownSpecOf, type Scene, type ShownSpec } from './scene.ts';

/** Something that people have to do. */
export interface Advice {
  /** What is wrong, as the operator or Kubernetes says it. */
  readonly says: string;
  /** The fix, or a command that shows more. */
  readonly commands: readonly string[];
}

/** What a command is made from. */
interface Subject {
  readonly names: ClusterNames;
  readonly spec: ShownSpec;
  readonly message: string;
  /** A command of kubectl with the flags that lead to the cluster. */
  readonly kubectl: (command: string) => string;
}

type Commands = (subject: Subject) => readonly string[];

/** What needs attention, the most urgent first. */
export function adviceFor(
  scene: Scene,
  members: readonly Member[],
  restore: Stored<OpenBaoRestore> | undefined,
): Advice[] {
  const { cluster, typed, now } = scene;
  const { status } = cluster;
  const subject: Subject = {
    names: namesOf(cluster),
    spec: shownSpecOf(cluster),
    message: '',
    kubectl: (command) => kubectlCommand({ typed }, command),
  };
  const conditions = new Map(status?.conditions?.map((condition) => [condition.type, condition]));
  const onMembers = adviceOnMembers(members, subject, now);
  const stalled = adviceOn(conditions.get('Stalled'), 'True', subject);
  // Servers that others run are no members, and the user may not be allowed to list pods.
  const hasLeader =
    members.length === 0 ? isTrue(status?.conditions, 'Ready') : members.some(({ active }) => active);
  return [
    ...silence(scene, subject),
    ...joined([...stalled, ...onMembers]),
    // They tell what follows from Stalled and from members, where these have anything to say.
    ...(stalled.length + onMembers.length > 0
      ? []
      : ['Ready', 'OperatorAccess'].flatMap((type) =>
          adviceOn(lasting(conditions.get(type), now), 'False', subject),
        )),
    ...adviceOnBackups(conditions, subject, hasLeader),
    ...adviceOn(conditions.get('RetentionHeld'), 'True', subject),
    ...adviceOnRehearsals(conditions.get('BackupRestorable'), subject),
    ...adviceOnRestore(restore, subject),
  ];
}

/** The first one may tell of a member what the others do: then their commands are enough. */
function joined([first, ...others]: readonly Advice[]): Advice[] {
  if (first === undefined) return [];
  const isSaid = ({ says }: Advice): boolean => first.says.includes(says.split(/[\s:]/)[0] ?? '');
  const commands = others.filter(isSaid).flatMap((advice) => advice.commands);
  return [
    { says: first.says, commands: [...commands, ...first.commands] },
    ...others.filter((advice) => !isSaid(advice)),
  ];
}

/** Milliseconds in which members start, unseal themselves and lead, and the operator looks at a change: what is younger passes. */
const PATIENCE = 60_000;

/** Where the operator has not looked at the cluster: then nothing of its status is worth much. */
function silence({ cluster: { metadata, status }, now }: Scene, { kubectl }: Subject): Advice[] {
  const isSeen = status?.observedGeneration !== undefined && status.observedGeneration !== -1;
  if (isSeen || now.getTime() - Date.parse(metadata.creationTimestamp) < PATIENCE) return [];
  return [
    {
      says: 'The operator has not looked at this cluster yet: it does not run, or serves other namespaces.',
      commands: [kubectl('openbao logs --from=operator')],
    },
  ];
}

/** A condition that has not just become what it is. */
function lasting(condition: Condition | undefined, now: Date): Condition | undefined {
  const age = now.getTime() - Date.parse(condition?.lastTransitionTime ?? '');
  return age > PATIENCE ? condition : undefined;
}

function adviceOn(condition: Condition | undefined, bad: Condition['status'], subject: Subject): Advice[] {
  if (condition?.status !== bad) return [];
  const { reason, message } = condition;
  // What is to be typed inside OpenBao, the operator knows best.
  const { says, commands: known } = partsOf(message);
  if (known.length > 0) return [{ says, commands: known }];
  const commands = (subject.spec.external && EXTERNAL_COMMANDS[reason]) ?? COMMANDS[reason] ?? describe;
  return [{ says: message, commands: commands({ ...subject, message }) }];
}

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
    return [kubectl(`create secret generic ${name} ${data ?? ''}`)];
  }
  return [kubectl(changeSecret(name, message))];
};

function changeSecret(name: string, message: string): string {
  const missing = / lacks the key (.+?) \(/.exec(message)?.[1]?.split(' and ');
  if (missing === undefined) return `edit secret ${name}`;
  const stringData = Object.fromEntries(missing.map((key) => [key, '…']));
  return `patch secret ${name} --patch '${JSON.stringify({ stringData })}'`;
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
  AudienceMismatch: ({ spec }) => [`bao read auth/jwt/role/${spec.backup?.jwtAuthRole ?? 'backup'}`],
  TargetNotUsable: doctor,
  LastRunFailed: (subject) => [...doctor(subject), ...backUp(subject)],
  Late: backUp,
  NoBackupYet: backUp,
  PodStuck: describeAll('pods', 'backup'),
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
      `${kubectl(`create secret generic ${name} --from-file=ca.crt --dry-run=client --output=yaml`)} | ${kubectl('apply --filename=-')}`,
    ];
  },
  Sealed: () => ['bao operator unseal'],
};

function adviceOnMembers(members: readonly Member[], subject: Subject, now: Date): Advice[] {
  const unwell = members.filter(
    ({ ready, leaving, since, trouble }) =>
      !ready && !leaving && (trouble !== undefined || now.getTime() - since.getTime() > PATIENCE),
  );
  const sealed = unwell.filter((member) => member.sealed === true && member.trouble === undefined);
  return [
    ...(sealed.length === 0 ? [] : [adviceOnSealed(sealed.map(({ pod }) => pod).join(' '), subject)]),
    ...unwell
      .filter((member) => !sealed.includes(member))
      .map(({ pod, trouble = 'is not ready' }) => ({
        says: `${pod}: ${trouble}`,
        commands: [
          subject.kubectl(
            trouble.startsWith('CrashLoopBackOff') ? `logs ${pod} --previous` : `describe pod ${pod}`,
          ),
        ],
      })),
  ];
}

function adviceOnSealed(pods: string, { kubectl, names, spec }: Subject): Advice {
  const restart = kubectl(`delete pod ${pods}`);
  if (spec.unseal.type !== 'static') {
    const says = `${pods}: sealed. Members unseal themselves when they start, if the service of the seal responds.`;
    return { says, commands: [restart] };
  }
  return {
    says: `${pods}: sealed. Members unseal themselves when they start, if the Secret ${names.unsealKey} is there.`,
    commands: [`${kubectl(`get secret ${names.unsealKey}`)} && ${restart}`],
  };
}

/** @param canBackUp whether there is a leader: a first backup without one would only fail */
function adviceOnBackups(
  conditions: ReadonlyMap<string, Condition>,
  subject: Subject,
  canBackUp: boolean,
): Advice[] {
  if (subject.spec.backup === undefined) return [];
  const readiness = adviceOn(conditions.get('BackupReady'), 'False', subject);
  // What keeps backups from being made is also why the last one failed.
  if (readiness.length > 0) return readiness;
  const health = conditions.get('BackupHealthy');
  const isNew = health?.reason === 'NoBackupYet';
  if (!isNew) return adviceOn(health, 'False', subject);
  return canBackUp ? adviceOn(health, health.status, subject) : [];
}

/** What helps, by the reason why backups are not known to be restorable. */
const REHEARSAL_COMMANDS: Readonly<Record<string, Commands>> = {
  BackupDamaged: (subject) => [...backUp(subject), ...rehearse(subject)],
  RehearsalFailed: rehearse,
  TooOld: rehearse,
  PodStuck: describeAll('jobs,pods', 'rehearsal'),
  ScheduleNotValid: edit,
};

function adviceOnRehearsals(restorable: Condition | undefined, subject: Subject): Advice[] {
  if (restorable?.status !== 'False') return [];
  const commands = REHEARSAL_COMMANDS[restorable.reason] ?? describe;
  return [{ says: `Backups may not be restorable: ${restorable.message}`, commands: commands(subject) }];
}

function adviceOnRestore(restore: Stored<OpenBaoRestore> | undefined, { kubectl }: Subject): Advice[] {
  const { phase, message = '' } = restore?.status ?? {};
  if (restore === undefined || (phase !== 'Failed' && phase !== 'Unknown')) return [];
  const { name } = restore.metadata;
  const outcome = phase === 'Failed' ? 'failed, and the data is as before' : 'may not have succeeded';
  return [
    {
      says: `The restore ${name} ${outcome}: ${message}`,
      commands: [kubectl(`describe openbaorestore ${name}`)],
    },
  ];
}
