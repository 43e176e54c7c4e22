import { LOADED } from '../api/cluster/unseal-rotation.ts';
import { digestOf } from '../base/digest.ts';
import { isTrue } from '../kube/conditions.ts';
import {
  dataOfKeys,
  idsIn,
  isSealKey,
  type KeyEntries,
  keysById,
  keysInData,
  lacking,
  RETIRED_PREFIX,
  withRetired,
} from './key-file.ts';
import { manualKeyField } from './rotation.ts';
import { type FoundSealKeys, keysOfBackups, managerOf, type SealKeyState } from './state.ts';

/** Why keys are not loaded. The fields are key IDs. */
export type LoadRefusal =
  /** Keys were to be added, but the Secret has no current one. */
  | { readonly reason: 'NoCurrentKey' }
  /** Keys were to be added, which would keep the key that was generated for an empty cluster. */
  | { readonly reason: 'KeepsGeneratedKey'; readonly current: string }
  /** The data needs keys that neither the Secret nor the source has. */
  | { readonly reason: 'KeyLacking'; readonly lacking: readonly string[] }
  /** An unrelated key was loaded before, and nothing shows which is the right one. */
  | { readonly reason: 'Undecidable'; readonly current: string }
  /** Neither the data nor a backup needs the new keys. */
  | { readonly reason: 'KeyNotNeeded'; readonly current: string; readonly added: readonly string[] };

/** What a load writes. */
export interface LoadPlan {
  readonly keys: KeyEntries;
  /** Set if the members run with a generated key that is replaced, and so have to mount the new keys. */
  readonly replacesGeneratedKey?: true;
}

/**
 * The keys that the Secret has after a load. None of its present keys is dropped.
 * @param onlyAdd whether the current key stays, and the loaded ones need not be known as needed
 */
export function keysAfterLoad(state: SealKeyState, loaded: KeyEntries, onlyAdd: boolean): LoadPlan | LoadRefusal {
  const { key, ...others } = keysInData(state.secret?.data);
  if (key === undefined) {
    if (onlyAdd) return { reason: 'NoCurrentKey' };
    return ifComplete(state, withRetired({ ...others, ...loaded }, others));
  }
  const present = { key, ...others };
  const current = digestOf(key);
  // Restored data is encrypted with the current key, and a generated key may be in no file.
  if (hasGeneratedKey(state, present) && isOfPredecessor(state, present, loaded)) {
    if (onlyAdd) return { reason: 'KeepsGeneratedKey', current };
    return { keys: withRetired(loaded, present), replacesGeneratedKey: true };
  }
  if (onlyAdd || staysCurrent(state, present, loaded)) {
    const added = lacking(idsIn(loaded), present);
    const wanted = [...keysOfBackups(state), ...idsIn(present)];
    const isRelated = [digestOf(loaded.key), ...added].some((id) => wanted.includes(id));
    if (!onlyAdd && !isRelated) return { reason: 'KeyNotNeeded', current, added };
    return { keys: retireNeededKeys(state, withRetired(present, loaded)) };
  }
  if (isUndecidable(state, present, loaded)) return { reason: 'Undecidable', current };
  return ifComplete(
    state,
    withRetired({ ...others, ...loaded, key: newerKey(state, present, loaded) }, present, loaded),
  );
}

function ifComplete(state: SealKeyState, keys: KeyEntries): LoadPlan | LoadRefusal {
  const missing = lacking(state.needed, keys);
  return missing.length > 0 ? { reason: 'KeyLacking', lacking: missing } : { keys: retireNeededKeys(state, keys) };
}

/**
 * Whether the data needs just the only key of the Secret, and that key came neither from a file nor from a rotation.
 */
function hasGeneratedKey(state: SealKeyState, present: KeyEntries): boolean {
  const { secret, spec, needed, hasData } = state;
  // A managed Secret has a source, which would bring its key back.
  if (!hasData || !secret || !spec || hasManualKeys(state) || managerOf(secret.metadata) !== undefined) return false;
  return Object.keys(present).length === 1 && !wasLoaded(state) && needed.join() === digestOf(present.key);
}

/** Whether a cluster that came back empty is given the keys of its predecessor's backups. */
function isOfPredecessor(state: SealKeyState, present: KeyEntries, loaded: KeyEntries): boolean {
  const ids = idsIn(loaded);
  return (
    isTrue(state.cluster?.status?.conditions, 'PredecessorBackups') &&
    !ids.includes(digestOf(present.key)) &&
    keysOfBackups(state).some((id) => ids.includes(id))
  );
}

