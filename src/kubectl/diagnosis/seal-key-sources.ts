import { keysById, keysInData, RETIRED_PREFIX, type KeyEntries } from '../../seal-keys/key-file.ts';
import { digestOf } from '../../base/digest.ts';
import { Failure } from '../../base/failure.ts';
import type { ReadMemberKeys } from '../state/member-keys.ts';
import type { SealKeyState } from '../state/seal-key-state.ts';

/** Seal keys by their names in a Secret, which may lack the current one. */
export type SomeKeys = Readonly<Record<string, Buffer>>;

/** Keys, and where they are from. */
export interface FoundKeys {
  readonly keys: KeyEntries;
  /** A path, `Secret NAME` or `member POD`. */
  readonly source: string;
}

/** The IDs for which there is no key. */
export function lacking(ids: readonly string[], ...sets: readonly SomeKeys[]): string[] {
  return ids.filter((id) => !sets.some((keys) => keysById(keys).has(id)));
}

/** `keys`, with each other key as a retired one. */
export function withRetired(keys: KeyEntries, ...others: readonly SomeKeys[]): KeyEntries {
  const known = keysById(keys);
  const more = others.flatMap((other) => [...keysById(other)]).filter(([id]) => !known.has(id));
  return { ...keys, ...Object.fromEntries(more.map(([id, key]) => [RETIRED_PREFIX + id, key])) };
}

/** The keys of the Secret, if it has all that the data needs. */
export function keysOfSecret({ secret, needed, names }: SealKeyState): FoundKeys | undefined {
  const { key, ...others } = keysInData(secret?.data);
  if (key === undefined || lacking(needed, { key, ...others }).length > 0) return undefined;
  return { keys: { key, ...others }, source: `Secret ${names.unsealKey}` };
}

/**
 * The keys of the first member that has what the Secret lacks.
 * @param hint the fix if none has
 * @throws {Failure} `config`
 */
export async function keysOfMember(
  { members, needed, secret, names }: SealKeyState,
  readMember: ReadMemberKeys,
  hint: string,
): Promise<FoundKeys> {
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
    secret === undefined
      ? `you may not read Secret ${names.unsealKey}`
      : `Secret ${names.unsealKey} lacks ${key}`;
  const details = problems.join('; ') || 'none is running';
  throw new Failure('config', `${cause}, and no member can provide it (${details})`, { hint });
}

/** A single key in the encoding that the cluster knows. An ID is the digest of an entry, so it differs for raw bytes, hex and base64. */
export function inKnownEncoding(state: SealKeyState, found: FoundKeys): FoundKeys {
  const { key, ...others } = found.keys;
  if (Object.keys(others).length > 0) return found;
  const text = key.toString().trim();
  const raw = key.length === 32 ? key : Buffer.from(text, text.length === 64 ? 'hex' : 'base64');
  const forms = [key, raw, Buffer.from(raw.toString('hex')), Buffer.from(raw.toString('base64'))];
  const [known = key] = [state.needed, idsIn(keysInData(state.secret?.data)), keysOfBackups(state)].flatMap(
    (ids) => forms.filter((form) => ids.includes(digestOf(form))),
  );
  return { ...found, keys: { key: known } };
}

/** The IDs of keys, the current one first. */
export function idsIn(keys: SomeKeys): string[] {
  return [...keysById(keys).keys()];
}

/** The IDs of the keys that the cluster's backups need, as far as its status has them. */
export function keysOfBackups({ cluster }: Pick<SealKeyState, 'cluster'>): string[] {
  const { lastSuccess, sealKeys = [] } = cluster?.status?.backup ?? {};
  const ids = [lastSuccess?.sealKeyId, lastSuccess?.rootSealKeyId, ...sealKeys.map(({ id }) => id)];
  return [...new Set(ids)].filter((id) => id !== undefined);
}

/** `the key 1215f4fd`, or `the key 1215f4fd and 2 others`. */
export function describeKeys(keys: KeyEntries): string {
  const others = idsIn(keys).length - 1;
  const more = others === 0 ? '' : ` and ${others} other${others === 1 ? '' : 's'}`;
  return `the key ${digestOf(keys.key)}${more}`;
}
