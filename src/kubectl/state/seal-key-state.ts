import { specOf, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { digestOf } from '../../base/digest.ts';
import { Failure } from '../../base/failure.ts';
import { PersistentVolumeClaim, Pod, type Secret } from '../../kube/kinds.ts';
import type { KubeObject, Stored } from '../../kube/object.ts';
import { observeMembers, type Member } from '../../model/members.ts';
import {
  isPartOf,
  memberNames,
  memberSets,
  namesOf,
  volumeOf,
  type ClusterNames,
} from '../../model/names.ts';
import { PATHS, UNSEAL_KEY_FILE } from '../../model/server-pod.ts';
import { markedKeys } from '../../seal-keys/volume-keys.ts';
import type { Access, Reader } from '../connection/access.ts';
import { MEMBER_PODS } from './cluster-state.ts';
import { listIfAllowed, readSecretIfAllowed } from './if-allowed.ts';
import type { ReadMemberKeys } from './member-keys.ts';

/** The cluster whose seal keys are saved or loaded. It need not exist yet. */
export interface KeyOwner {
  readonly name: string;
  readonly cluster: Stored<OpenBaoCluster> | undefined;
}

/** What decides which seal keys a cluster needs, and where they are. */
export interface SealKeyState {
  readonly names: ClusterNames;
  readonly cluster: Stored<OpenBaoCluster> | undefined;
  readonly spec: ClusterSpec | undefined;
  /** Null if it does not exist, undefined if the user may not read it. */
  readonly secret: Stored<Secret> | null | undefined;
  /** The ready ones first. */
  readonly members: readonly Member[];
  /** Whether the cluster was initialized, or its volumes were. */
  readonly hasData: boolean;
  /** IDs of the keys that the data needs, or the backup of `spec.initFrom`; empty if that is unknown. */
  readonly needed: readonly string[];
}

/**
 * Reads the {@link SealKeyState}. It asks a member only if the operator has not recorded the keys.
 * @throws {Failure} `config` if the cluster does not take its key from the Secret
 */
export async function readSealKeyState(
  access: Pick<Access<Reader>, 'client' | 'namespace'>,
  { name, cluster }: KeyOwner,
  readMember: ReadMemberKeys,
): Promise<SealKeyState> {
  const { client, namespace } = access;
  const metadata = { name, namespace } as OpenBaoCluster['metadata'];
  const names = namesOf({ metadata });
  const spec = cluster && requireKeyInSecret(name, specOf(cluster));
  const [secret, pods, claims] = await Promise.all([
    readSecretIfAllowed(client, { namespace, name: names.unsealKey }),
    listIfAllowed(access, Pod, [], MEMBER_PODS),
    listIfAllowed(access, PersistentVolumeClaim, [], MEMBER_PODS),
  ]);
  const moment = { updateRevision: undefined, now: new Date() };
  const members = memberSets(name)
    .flatMap((set) => observeMembers(namesOf({ metadata }, set), pods, moment))
    .toSorted((one, other) => Number(other.serves) - Number(one.serves));
  const volumes = claims.filter((claim) => isVolumeOf(name, claim));
  const marked = markedKeys(volumes);
  const hasData = cluster?.status?.initialized === true || marked.length > 0;
  const recorded = marked.length > 0 || (hasData && volumes.length > 0) ? marked : keysInStatus(cluster);
  const state = { names, cluster, spec, secret, members, hasData };
  return { ...state, needed: await neededKeys(state, recorded, readMember) };
}

function isVolumeOf(cluster: string, { metadata }: Stored<KubeObject>): boolean {
  const names = memberSets(cluster).flatMap((set) => memberNames(set).map(volumeOf));
  return isPartOf(cluster, { metadata }) && names.includes(metadata.name);
}

/** Without volumes, the data is in a backup. */
function keysInStatus(cluster: KeyOwner['cluster']): readonly string[] {
  const { initialized, initFrom, backup } = cluster?.status ?? {};
  if (initialized !== true) return initFrom?.sealKeyIds ?? [];
  const { sealKeyId, rootSealKeyId } = backup?.lastSuccess ?? {};
  return [...new Set([rootSealKeyId, sealKeyId])].filter((id) => id !== undefined);
}

/** An ID that the user has configured reveals nothing about its key, so a member that serves has to show that. */
async function neededKeys(
  { spec, members }: Omit<SealKeyState, 'needed'>,
  recorded: readonly string[],
  readMember: ReadMemberKeys,
): Promise<string[]> {
  const own = configuredIds(spec);
  const digests = recorded.filter((id) => !own.includes(id));
  const serving = members.find(({ serves }) => serves);
  if (serving === undefined || (digests.length > 0 && digests.length === recorded.length)) return digests;
  const { keys } = await readMember(serving.pod);
  const previous = recorded.length > 1 ? keys?.[previousEntry(spec) ?? ''] : undefined;
  const inUse = [previous, keys?.key].flatMap((key) => (key ? [digestOf(key)] : []));
  return [...new Set([...digests, ...inUse])];
}

/** The key IDs in `spec.unseal.config`. */
export function configuredIds(spec: ClusterSpec | undefined): string[] {
  const { current_key_id: current, previous_key_id: previous } = spec?.unseal.config ?? {};
  return [current, previous].filter((id) => typeof id === 'string');
}

const FOLDER = `file://${PATHS.unseal}/`;

/** The entry of the Secret that `spec.unseal.config.previous_key` names. */
export function previousEntry(spec: ClusterSpec | undefined): string | undefined {
  const option = spec?.unseal.config?.previous_key;
  return typeof option === 'string' && option.startsWith(FOLDER) ? option.slice(FOLDER.length) : undefined;
}

function requireKeyInSecret(name: string, spec: ClusterSpec): ClusterSpec {
  const { external, unseal, env = [] } = spec;
  const refuse = (problem: string, hint: string): Failure =>
    new Failure('config', `${name}: ${problem}`, { hint });
  if (external !== undefined)
    throw refuse('the operator has no seal key of external servers', 'Keep a copy of their seal yourself.');
  if (unseal.type !== 'static')
    throw refuse(`its key is in the seal ${unseal.type}, not in a Secret`, 'Protect it from deletion there.');
  const option = unseal.config?.current_key;
  const isInEnv = env.some((variable) => variable.name.endsWith('_STATIC_SEAL_CURRENT_KEY'));
  if (isInEnv || (option !== undefined && option !== FOLDER + UNSEAL_KEY_FILE)) {
    const field = isInEnv ? 'spec.env' : 'spec.unseal.config.current_key';
    throw refuse(`its key comes from ${field}, not from its Secret`, 'Keep a copy of that key yourself.');
  }
  return spec;
}