/** Whether the Secret is right, a new cluster is being initialized with it, or the file is from before its rotation. */
function staysCurrent(state: SealKeyState, present: KeyEntries, loaded: KeyEntries): boolean {
  const { hasData, members, needed } = state;
  if (lacking(needed, present).length > 0 || isSuccessor(state, present, loaded)) return false;
  if (!hasData) return members.length > 0 || isRetiredIn(loaded, present);
  if (needed.length === 0) return members.some(({ serves }) => serves);
  // With the user's own key options, the operator does not fall back on a retired key.
  return !hasManualKeys(state) || needed.includes(digestOf(present.key));
}

/**
 * Whether an unrelated file was loaded before, and nothing shows which is right. The wrong one must not become current:
 * restored data would be encrypted with its key.
 */
function isUndecidable(state: SealKeyState, present: KeyEntries, loaded: KeyEntries): boolean {
  const isUnrelated = !idsIn(loaded).some((id) => keysById(present).has(id));
  return !state.hasData && state.needed.length === 0 && wasLoaded(state) && isUnrelated;
}

/**
 * The newer of the present and the loaded current key. A file knows which keys it has retired. Otherwise the volumes
 * name the newer key last, and if they name neither, the loaded one wins.
 */
function newerKey(state: SealKeyState, present: KeyEntries, loaded: KeyEntries): Buffer {
  const rank = ({ key }: KeyEntries): number => state.needed.indexOf(digestOf(key));
  return !isSuccessor(state, present, loaded) && rank(present) > rank(loaded) ? present.key : loaded.key;
}

/**
 * Whether a file has retired the current key. The operator then moves the data to the file's key, unless users
 * configure keys themselves.
 */
function isSuccessor(state: SealKeyState, present: KeyEntries, loaded: KeyEntries): boolean {
  return isRetiredIn(present, loaded) && !hasManualKeys(state);
}

/** Whether `later` has retired the current key of `earlier`, maybe because that key leaked. */
function isRetiredIn(earlier: KeyEntries, later: KeyEntries): boolean {
  return RETIRED_PREFIX + digestOf(earlier.key) in later && !keysById(earlier).has(digestOf(later.key));
}

function hasManualKeys({ spec }: SealKeyState): boolean {
  return spec !== undefined && manualKeyField(spec) !== undefined;
}

function wasLoaded({ secret }: SealKeyState): boolean {
  return LOADED in { ...secret?.metadata.annotations };
}

/**
 * Adds each needed earlier key under the name of a retired one. The operator finds a needed key only there, or as the
 * current one.
 */
function retireNeededKeys(state: SealKeyState, keys: KeyEntries): KeyEntries {
  if (hasManualKeys(state)) return keys;
  const earlier = [...keysById(keys)].slice(1).filter(([id]) => state.needed.includes(id));
  return { ...keys, ...Object.fromEntries(earlier.map(([id, key]) => [RETIRED_PREFIX + id, key])) };
}

/**
 * A single key in the encoding that the cluster knows. An ID is the digest of an entry, so it differs for raw bytes,
 * hex and base64.
 */
export function inKnownEncoding(state: SealKeyState, found: FoundSealKeys): FoundSealKeys {
  const { key, ...others } = found.keys;
  if (Object.keys(others).length > 0) return found;
  const text = key.toString().trim();
  const raw = key.length === 32 ? key : Buffer.from(text, text.length === 64 ? 'hex' : 'base64');
  const forms = [key, raw, Buffer.from(raw.toString('hex')), Buffer.from(raw.toString('base64'))];
  const [known = key] = [state.needed, idsIn(keysInData(state.secret?.data)), keysOfBackups(state)].flatMap((ids) =>
    forms.filter((form) => ids.includes(digestOf(form))),
  );
  return { ...found, keys: { key: known } };
}

/**
 * The `data` of the Secret after a load. An earlier entry that is no valid key may be a damaged copy of one, so it is
 * kept too.
 */
export function dataAfterLoad(keys: KeyEntries, earlier: Readonly<Record<string, string>>): Record<string, string> {
  const kept = Object.entries(earlier).flatMap(([name, value]) => {
    const bytes = Buffer.from(value, 'base64');
    if (!(name in keys)) return isSealKey(bytes) ? [] : [[name, value] as const];
    return isSealKey(bytes) || value === '' ? [] : [[`invalid-${digestOf(bytes)}`, value] as const];
  });
  return { ...Object.fromEntries(kept), ...dataOfKeys(keys) };
}
