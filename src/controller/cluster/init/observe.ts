import type { OpenBaoRestore } from '../../../api/restore.ts';
import { Failure } from '../../../base/failure.ts';
import { nameTaken } from '../../../kube/apply.ts';
import { type PersistentVolumeClaim, StatefulSet } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import type { Member } from '../../../model/members.ts';
import { isPartOf, memberNames, memberSets } from '../../../model/names.ts';
import {
  auditWaitIn,
  hasEnded,
  INIT_INPUTS,
  initRestoreName,
  isInitRestore,
  OpenBaoRestores,
} from '../../../model/restores.ts';
import { digestOf, LOADED, type SealKeys } from '../../../seal-keys/keys.ts';
import type { ReadContext } from '../../model/context.ts';
import type { OpenBao } from '../../model/openbao.ts';
import { readSealKeys } from '../../model/secrets.ts';
import { claimOf, isSetUp } from '../../model/volumes.ts';
import { readMembers } from '../observe.ts';
import { observeSetUp, type SetUp } from '../set-up.ts';
import { readPlaceholderId } from './placeholder.ts';
import { type InitProgress, initProgressOf } from './progress.ts';
import { observeSearches, type StoreSearch } from './search.ts';
import { firstVolume, placeholderOf, STARTING } from './state.ts';

/** A context that may also log in, to read the marker of a placeholder. */
type InitReadContext = ReadContext & { readonly openbao: Pick<OpenBao, 'withSession'> };

/** What the first member has. */
export type Data =
  /** It does not exist. */
  | { readonly is: 'none' }
  /** It does not respond yet. `setUp` is absent once a restore may have begun. */
  | { readonly is: 'unknown'; readonly setUp?: SetUp }
  | { readonly is: 'placeholder'; readonly id: string }
  | { readonly is: 'restored' | 'older' }
  /** Data that it cannot serve alone. */
  | { readonly is: 'kept' };

/** Everything that the next step of `spec.initFrom` depends on. */
export interface ObservedInit {
  readonly searches: readonly StoreSearch[];
  readonly progress: InitProgress;
  readonly sealKeys: SealKeys;
  readonly members: readonly Member[];
  readonly volume: Stored<PersistentVolumeClaim> | undefined;
  /** A volume with the data of an earlier cluster that is being deleted. */
  readonly leaving: string | undefined;
  readonly data: Data;
  readonly restore: Stored<OpenBaoRestore> | undefined;
  /** Changes with whatever may fix a failed restore. */
  readonly inputs: string;
}

/** Reads the state of a cluster that waits for its first data. */
export async function observeInit(ctx: InitReadContext): Promise<ObservedInit> {
  const { cluster, names, secrets } = ctx;
  const searches = await observeSearches(ctx);
  const sealKeys = await readSealKeys(ctx);
  const restore = await readRestore(ctx);
  const volume = firstVolume(ctx);
  const key = await secrets.get(names.unsealKey);
  const inputs = digestOf(
    JSON.stringify([cluster.metadata.generation, key?.metadata.resourceVersion, searches[0]?.job]),
  );
  return {
    searches,
    sealKeys,
    restore,
    volume,
    progress: initProgressOf(ctx, searches, sealKeys, key?.metadata.annotations?.[LOADED] !== undefined),
    members: readMembers(ctx),
    leaving: leavingVolume(ctx),
    data: await readData(ctx, volume, restore, inputs),
    inputs,
  };
}

/**
 * Reads the OpenBaoRestore of `spec.initFrom`, and not from the cache, which may lack a restore that was just created.
 */
async function readRestore({ operator, names, signal }: ReadContext): Promise<ObservedInit['restore']> {
  const ref = { namespace: names.namespace, name: initRestoreName(names.cluster) };
  const restore = await operator.client.get(OpenBaoRestores, ref, signal);
  if (restore === undefined || isInitRestore(restore)) return restore;
  throw nameTaken(OpenBaoRestores, ref, 'Delete it: spec.initFrom needs that name.');
}

function leavingVolume({ operator, names }: ReadContext): string | undefined {
  return memberSets(names.cluster)
    .flatMap((set) => memberNames(set))
    .flatMap((member) => claimOf(operator, names, member) ?? [])
    .find((claim) => isPartOf(names.cluster, claim) && isSetUp(claim))?.metadata.name;
}

async function readData(
  ctx: InitReadContext,
  volume: ObservedInit['volume'],
  restore: ObservedInit['restore'],
  inputs: string,
): Promise<Data> {
  if (volume === undefined && !(await hasStatefulSet(ctx))) return { is: 'none' };
  if (restore !== undefined && isInForce(restore, inputs)) return { is: 'unknown' };
  const mark = placeholderOf(volume) ?? STARTING;
  try {
    return await (mark === STARTING ? readAfterStart(ctx) : readAfterRestore(ctx, mark, restore));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    ctx.operator.log.debug({ err: error, cluster: ctx.names.cluster }, 'cannot read the first member');
    return { is: 'unknown' };
  }
}

/** Whether the first member has a StatefulSet. The cache may still have one that was just discarded. */
async function hasStatefulSet({ operator, sets: { active }, signal }: ReadContext): Promise<boolean> {
  const set = active && (await operator.client.get(StatefulSet, active.metadata, signal));
  return set !== undefined && set.metadata.deletionTimestamp === undefined;
}

/**
 * Whether a restore runs or waits. One that has waited for a change of the spec starts over after it, with a new
 * placeholder.
 */
function isInForce(restore: Stored<OpenBaoRestore>, inputs: string): boolean {
  const wait = auditWaitIn(restore);
  if (wait === undefined) return !hasEnded(restore);
  return wait === 'spec' && restore.metadata.annotations?.[INIT_INPUTS] === inputs;
}

async function readAfterStart(ctx: InitReadContext): Promise<Data> {
  const setUp = await observeSetUp(ctx);
  if (!setUp.done) return { is: 'unknown', setUp };
  if (setUp.next?.action === 'keep') return { is: 'kept' };
  const id = await readPlaceholderId(ctx.openbao);
  return id === undefined ? { is: 'older' } : { is: 'placeholder', id };
}

/**
 * Reads what the first member has once a restore may have begun. Restored data may refuse the operator's login, but its
 * cluster ID is public.
 */
async function readAfterRestore(
  { openbao }: InitReadContext,
  placeholderId: string,
  restore: ObservedInit['restore'],
): Promise<Data> {
  if (restore?.status?.phase === 'Completed') return { is: 'restored' };
  const { clusterId } = (await openbao.readStates()).find(({ role }) => role === 'active') ?? {};
  if (clusterId === undefined) return { is: 'unknown' };
  const id = clusterId === placeholderId ? await readPlaceholderId(openbao) : undefined;
  return id === undefined ? { is: 'restored' } : { is: 'placeholder', id };
}
