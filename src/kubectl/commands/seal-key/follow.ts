import { action, commandForUser, commandOf } from '../../../advice/actions.ts';
import { type OpenBaoCluster, specOf } from '../../../api/cluster/resource.ts';
import type { RotationStatus } from '../../../api/cluster/unseal-rotation.ts';
import { blockingStall } from '../../../api/condition.ts';
import { Failure } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { words } from '../../../base/words.ts';
import { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { namesOf } from '../../../model/names.ts';
import { keyIdIn, retiredKeysIn, rotationIn } from '../../../seal-keys/keys.ts';
import { isFinal, nextKeyName, REQUESTED, type Rotation } from '../../../seal-keys/rotation.ts';
import { type Access } from '../../connection/access.ts';
import { type CommandProgress, warnIfInterrupted } from '../../jobs/wait-for-job.ts';
import { notifyOperator } from './secret.ts';

type Cluster = Stored<OpenBaoCluster>;

/** What the Secrets of a cluster show about a rotation. */
export interface RotationState {
  readonly secret: Stored<Secret> | undefined;
  readonly rotation: Rotation | undefined;
  /** ID of the new key of a rotation that is requested or has not ended. */
  readonly underWay: string | undefined;
}

/** The JSON output of `seal-key rotate`. */
export interface RotationResult {
  readonly from: string;
  readonly to: string;
  /** Retired keys that no backup in the main target needs. */
  readonly unneeded: readonly string[];
}

/** Reads the Secret of the seal key and the request for a rotation. */
export async function readRotationState(
  { client }: Pick<Access, 'client'>,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<RotationState> {
  const names = namesOf(cluster);
  const read = (name: string) => client.get(Secret, { namespace: names.namespace, name }, signal);
  // In this order: the operator deletes the request after it has recorded the rotation.
  const request = await read(nextKeyName(names));
  const secret = await read(names.unsealKey);
  const rotation = secret && rotationIn(specOf(cluster), secret);
  const last = rotation ?? lostRotation(cluster, secret);
  const running = last && !isFinal(last.phase) ? last.to : undefined;
  return { secret, rotation, underWay: (request && keyIdIn(request)) ?? running };
}

/**
 * The rotation whose state was lost when the Secret was replaced, until the operator has noticed. Members still mount
 * the name of the request, so a second request would replace their key.
 */
function lostRotation({ status }: Cluster, secret: Stored<Secret> | undefined): RotationStatus | undefined {
  const reported = status?.sealKeyRotation;
  return secret && reported?.to === keyIdIn(secret) ? reported : undefined;
}

/** What a paused cluster waits for, with the command. */
export function describePause(access: Pick<Access, 'typed'>, { metadata }: Cluster): string {
  const resume = commandOf(action('patchSpec', { cluster: metadata.name, spec: { paused: false } }), access.typed);
  return `spec.paused is true, and the old key is not replaced before you run: ${resume}`;
}

/**
 * Logs each step of the rotation to a key, until it has ended.
 * @throws {Failure} `interrupted` if it was cancelled, `rehearsal-failed` if its last step failed
 */
export function followRotation(
  access: Pick<Access, 'client' | 'typed'>,
  cluster: Cluster,
  to: string,
  progress: CommandProgress,
): Promise<RotationResult> {
  const cancel = commandOf(action('deleteSecret', { name: nextKeyName(namesOf(cluster)) }), access.typed);
  const what = `the rotation continues. Keep its file. Only while it is Pending, this cancels it: ${cancel}`;
  return warnIfInterrupted(progress, what, (waiting) => logSteps(access, cluster, to, waiting));
}

async function logSteps(
  access: Pick<Access, 'client' | 'typed'>,
  { metadata }: Cluster,
  to: string,
  { log, signal }: CommandProgress,
): Promise<RotationResult> {
  await notifyOperator(access, { metadata }, REQUESTED, signal);
  let logged: string | undefined;
  for (;;) {
    const cluster = await access.client.get(OpenBaoClusters, metadata, signal);
    if (cluster === undefined) throw new Failure('interrupted', `the cluster ${metadata.name} was deleted`);
    const state = await readRotationState(access, cluster, signal);
    if (state.underWay !== to) return resultOf(cluster, state, to, log);
    const line = specOf(cluster).paused ? `Waiting: ${describePause(access, cluster)}` : describeProgress(cluster, to);
    if (line !== logged) log(line);
    logged = line;
    await sleep(1_000, signal);
  }
}

function describeProgress(cluster: Cluster, to: string): string {
  const { conditions = [], sealKeyRotation: rotation } = cluster.status ?? {};
  const stalled = blockingStall(conditions);
  if (stalled !== undefined) return `Waiting: the cluster is stalled: ${stalled.message}`;
  if (rotation === undefined || isFinal(rotation.phase)) return 'Waiting for the operator';
  const step = `${rotation.phase}: ${rotation.message}`;
  return rotation.to === to ? step : `Waiting for the earlier rotation to ${rotation.to}. ${step}`;
}

function resultOf(
  cluster: Cluster,
  { secret, rotation }: RotationState,
  to: string,
  log: CommandProgress['log'],
): RotationResult {
  if (secret === undefined || rotation?.to !== to || !isFinal(rotation.phase))
    throw new Failure('interrupted', whyNotFollowed(cluster, secret, to), {
      hint: words`Keep the file, and see ${commandForUser('status', { cluster: cluster.metadata.name })}`,
    });
  const { from, phase, message = '' } = rotation;
  if (phase === 'Failed')
    throw new Failure('rehearsal-failed', message, {
      hint: 'Keep the file and all backups. Fix that, and rehearse again.',
    });
  log(`Completed: ${message}`);
  const unneeded = unneededKeys(cluster, secret);
  if (unneeded.length > 0)
    log(`No backup in the main target needs the key ${unneeded.join(' or ')} any more. Copies may.`);
  log(
    `Earlier backups still open with their own key, such as ${from}. ` +
      'If one has leaked, replace the secrets in them: see "What a leaked key has given away" in the manual.',
  );
  return { from, to, unneeded };
}

/** Says why a rotation can no longer be followed. Only a rotation whose key never reached the Secret is cancelled. */
function whyNotFollowed(cluster: Cluster, secret: Stored<Secret> | undefined, to: string): string {
  const name = namesOf(cluster).unsealKey;
  if (secret === undefined) return `Secret ${name} is gone, and the data may already need the key ${to}`;
  return keyIdIn(secret) === to
    ? `Secret ${name} has the new key ${to}, but was replaced, so the result of the rotation is unknown`
    : `the rotation to ${to} was cancelled, or its Secret was changed`;
}

/** The retired keys that no backup needs; none unless the listing names the keys of all backups. */
function unneededKeys({ status }: Cluster, secret: Stored<Secret>): string[] {
  const { sealKeys, moreSealKeys } = status?.backup ?? {};
  if (sealKeys === undefined || moreSealKeys !== undefined) return [];
  return [...retiredKeysIn(secret).keys()].filter((key) => !sealKeys.some(({ id }) => id === key));
}
