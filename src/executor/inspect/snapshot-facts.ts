import * as z from 'zod';
import { parseJson } from '../../base/json.ts';
import { decodeEntry, readBeginning } from '../../sandbox/core-entries.ts';
import { manifestIn, sideOf, type BackupFacts, type SnapshotFacts } from '../../archive/facts.ts';
import type { BackupSide } from '../../archive/fit.ts';
import { sealKeyId } from '../../archive/seal.ts';
import { KEYRING, STORED_ROOT_KEY } from '../../reader/keys.ts';
import { peek, type SnapshotReader } from '../repository/snapshot-reader.ts';

/** Each version that has run the cluster left an entry with its name here. */
const VERSIONS = 'core/versions/';
/** The type of the seal, not encrypted. */
const SEAL = 'core/seal-config';
/** Only OpenBao writes this entry. Data that it took over from Vault 1 lacks it until the keyring changes. */
const OF_OPENBAO = 'core/root-key';
/** Only later versions of Vault write this one. */
const OF_VAULT = 'core/cluster/local/name';
/** Where a tar header has the time of its file, in octal seconds. */
const TAR_TIME = [136, 147] as const;

const sealSchema = z.object({
  type: z.string().regex(/^[\w-]{1,40}$/),
  secret_shares: z.int().optional().catch(undefined),
  secret_threshold: z.int().optional().catch(undefined),
});

/** The keys in a snapshot, as they are encrypted there. */
export interface StoredKeys {
  /** Under the seal. Data of Vault 1.1 can lack it. */
  readonly rootKey: Buffer | undefined;
  /** Under the root key. */
  readonly keyring: Buffer | undefined;
}

/**
 * Reads from the beginning of a snapshot what a manifest would have: time, size, product, version and type of seal. No key is
 * needed for that. The rest is not read, so the snapshot is not verified.
 * @throws {Failure} `snapshot-unproven` if what was read is damaged
 */
export async function readSnapshotFacts(key: string, source: AsyncIterable<Buffer>): Promise<SnapshotFacts> {
  return (await readFactsAndKeys(key, source)).facts;
}

/** As {@link readSnapshotFacts}, with the keys that the same read passes. */
export async function readFactsAndKeys(
  key: string,
  source: AsyncIterable<Buffer>,
): Promise<{ readonly facts: SnapshotFacts; readonly stored: StoredKeys }> {
  const { head, chunks } = await peek(source);
  const has = (name: string): boolean =>
    [SEAL, STORED_ROOT_KEY, KEYRING, OF_OPENBAO, OF_VAULT].includes(name) || name.startsWith(VERSIONS);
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
  return { facts, stored: { rootKey: values.get(STORED_ROOT_KEY), keyring: values.get(KEYRING) } };
}

/**
 * What decides whether a backup fits some servers. The snapshot is asked for what its manifest lacks: the shares of a Shamir seal, and
 * the product if an early release has written it.
 * @throws {Failure} as {@link readSnapshotFacts}
 */
export async function readBackupSide(
  facts: BackupFacts,
  reader: SnapshotReader,
  signal: AbortSignal,
): Promise<BackupSide> {
  const side = sideOf(facts);
  if (manifestIn(facts) === undefined || (facts.product !== undefined && facts.seal.type !== 'shamir'))
    return side;
  const { product, sealType, shares } = sideOf(
    await readSnapshotFacts(facts.key, await reader.read(facts.key, signal)),
  );
  // Data that OpenBao has taken over may still look like Vault's, so only the absence of such signs counts.
  return {
    ...side,
    product: side.product ?? (product === 'openbao' ? product : undefined),
    sealType: sealType ?? side.sealType,
    shares,
  };
}

/** Undefined without any sign, as in a snapshot of Vault before 1.9. */
function productOf(
  values: ReadonlyMap<string, Buffer>,
  version: string | undefined,
): SnapshotFacts['product'] {
  if (values.has(OF_OPENBAO)) return 'openbao';
  if (values.has(OF_VAULT)) return 'vault';
  if (version === undefined) return undefined;
  return version.startsWith('1.') ? 'vault' : 'openbao';
}

function sealIn(values: ReadonlyMap<string, Buffer>): Pick<SnapshotFacts, 'seal' | 'shares'> {
  const seal = sealSchema.safeParse(parseJson(values.get(SEAL)?.toString() ?? '')).data;
  const rootKeyId = sealKeyId(values.get(STORED_ROOT_KEY) ?? Buffer.alloc(0));
  const { type = 'unknown', secret_shares: count, secret_threshold: threshold } = seal ?? {};
  return {
    seal: { type, ...(rootKeyId !== undefined && { rootKeyId }) },
    ...(type === 'shamir' && count && threshold ? { shares: `${threshold}/${count}` } : {}),
  };
}
