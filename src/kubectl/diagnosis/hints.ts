import { isInitProgressing } from '../../api/cluster/init-from.ts';
import type { RotationStatus } from '../../api/cluster/unseal-rotation.ts';
import type { Condition } from '../../api/condition.ts';
import { shellWord } from '../../base/shell.ts';
import { regularBackups } from '../../health/history.ts';
import { EMERGENCY_LOGIN } from '../../model/emergency-login.ts';
import { restoreAfter } from '../../model/restores.ts';
import { isFinal } from '../../seal-keys/rotation.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { hintOnEarlierKeys } from './advice-on-data.ts';
import {
  adviceOnInit,
  hintOnInitFrom,
  hintOnKeptDisks,
  hintsOnStart,
  pendingInit,
} from './advice-on-init.ts';
import { commandsFor } from './commands-by-reason.ts';
import { adviceSubject, type Advice, type Subject } from './subject.ts';

/** Milliseconds after which a rotation or the expansion of a volume needs attention. Each takes a few minutes. */
const OVERDUE = 15 * 60_000;

/** What may be intended or passes by itself, with its command. It leaves a cluster healthy. */
export function hintsFor(state: ClusterState): Advice[] {
  const subject = adviceSubject(state);
  const init = pendingInit(state);
  const rotation = unfinishedRotation(state);
  return [
    ...(init && isInitProgressing(init) ? [adviceOnInit(init, subject)] : []),
    ...hintOnKeptDisks(init, subject),
    ...hintsOnStart(state, subject),
    ...hintOnRestore(state, subject),
    ...(rotation && !isOverdue(rotation, state) ? [describeRotation(rotation, subject)] : []),
    ...hintOnGrowth(state, subject),
    ...hintOnEarlierKeys(state, subject),
    ...hintOnPause(subject),
    ...hintOnSchedule(subject),
    ...hintOnLogin(state, subject),
    ...hintOnInitFrom(state, subject),
  ];
}

/** Why a cluster is not ready, while that is too young to need attention. */
export function hintOnReadiness(state: ClusterState, attention: readonly Advice[]): Advice[] {
  if (attention.length > 0) return [];
  const ready = state.cluster.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'False' && pendingInit(state) === undefined
    ? [{ says: ready.message, commands: [] }]
    : [];
}

/** Advice on a volume that does not reach the size in the spec. */
export function adviceOnGrowth(state: ClusterState, subject: Subject): Advice[] {
  const growth = unfinishedGrowth(state);
  return growth && isLongAgo(growth.lastTransitionTime, state) ? [describeGrowth(growth, subject)] : [];
}

function hintOnGrowth(state: ClusterState, subject: Subject): Advice[] {
  const growth = unfinishedGrowth(state);
  return growth && !isLongAgo(growth.lastTransitionTime, state) ? [describeGrowth(growth, subject)] : [];
}

function unfinishedGrowth({ cluster }: ClusterState): Condition | undefined {
  return cluster.status?.conditions?.find(({ reason }) => reason === 'VolumeGrowing');
}

function describeGrowth({ reason, message }: Condition, subject: Subject): Advice {
  return { says: message, commands: commandsFor(reason, subject) };
}

/** Advice on a rotation of the seal key that does not end. */
export function adviceOnRotation(state: ClusterState, subject: Subject): Advice[] {
  const rotation = unfinishedRotation(state);
  return rotation && isOverdue(rotation, state) ? [describeRotation(rotation, subject)] : [];
}

/** A failed one has changed the key, and counts until a rehearsal has passed. */
function unfinishedRotation({ cluster: { status } }: ClusterState): RotationStatus | undefined {
  const { sealKeyRotation: rotation, backup } = status ?? {};
  if (rotation === undefined || rotation.phase === 'Completed') return undefined;
  const isRehearsed = Date.parse(backup?.rehearsal?.time ?? '') > Date.parse(rotation.started);
  return rotation.phase === 'Failed' && isRehearsed ? undefined : rotation;
}

function isOverdue({ phase, started }: RotationStatus, state: ClusterState): boolean {
  return !isFinal(phase) && isLongAgo(started, state);
}

function isLongAgo(time: string, { now }: ClusterState): boolean {
  return now.getTime() - Date.parse(time) > OVERDUE;
}

function describeRotation({ phase, from, to, message }: RotationStatus, { kubectl, names }: Subject): Advice {
  const command = isFinal(phase) ? 'openbao logs --from=backups' : 'openbao seal-key rotate';
  return {
    says: `The rotation of the seal key from ${from} to ${to} is in the phase ${phase}: ${message}`,
    commands: [kubectl(`${command} ${names.cluster}`)],
  };
}

/** A store does not learn of every restore, so only a backup makes the restored data the latest. */
function hintOnRestore({ cluster, restores }: ClusterState, { kubectl, names }: Subject): Advice[] {
  const [latest] = regularBackups(cluster.status?.backup ?? {});
  const restore = latest && restoreAfter(latest.key, restores, names);
  if (restore?.status?.phase !== 'Completed') return [];
  const says =
    'The latest backup to restore still has the data from before this restore. If the restored data is right, back it up:';
  return [{ says, commands: [kubectl(`openbao backup ${names.cluster} --wait`)] }];
}

function hintOnPause({ spec, kubectl, names }: Subject): Advice[] {
  if (spec.paused !== true) return [];
  const patch = shellWord(JSON.stringify({ spec: { paused: false } }));
  const command = kubectl(`patch openbaocluster ${names.cluster} --type=merge --patch=${patch}`);
  const says = 'The cluster is paused: changes, restores and a rotation of the seal key wait. To resume:';
  return [{ says, commands: [command] }];
}

function hintOnSchedule({ spec, kubectl, names }: Subject): Advice[] {
  if (spec.backup?.suspend !== true) return [];
  const patch = shellWord(JSON.stringify({ spec: { backup: { suspend: false } } }));
  const command = kubectl(`patch openbaocluster ${names.cluster} --type=merge --patch=${patch}`);
  return [{ says: 'Backups are suspended. To resume them:', commands: [command] }];
}

function hintOnLogin(state: ClusterState, { kubectl, names }: Subject): Advice[] {
  const { cluster, lacksAdminSecret } = state;
  const login = cluster.status?.conditions?.find(({ type }) => type === EMERGENCY_LOGIN);
  if (login?.reason === 'SwitchedOff') return [];
  // The message has the command.
  if (login !== undefined && (login.status === 'False' || login.reason === 'NotSwitchedOff'))
    return [{ says: `Emergency login: ${login.message}`, commands: [] }];
  if (lacksAdminSecret !== true || !mayNeedAdminSecret(state)) return [];
  const says = `The Secret ${names.admin} does not exist. If no administrator can log in:`;
  return [{ says, commands: [kubectl(`openbao login --emergency ${names.cluster}`)] }];
}

/** Milliseconds for which a cluster counts as just rebuilt. */
const REBUILT = 24 * 3_600_000;

/** The manual advises deleting the Secret after the first login. It is missed only before that, or when it was lost with its cluster. */
function mayNeedAdminSecret({ cluster: { metadata, status }, now }: ClusterState): boolean {
  const isRestored = status?.conditions?.some(
    ({ type, reason }) => type === 'Initialized' && reason === 'Restored',
  );
  const isNew = now.getTime() - Date.parse(metadata.creationTimestamp) < REBUILT;
  return status?.awaitsFirstLogin === true || (isRestored === true && isNew);
}
