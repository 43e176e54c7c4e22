import type { Values } from '../../archive/opened-backup.ts';
import { isSameJson } from '../../base/json.ts';
import { IS_MISSING } from '../live/checked-write.ts';
import { requestServer } from '../live/requests.ts';
import type { LiveServer } from '../live/server.ts';

/** The settings that KV version 2 has for an engine and for each secret, with their defaults. */
const DEFAULTS = {
  max_versions: 0,
  cas_required: false,
  metadata_cas_required: false,
  delete_version_after: '0s',
  custom_metadata: null,
};

/** The settings in an engine's `config` or a secret's metadata that are not defaults, always in the same order. */
export function changedSettings(stored: Readonly<Record<string, unknown>> = {}): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(DEFAULTS)
      .filter(([name, standard]) => (stored[name] ?? standard) !== standard)
      .map(([name]) => [name, stored[name]]),
  );
}

/**
 * The {@link changedSettings} of a live engine or secret.
 * @param path the API path of its `config` or its metadata
 * @returns undefined if nothing is there
 */
export async function readLiveSettings(live: LiveServer, path: string): Promise<Values | undefined> {
  const stored = await requestServer(live, 'GET', path);
  return stored && changedSettings(stored);
}

/** Whether a result of {@link changedSettings} has any. */
export function hasSettings(changed: Readonly<Record<string, unknown>>): boolean {
  return Object.keys(changed).length > 0;
}

/**
 * Whether a secret has the same values in two places. KV version 2 stores the digits of a number, but its API rounds
 * them to a float.
 */
export function isSameValues(engine: 1 | 2, one: object | undefined, other: object): boolean {
  if (one === undefined) return false;
  const asReturned = (values: object): unknown => (engine === 2 ? JSON.parse(JSON.stringify(values)) : values);
  return isSameJson(asReturned(one), asReturned(other));
}

/**
 * Whether two times of KV version 2 are the same. A backup has their nanoseconds, which the API of OpenBao 2.4 leaves
 * out.
 */
export function isSameTime(one: string | undefined, other: string | undefined): boolean {
  const inSeconds = (time: string | undefined): string | undefined => time?.replace(/\.\d+/, '');
  return one === other || inSeconds(one) === other || one === inSeconds(other);
}

/**
 * For a read back: which of the wanted settings the server does not show.
 * @param stored a result of {@link changedSettings}; undefined if there is nothing at that path
 */
export function lackingSettings(stored: Values | undefined, wanted: Values): string | undefined {
  if (stored === undefined) return IS_MISSING;
  const names = Object.keys(wanted).filter((name) => !isSameJson(stored[name], wanted[name]));
  return names.length === 0 ? undefined : `it has other values for ${names.join(', ')}`;
}
