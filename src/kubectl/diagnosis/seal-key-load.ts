import { keysById, keysInData, RETIRED_PREFIX, type KeyEntries } from '../../seal-keys/key-file.ts';
import { digestOf } from '../../base/digest.ts';
import { Failure } from '../../base/failure.ts';
import { manualKeyField } from '../../seal-keys/rotation.ts';
import { LOADED } from '../../seal-keys/keys.ts';
import type { SealKeyState } from '../state/seal-key-state.ts';
import { emptyLocation, IF_DATA_EXPECTED } from './advice-on-init.ts';
import { idsIn, keysOfBackups, lacking, withRetired, type FoundKeys } from './seal-key-sources.ts';

/**
 * The keys that the Secret has after a load. None of its present keys is dropped.
 * @param onlyAdd whether the current key stays, and the new ones need not be known as needed
 * @throws {Failure} `config` if the data could not be opened with them, or nothing needs them
 */
export function keysAfterLoad(state: SealKeyState, found: FoundKeys, onlyAdd: boolean): KeyEntries {
  const { key, ...others } = keysInData(state.secret?.data);
  const present = key && { key, ...others };
  const missing = lacking(state.needed, present ?? others);
  if (present !== undefined && (onlyAdd || staysCurrent(state, present, found, missing))) {
    if (!onlyAdd) requireWanted(state, found, present);
    return withUsable(state, withRetired(present, found.keys));
  }
  if (onlyAdd) {
    throw new Failure('config', `--add: Secret ${state.names.unsealKey} has no current key`, {
      hint: 'Load the key of the cluster first, without --add.',
    });
  }
  requireComplete(state, found, missing);
  if (present === undefined) return withUsable(state, withRetired({ ...others, ...found.keys }, others));
  requireDecidable(state, found, present);
  const current = newerOf(state, present, found);
  return withUsable(state, withRetired({ ...others, ...found.keys, key: current }, present, found.keys));
}

/**
 * The keys for a cluster that came back empty with a generated key, and is given those of its predecessor. The saved key becomes the
 * current one: restored data is encrypted with that, and the generated key may be in no file.
 * @returns undefined in any other case
 * @throws {Failure} `config` for `onlyAdd`, which would keep the generated key
 */
export function keysAfterEmptyReturn(
  state: SealKeyState,
  { keys, source }: FoundKeys,
  onlyAdd: boolean,
): KeyEntries | undefined {
  const generated = generatedKey(state);
  if (generated === undefined || keysById(keys).has(digestOf(generated))) return undefined;
  const isUndecided = state.cluster?.status?.conditions?.some(
    ({ type, status }) => type === 'PredecessorBackups' && status === 'True',
  );
  if (isUndecided !== true || !keysOfBackups(state).some((id) => keysById(keys).has(id))) return undefined;
  if (!onlyAdd) return withRetired(keys, { key: generated });
  const message = `--add: ${state.names.cluster} has started empty with the new key ${digestOf(generated)}, so ${source} would not open later backups`;
  throw new Failure('config', message, { hint: 'Nothing was changed. Repeat without --add.' });
}

/** The only key of the Secret, if the data needs no other, and it came neither from a file nor from a rotation. */
function generatedKey({ secret, spec, needed, hasData }: SealKeyState): Buffer | undefined {
  if (!hasData || !secret || !spec || manualKeyField(spec) !== undefined) return undefined;
  const { key, ...others } = keysInData(secret.data);
  const isOwn = Object.keys(others).length === 0 && !(LOADED in { ...secret.metadata.annotations });
  return isOwn && key !== undefined && needed.join() === digestOf(key) ? key : undefined;
}

/** A file knows which keys it has retired. Otherwise the volumes name the newer key last, and if they name neither, the loaded one wins. */
function newerOf(state: SealKeyState, present: KeyEntries, found: FoundKeys): Buffer {
  const rank = ({ key }: KeyEntries): number => state.needed.indexOf(digestOf(key));
  return !isSuccessor(state, present, found) && rank(present) > rank(found.keys)
    ? present.key
    : found.keys.key;
}

