import * as z from 'zod';
import { AUDIT_TABLES } from '../../archive/audit-tables.ts';
import { type BackupFacts, sideOf, type SnapshotFacts } from '../../archive/facts.ts';
import type { BackupSide } from '../../archive/fit.ts';
import { sealKeyId } from '../../archive/seal.ts';
import { parseJson } from '../../base/json.ts';
import { KEYRING, STORED_ROOT_KEY, UNSEAL_KEY } from '../../reader/keys.ts';
import { decodeEntry, readBeginning } from '../../sandbox/core-entries.ts';
import { peek, type SnapshotReader } from '../repository/snapshot-reader.ts';

/** The folder in which each version that has run the cluster left an entry with its name. */
const VERSIONS = 'core/versions/';
/** The type of the seal, not encrypted. */
const SEAL = 'core/seal-config';
/** An entry that only OpenBao writes. Data that it took over from Vault 1 lacks it until the keyring changes. */
const OF_OPENBAO = 'core/root-key';
/** An entry that only later versions of Vault write. */
const OF_VAULT = 'core/cluster/local/name';
/** Where a tar header has the time of its file, in octal seconds. */
const TAR_TIME = [136, 147] as const;

/** The root key under the newest encryption key, as OpenBao and as Vault store it. */
export const ROOT_KEY_COPIES = [OF_OPENBAO, 'core/master'] as const;
/** The combined recovery keys, under the seal. */
export const RECOVERY_KEY = 'core/recovery-key';
/** The number and threshold of the recovery keys, not encrypted. */
export const RECOVERY_CONFIG = 'core/recovery-config';
/** The ID and name of the cluster, under an encryption key. */
export const CLUSTER_INFO = 'core/cluster/local/info';

const WANTED: ReadonlySet<string> = new Set([
  SEAL,
  STORED_ROOT_KEY,
  KEYRING,
  OF_VAULT,
  ...ROOT_KEY_COPIES,
  UNSEAL_KEY,
  RECOVERY_KEY,
  RECOVERY_CONFIG,
  CLUSTER_INFO,
  ...AUDIT_TABLES,
]);

const sealSchema = z.object({
  type: z.string().regex(/^[\w-]{1,40}$/),
  secret_shares: z.int().optional().catch(undefined),
  secret_threshold: z.int().optional().catch(undefined),
});

/** The entries of a snapshot that have its keys and its audit devices, by their names, as they are stored there. */
export type CoreEntries = ReadonlyMap<string, Buffer>;

/**
 * Reads from the beginning of a snapshot what a manifest would have: time, size, product, version and type of seal. No
 * key is needed for that. The rest is not read, so the snapshot is not verified.
 * @throws {Failure} `snapshot-unproven` if what was read is damaged
 */
export async function readSnapshotFacts(key: string, source: AsyncIterable<Buffer>): Promise<SnapshotFacts> {
  return (await readFactsAndKeys(key, source)).facts;
}

/** As {@link readSnapshotFacts}, with the keys that the same read passes. */
export async function readFactsAndKeys(
  key: string,
  source: AsyncIterable<Buffer>,
): Promise<{ readonly facts: SnapshotFacts; readonly stored: CoreEntries }> {
  const { head, chunks } = await peek(source);
  const has = (name: string): boolean => WANTED.has(name) || name.startsWith(VERSIONS);
  const { found, stateBytes } = await readBeginning(chunks, { has });
  const values = new Map(found.flatMap(decodeEntry));
  const version = [...values.keys()]
    .flatMap((name) => /^core\/versions\/(\d+\.\d+\.\d+)/.exec(name)?.[1] ?? [])
    .sort((one, other) => one.localeCompare(other, 'en', { numeric: true }))
    .at(-1);
  const time = new Date((parseInt(head.toString('latin1', ...TAR_TIME), 8) || 0) * 1_000);
  const facts = {
    key,
    bytes: stateBytes,
    product: productOf(values, version),
    openbao: { version },
    ...sealIn(values),
    started: time,
    // The header has whole seconds, and what was deleted within that second is in the snapshot as deleted.
    finished: new Date(time.getTime() + 1_000),
  };
  return { facts, stored: values };
}

/**
 * What decides whether a backup fits some servers. The snapshot is asked for what its manifest lacks: the shares of a
 * Shamir seal, and the product if an early release has written it.
 * @throws {Failure} as {@link readSnapshotFacts}
 */
export async function readBackupSide(
  facts: BackupFacts,
  reader: SnapshotReader,
  signal: AbortSignal,
): Promise<BackupSide> {
  if (facts.product !== undefined && facts.seal.type !== 'shamir') return sideOf(facts);
  return (await readSideAndKeys(facts, reader, signal)).side;
}

/** As {@link readBackupSide}, with the keys of the snapshot. It always reads its beginning. */
export async function readSideAndKeys(
  facts: BackupFacts,
  reader: SnapshotReader,
  signal: AbortSignal,
): Promise<{ readonly side: BackupSide; readonly stored: CoreEntries }> {
  const { facts: own, stored } = await readFactsAndKeys(facts.key, await reader.read(facts.key, signal));
  const known = sideOf(facts);
  const { product, sealType, shares } = sideOf(own);
  const hasLegacySeal = sealType === 'shamir' && stored.has(KEYRING) && !stored.has(STORED_ROOT_KEY);
  const side = {
    ...known,
    // Data that OpenBao has taken over may still look like Vault's, so only the absence of such signs counts.
    product: known.product ?? (product === 'openbao' ? product : undefined),
    sealType: sealType ?? known.sealType,
    shares,
    ...(hasLegacySeal && { hasLegacySeal }),
  };
  return { side, stored };
}

/** Infers the product from the entries of a snapshot. Undefined without any sign, as for Vault before 1.9. */
function productOf(values: CoreEntries, version: string | undefined): SnapshotFacts['product'] {
  if (values.has(OF_OPENBAO)) return 'openbao';
  if (values.has(OF_VAULT)) return 'vault';
  if (version === undefined) return undefined;
  return version.startsWith('1.') ? 'vault' : 'openbao';
}

function sealIn(entries: CoreEntries): Pick<SnapshotFacts, 'seal' | 'shares'> {
  const { type, shares } = sealConfigIn(entries, SEAL);
  const rootKeyId = sealKeyId(entries.get(STORED_ROOT_KEY) ?? Buffer.alloc(0));
  return {
    seal: { type, ...(rootKeyId !== undefined && { rootKeyId }) },
    ...(type === 'shamir' && shares !== undefined && { shares }),
  };
}

/** The type of a seal, and its threshold and number of keys as in `3/5`, from the entry with that name. */
export function sealConfigIn(
  entries: CoreEntries,
  name: string,
): { readonly type: string; readonly shares: string | undefined } {
  const config = sealSchema.safeParse(parseJson(entries.get(name)?.toString() ?? '')).data;
  const { type = 'unknown', secret_shares: count, secret_threshold: threshold } = config ?? {};
  return { type, shares: count && threshold ? `${threshold}/${count}` : undefined };
}

/** Those of {@link ROOT_KEY_COPIES} that a snapshot has. */
export function rootKeyCopiesIn(entries: CoreEntries): [key: string, value: Buffer][] {
  return [...entries].filter(([name]) => ROOT_KEY_COPIES.some((copy) => copy === name));
}
