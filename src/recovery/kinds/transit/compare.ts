/**
 * Whether a live transit key is the key of a backup. The API shows no key material, and times only to the second, so
 * the server is asked to verify an HMAC that was made with each version in the backup.
 */
import { createHmac } from 'node:crypto';
import * as z from 'zod';
import { formatTime } from '../../../base/units.ts';
import { BAO } from '../../../printed/bao.ts';
import { fieldsIn } from '../../common/fields.ts';
import { ignoreForbidden } from '../../live/permissions.ts';
import type { ItemComparison, ItemTarget } from '../kind.ts';
import { requestLive } from '../requests.ts';
import { compareFields } from '../role-fields.ts';
import type { KeyVersion, StoredTransitKey } from './stored.ts';

const MESSAGE = Buffer.from('Is this the key of the backup?');
/** Versions in one request. Each has four strings, and OpenBao accepts 1,000 in a body by default. */
const BATCH = 200;

const createdSchema = z.union([
  z.number(),
  z.object({ creation_time: z.string() }).transform((key) => Math.floor(Date.parse(key.creation_time) / 1_000)),
]);
const liveSchema = z.looseObject({
  type: z.string(),
  latest_version: z.int(),
  min_available_version: z.int(),
  min_decryption_version: z.int(),
  soft_deleted: z.boolean().default(false),
  /** When each usable version was created, in seconds since 1970. A key of the type `hmac` shows none. */
  keys: z.record(z.string(), createdSchema).catch({}),
});
const verifiedSchema = z.object({
  batch_results: z.array(z.object({ valid: z.boolean().default(false) })),
});

type LiveKey = z.output<typeof liveSchema>;

/** Both keys, and where the live one is. */
interface Pair {
  readonly target: ItemTarget;
  readonly name: string;
  readonly key: StoredTransitKey;
  readonly live: LiveKey;
}

/** `isUnproven`: nothing that could be compared differs. */
type KeyComparison = ItemComparison & { readonly isUnproven?: boolean };

const taken = (...details: string[]): ItemComparison => ({ state: 'taken', details });

/** See `ItemKind.compare`. It returns `same` only if the live key is proven to have all versions of the backup's. */
export async function compareKey(target: ItemTarget, name: string, key: StoredTransitKey): Promise<ItemComparison> {
  const live = await readKey(target, name);
  if (live === undefined) {
    const undo = `It was soft-deleted, and comes back so. To use it: ${BAO.undeleteKey({ ...target, name })}`;
    return { state: 'missing', details: [describeKey(key), ...(key.isSoftDeleted ? [undo] : [])] };
  }
  return compareLive({ target, name, key, live });
}

/**
 * Checks a key that the server has just accepted. Its settings count too. Where no HMAC can be verified, the numbers
 * and times of its versions are enough, so that a token needs no right to use the key.
 */
export async function compareRestored(
  target: ItemTarget,
  name: string,
  key: StoredTransitKey,
): Promise<ItemComparison> {
  const live = await readKey(target, name);
  if (live === undefined) return { state: 'missing' };
  const comparison = await compareLive({ target, name, key, live });
  if (comparison.state === 'taken' && comparison.isUnproven !== true) return comparison;
  return compareFields(fieldsIn(live, key.settings), key.settings);
}

async function readKey(target: ItemTarget, name: string): Promise<LiveKey | undefined> {
  return liveSchema.optional().parse(await requestLive(target, 'GET', `keys/${name}`));
}

async function compareLive(pair: Pair): Promise<KeyComparison> {
  const { key, live } = pair;
  if (key.type !== live.type) return taken(`The live key has the type ${live.type}, and the backup's ${key.type}.`);
  const usable = key.versions.filter(
    ({ number }) => number >= live.min_decryption_version && number <= live.latest_version,
  );
  const other = usable.find(({ number, created }) => (live.keys[number] ?? created) !== created);
  if (other !== undefined) return differsAt(pair, other);
  return live.soft_deleted ? compareSoftDeleted(pair) : compareVersions(pair, usable);
}

/**
 * The comparison for a live key that is soft-deleted, and so verifies nothing. If the backup has it in that state too,
 * no use of it was lost.
 */
