import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { BackupFacts } from '../../archive/facts.ts';
import { digestOf } from '../../base/digest.ts';
import { Failure } from '../../base/failure.ts';
import { readText } from '../../base/given-text.ts';
import { readRepeatably } from '../../base/named-file.ts';
import { flag, words } from '../../base/words.ts';
import type { Seal } from '../../sandbox/seal-configuration.ts';
import { isManifest, type KeyEntries, keysById, parseSealKeyFile, RETIRED_PREFIX } from '../../seal-keys/key-file.ts';
import { isConfigMap } from './sandbox-seal.ts';

/** What is known about the seal of a backup. Empty before a backup is chosen. */
export type SealNeeds = Partial<BackupFacts['seal']>;

/** The ID of a static key, and the value of its option. */
type KeyOption = readonly [id: string, value: unknown];

const DIGEST = /^[0-9a-f]{8}$/;

/**
 * The static seal with those keys of a key file that a backup needs.
 * @returns undefined if the path is not a key file
 * @throws {Failure} `config` if the file is damaged, or lacks a key
 */
export function sealOfKeyFile(path: string, needs: SealNeeds): Seal | undefined {
  if (!isKeyFile(path)) return undefined;
  const { keys } = parseSealKeyFile(readRepeatably(path), `--seal-file: ${path}`);
  const byId = keysById(keys);
  const options = idsToTry(needs, keys).map((id, index): KeyOption => {
    // An ID that the user has configured reveals nothing about its key.
    const key = DIGEST.test(id) ? byId.get(id) : [keys.key, keys.previous][index];
    if (key !== undefined) return [id, key.length === 32 ? key.toString('hex') : key.toString().trim()];
    const has = [...byId.keys()].join(', ');
    throw new Failure('config', words`${flag('seal-file')}: the backup needs seal key ${id}, but ${path} has ${has}`, {
      hint:
        'Name a key file of this cluster that was saved after the backup. ' +
        'If you have set current_key_id yourself, name the configuration of the servers.',
    });
  });
  return { type: 'static', options: staticOptions(options), plugins: [], pluginSettings: {} };
}

/**
 * Replaces the keys of a static seal if a backup needs a retired one. Those are files next to the current key, as in a
 * member's pod.
 */
export function withRetiredKeys(seal: Seal | undefined, needs: SealNeeds): Seal | undefined {
  const [, file] = /^file:\/\/(.+)$/.exec(String(seal?.options.current_key)) ?? [];
  if (seal?.type !== 'static' || file === undefined) return seal;
  const { current_key_id, current_key, previous_key_id, previous_key, ...others } = seal.options;
  const configured = new Map([
    [previous_key_id, previous_key],
    [current_key_id, current_key],
  ]);
  const retired = (id: string): string | undefined => {
    const path = join(dirname(file), RETIRED_PREFIX + id);
    return DIGEST.test(id) && existsSync(path) ? `file://${path}` : undefined;
  };
  const options = neededIds(needs, String(current_key_id)).map((id): KeyOption => [
    id,
    retired(id) ?? configured.get(id),
  ]);
  const isComplete = options.every(([, value]) => value !== undefined);
  if (!isComplete || !options.some(([id]) => retired(id))) return seal;
  return { ...seal, options: { ...others, ...staticOptions(options) } };
}

/**
 * The key of the checksums, then that of the root key if it differs.
 * @param current stands in for the first: a snapshot without a manifest names it only at its end
 */
function neededIds({ type, keyId, rootKeyId }: SealNeeds, current: string): string[] {
  if (type !== 'static') return [current];
  return [...new Set([keyId ?? current, rootKeyId])].filter((id) => id !== undefined);
}

/**
 * The IDs of the keys to try for a backup. Older manifests do not name the key of the root key, which may be the
 * previous one.
 */
function idsToTry(needs: SealNeeds, { key, previous }: KeyEntries): string[] {
  const { rootKeyId } = needs;
  const needed = neededIds(needs, rootKeyId === undefined || DIGEST.test(rootKeyId) ? digestOf(key) : rootKeyId);
  return rootKeyId === undefined && previous ? [...new Set([...needed, digestOf(previous)])] : needed;
}

function staticOptions([current, previous]: readonly KeyOption[]): Seal['options'] {
  return {
    ...(current && { current_key_id: current[0], current_key: current[1] }),
    ...(previous && { previous_key_id: previous[0], previous_key: previous[1] }),
  };
}

/**
 * Whether a path is a key file. False for a folder or an unreadable file: the reader of configurations handles those.
 */
export function isKeyFile(path: string): boolean {
  try {
    const bytes = readRepeatably(path);
    return isManifest(bytes) && !isConfigMap(readText(bytes, path, 'any'));
  } catch {
    return false;
  }
}