/** Whether the Secret is right, a new cluster is being initialized with it, or the file is from before its rotation. */
function staysCurrent(
  state: SealKeyState,
  present: KeyEntries,
  found: FoundKeys,
  missing: readonly string[],
): boolean {
  const { hasData, members, needed, spec } = state;
  if (missing.length > 0 || isSuccessor(state, present, found)) return false;
  if (!hasData) return members.length > 0 || isOlder(found.keys, present);
  if (needed.length === 0) return members.some(({ serves }) => serves);
  // With the user's own key options, the operator does not fall back on a retired key.
  return spec === undefined || manualKeyField(spec) === undefined || needed.includes(digestOf(present.key));
}

/** Whether `other` has retired the current key of `one`, maybe because it leaked. */
function isOlder(one: KeyEntries, other: KeyEntries): boolean {
  return RETIRED_PREFIX + digestOf(one.key) in other && !keysById(one).has(digestOf(other.key));
}

/** Whether a file has retired the current key. The operator then moves the data to the file's key, unless users configure keys themselves. */
function isSuccessor({ spec }: SealKeyState, present: KeyEntries, { keys }: FoundKeys): boolean {
  return isOlder(present, keys) && (spec === undefined || manualKeyField(spec) === undefined);
}

/** The keys lack one that is needed. */
export class KeyLacking extends Failure {}

function requireComplete(state: SealKeyState, { keys, source }: FoundKeys, missing: readonly string[]): void {
  const still = lacking(missing, keys);
  if (still.length === 0) return;
  const { hasData, members, cluster } = state;
  const subject = hasData ? 'the data' : `the backup ${cluster?.status?.initFrom?.backup ?? ''}`;
  const message = `${source} has the key ${idsIn(keys).join(' and ')}, but ${subject} needs ${still.join(' and ')}`;
  const fromMember = members.some(({ serves }) => serves)
    ? ' Restart no member, and run this without a file to take the key from one.'
    : '';
  throw new KeyLacking('config', message, {
    hint: `Nothing was changed. Find the file with that key: its first lines name the IDs.${fromMember}`,
  });
}

/** Of two unrelated files, the wrong one must not become current: restored data would be encrypted with its key. */
function requireDecidable(state: SealKeyState, { keys, source }: FoundKeys, present: KeyEntries): void {
  const { hasData, needed, secret, names } = state;
  const isLoaded = LOADED in { ...secret?.metadata.annotations };
  if (hasData || needed.length > 0 || !isLoaded || idsIn(keys).some((id) => keysById(present).has(id)))
    return;
  throw new Failure(
    'config',
    `${source} has the key ${digestOf(keys.key)}, but the key ${digestOf(present.key)} was loaded before, and nothing shows yet which one ${names.cluster} needs`,
    {
      hint: `Nothing was changed. With spec.initFrom, repeat once status asks for this key. Or, if the earlier file was wrong and you still have it, delete Secret ${names.unsealKey} first.`,
    },
  );
}

/** Refuses new keys that neither the data nor a backup needs. */
function requireWanted(state: SealKeyState, { keys, source }: FoundKeys, present: KeyEntries): void {
  const added = lacking(idsIn(keys), present);
  const wanted = [...keysOfBackups(state), ...idsIn(present)];
  const isRelated = added.some((id) => wanted.includes(id)) || wanted.includes(digestOf(keys.key));
  if (added.length === 0 || isRelated) return;
  const { cluster, unsealKey } = state.names;
  const location = emptyLocation(state.cluster);
  const ifEmpty =
    location === undefined
      ? 'If the cluster has come back empty, repeat once status names the earlier backups.'
      : `The cluster started EMPTY: there was no backup in ${location}. ${IF_DATA_EXPECTED}`;
  throw new Failure(
    'config',
    `${source} has the key ${added.join(' and ')}, which ${cluster} does not need: it uses ${digestOf(present.key)} of Secret ${unsealKey}`,
    {
      hint: `Nothing was changed. ${ifEmpty} To restore a backup from elsewhere that needs this key, repeat with --add. To change the key, run seal-key rotate.`,
    },
  );
}

/** The operator finds a needed key only as the current one, or under the name of a retired one. */
function withUsable({ needed, spec }: SealKeyState, keys: KeyEntries): KeyEntries {
  if (spec !== undefined && manualKeyField(spec) !== undefined) return keys;
  const earlier = [...keysById(keys)].slice(1).filter(([id]) => needed.includes(id));
  return { ...keys, ...Object.fromEntries(earlier.map(([id, key]) => [RETIRED_PREFIX + id, key])) };
}
