import { readFileSync } from 'node:fs';
import { type OpenBaoCluster, specOf } from '../../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../../api/cluster/spec.ts';
import { digestOf } from '../../../base/digest.ts';
import { Failure } from '../../../base/failure.ts';
import { isFileContent } from '../../../base/named-file.ts';
import { type Words } from '../../../base/words.ts';
import { PersistentVolumeClaim, Pod } from '../../../kube/kinds.ts';
import type { KubeObject, Stored } from '../../../kube/object.ts';
import { observeMembers } from '../../../model/members.ts';
import { isPartOf, memberNames, memberSets, namesOf, volumeOf } from '../../../model/names.ts';
import { PATHS } from '../../../model/server-pod.ts';
import {
  idsIn,
  isSealKey,
  type KeyEntries,
  keysInData,
  lacking,
  parseSealKeyFile,
  type SealKeyFile,
} from '../../../seal-keys/key-file.ts';
import {
  configuredIds,
  foreignKeyField,
  type FoundSealKeys,
  keysInStatus,
  previousEntry,
  type SealKeyState,
} from '../../../seal-keys/state.ts';
import { markedKeys } from '../../../seal-keys/volume-keys.ts';
import type { Access, ReadOnlyClient } from '../../connection/access.ts';
import { kubectlExec } from '../../connection/exec.ts';
import { kubectlError } from '../../connection/kubectl.ts';
import { MEMBER_PODS } from '../../state/cluster-state.ts';
import { listIfAllowed, readSecretIfAllowed } from '../../state/if-allowed.ts';

/** The cluster whose seal keys are saved or loaded. It need not exist yet. */
export interface KeyOwner {
  readonly name: string;
  readonly cluster: Stored<OpenBaoCluster> | undefined;
}

/**
 * Reads the {@link SealKeyState}. It asks a member only if the operator has not recorded the keys.
 * @throws {Failure} `config` if the cluster does not take its key from the Secret
 */
export async function readSealKeyState(
  access: Pick<Access<ReadOnlyClient>, 'client' | 'namespace'>,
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

/**
 * The digests of the keys that the data needs. An ID that the user has configured reveals nothing about its key, so a
 * member that serves has to show the key.
 */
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

function requireKeyInSecret(name: string, spec: ClusterSpec): ClusterSpec {
  const { external, unseal } = spec;
  const refuse = (problem: string, hint: string): Failure => new Failure('config', `${name}: ${problem}`, { hint });
  if (external !== undefined)
    throw refuse('the operator has no seal key of external servers', 'Keep a copy of their seal yourself.');
  if (unseal.type !== 'static')
    throw refuse(`its key is in the seal ${unseal.type}, not in a Secret`, 'Protect it from deletion there.');
  const field = foreignKeyField(spec);
  if (field !== undefined)
    throw refuse(`its key comes from ${field}, not from its Secret`, 'Keep a copy of that key yourself.');
  return spec;
}

/** The keys that a member has, or why they cannot be read. */
export type MemberKeys = { readonly pod: string } & (
  { readonly keys: KeyEntries; readonly problem?: undefined } | { readonly keys?: undefined; readonly problem: string }
);

/** Reads the keys of the member in a pod. */
export type ReadMemberKeys = (pod: string) => Promise<MemberKeys>;

/** Prints each file as `#name`, followed by its base64. */
const PRINT_KEYS = `cd ${PATHS.unseal} && for name in *; do echo "#$name"; base64 "./$name" || exit; done`;

/** Reads through `kubectl exec`. A pod keeps the files of a Secret that was deleted. */
export function memberKeyReader(access: Pick<Access, 'flags'>, signal: AbortSignal): ReadMemberKeys {
  return async (pod) => {
    const { code, output, errors } = await kubectlExec(access)(pod, ['sh', '-c', PRINT_KEYS], signal);
    if (code !== 0) return { pod, problem: kubectlError(errors) };
    const files = [...output.matchAll(/^#(.+)\n([^#]*)/gm)].map(([, name = '', text = '']) => [name, text] as const);
    const { key, ...others } = keysInData(Object.fromEntries(files));
    return key === undefined ? { pod, problem: 'it has no seal key' } : { pod, keys: { key, ...others } };
  };
}

/**
 * The keys of the first member that has what the Secret lacks.
 * @param hint the fix if none has
 * @throws {Failure} `config`
 */
export async function keysOfMember(
  { members, needed, secret, names }: SealKeyState,
  readMember: ReadMemberKeys,
  hint: Words,
): Promise<FoundSealKeys> {
  const wanted = lacking(needed, keysInData(secret?.data));
  const problems: string[] = [];
  // A member that does not serve may have any key, which only a known ID refutes.
  for (const { pod } of members.filter(({ serves }) => serves || needed.length > 0)) {
    const { keys, problem } = await readMember(pod);
    if (keys !== undefined && lacking(wanted, keys).length === 0) return { keys, source: `member ${pod}` };
    problems.push(`${pod}: ${problem ?? `it has ${idsIn(keys).join(' and ')}`}`);
  }
  const key = wanted.length === 0 ? 'the seal key' : `the seal key ${wanted.join(' and ')}`;
  const cause =
    secret === undefined ? `you may not read Secret ${names.unsealKey}` : `Secret ${names.unsealKey} lacks ${key}`;
  const details = problems.join('; ') || 'none is running';
  throw new Failure('config', `${cause}, and no member can provide it (${details})`, { hint });
}

/**
 * Reads the key file at a path.
 * @throws {Failure} `config` if it is unreadable, damaged, or something else
 */
export function readSealKeyFile(path: string): SealKeyFile {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const { code = 'error' } = error as NodeJS.ErrnoException;
    // Neither the message nor a cause may repeat a key that was given in place of a path.
    const isKey = isFileContent(path) || (path.length > 32 && isSealKey(Buffer.from(path)));
    throw new Failure('config', `cannot read ${isKey ? 'the file' : path} (${code})`, {
      hint: `Name the file that kubectl openbao seal-key save wrote${isKey ? ': its path, not its content' : ''}.`,
    });
  }
  return parseSealKeyFile(bytes, path);
}