function compareSoftDeleted({ target, name, key }: Pair): ItemComparison {
  const details = [
    'The live key is soft-deleted, so it cannot be compared.',
    `To undo that: ${BAO.undeleteKey({ ...target, name })}`,
  ];
  return { state: key.isSoftDeleted ? 'kept' : 'taken', details };
}

/**
 * Compares the versions of the backup's key with those of the live key. A key only gets new versions at its end, so two
 * keys that share a version have had the same earlier ones.
 */
async function compareVersions(pair: Pair, usable: readonly KeyVersion[]): Promise<KeyComparison> {
  const { target, name, key, live } = pair;
  const lacking = key.versions.filter(
    ({ number }) => number < live.min_available_version || number > live.latest_version,
  );
  const lack = lacking.length === 0 ? [] : [`The live key lacks ${describeVersions(lacking)} of the backup.`];
  const disabled = key.versions.filter(
    ({ number }) =>
      number >= Math.max(key.minDecryptionVersion, live.min_available_version) && number < live.min_decryption_version,
  );
  const disabling = describeDisabled(pair, disabled);
  const provable = usable.filter(({ hmacKey }) => hmacKey !== undefined);
  const isUnproven = lack.length === 0;
  if (provable.length === 0)
    return { ...taken('The live key has no usable version that can be compared.', ...lack, ...disabling), isUnproven };
  const results = await verify(target, name, provable).catch(ignoreForbidden);
  if (results === undefined) return { state: 'taken', lacks: [['update', `verify/${name}`]], isUnproven };
  const other = provable.find((_version, index) => results[index] !== true);
  if (other !== undefined) return differsAt(pair, other);
  if (lack.length === 0) return { state: 'same', details: disabling };
  const isBehind = lacking.every(({ number }) => number > live.latest_version);
  return { ...taken(...lack), ...(isBehind && { isBehind }) };
}

/** For each version, whether the live key has it. */
async function verify(target: ItemTarget, name: string, versions: readonly KeyVersion[]): Promise<boolean[]> {
  const results: boolean[] = [];
  for (let start = 0; start < versions.length; start += BATCH) {
    const batch = versions.slice(start, start + BATCH).map(({ number, hmacKey = '' }) => ({
      input: MESSAGE.toString('base64'),
      hmac: `vault:v${number}:${createHmac('sha256', hmacKey).update(MESSAGE).digest('base64')}`,
    }));
    const response = await requestLive(target, 'POST', `verify/${name}`, { batch_input: batch });
    results.push(...verifiedSchema.parse(response).batch_results.map(({ valid }) => valid));
  }
  return results;
}

function differsAt({ live }: Pair, { number, created }: KeyVersion): ItemComparison {
  const liveCreated = live.keys[number] ?? created;
  const times =
    liveCreated === created
      ? ''
      : `: it was created ${describeTime(liveCreated)}, and the backup's ${describeTime(created)}`;
  return taken(`Version ${number} of the live key differs from the backup's${times}.`);
}

function describeDisabled({ target, name }: Pair, disabled: readonly KeyVersion[]): string[] {
  if (disabled[0] === undefined) return [];
  const command = BAO.allowKeyVersion({ ...target, name, version: disabled[0].number });
  return [`The live key does not allow ${describeVersions(disabled)} now. To allow that: ${command}`];
}

function describeKey({ type, versions }: StoredTransitKey): string {
  const latest = describeTime(versions.at(-1)?.created ?? 0);
  return `${type}, ${describeVersions(versions)}, ${versions.length > 1 ? 'last rotated' : 'created'} ${latest}`;
}

/** Such as `version 3`, or `versions 1 to 2 and 5`. */
function describeVersions(versions: readonly KeyVersion[]): string {
  const runs = Map.groupBy(versions, ({ number }, index) => number - index).values();
  const ranges = Array.from(runs, (run) =>
    [...new Set([run[0], run.at(-1)])].map((version) => version?.number).join(' to '),
  );
  return `${versions.length > 1 ? 'versions' : 'version'} ${ranges.join(' and ')}`;
}

function describeTime(seconds: number): string {
  return formatTime(new Date(seconds * 1_000));
}
