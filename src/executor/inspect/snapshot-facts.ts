import * as z from 'zod';
import { parseJson } from '../../base/json.ts';
import { readBeginning } from '../../sandbox/core-entries.ts';
import type { SnapshotFacts } from '../../snapshot/facts.ts';
import { bytesField } from '../../snapshot/protobuf.ts';
import { sealKeyId } from '../../snapshot/seal.ts';
import { entryAt } from '../../snapshot/state.ts';
import { peek } from '../repository/snapshot-reader.ts';

/** Each version that has run the cluster left an entry with its name here. */
const VERSIONS = 'core/versions/';
/** The type of the seal, not encrypted. */
const SEAL = 'core/seal-config';
/** The root key, encrypted by the seal, which may name its key there. */
const SEALED_ROOT_KEY = 'core/hsm/barrier-unseal-keys';
/** Only OpenBao writes this entry. Data that it took over from Vault 1 lacks it until the keyring changes. */
const OF_OPENBAO = 'core/root-key';
/** Only later versions of Vault write this one. */
const OF_VAULT = 'core/cluster/local/name';
const VALUE_FIELD = 2;
/** Where a tar header has the time of its file, in octal seconds. */
const TAR_TIME = [136, 147] as const;

const sealSchema = z.object({ type: z.string().regex(/^[\w-]{1,40}$/) });

/**
 * Reads from the beginning of a snapshot what a manifest would have: time, size, product, version and type of seal. No key is
 * needed for that. The rest is not read, so the snapshot is not verified.
 * @throws {Failure} `snapshot-unproven` if what was read is damaged
 */
export async function readSnapshotFacts(key: string, source: AsyncIterable<Buffer>): Promise<SnapshotFacts> {
  const { head, chunks } = await peek(source);
  const has = (name: string): boolean =>
    [SEAL, SEALED_ROOT_KEY, OF_OPENBAO, OF_VAULT].includes(name) || name.startsWith(VERSIONS);
  const { found, stateBytes } = await readBeginning(chunks, { has });
  const values = new Map(found.flatMap(decodeEntry));
  const version = [...values.keys()]
    .flatMap((name) => /^core\/versions\/(\d+\.\d+\.\d+)/.exec(name)?.[1] ?? [])
    .sort((one, other) => one.localeCompare(other, 'en', { numeric: true }))
    .at(-1);
  const isVault = !values.has(OF_OPENBAO) && (values.has(OF_VAULT) || /^1\./.test(version ?? ''));
  const time = new Date((parseInt(head.toString('latin1', ...TAR_TIME), 8) || 0) * 1_000);
  return {
    key,
    bytes: stateBytes,
    product: isVault ? 'vault' : undefined,
    openbao: { version },
    seal: sealIn(values),
    started: time,
    finished: time,
  };
}

function sealIn(values: ReadonlyMap<string, Buffer>): SnapshotFacts['seal'] {
  const seal = sealSchema.safeParse(parseJson(values.get(SEAL)?.toString() ?? '')).data;
  const rootKeyId = sealKeyId(values.get(SEALED_ROOT_KEY) ?? Buffer.alloc(0));
  return { type: seal?.type ?? 'unknown', ...(rootKeyId !== undefined && { rootKeyId }) };
}

function decodeEntry(bytes: Buffer): [key: string, value: Buffer][] {
  const entry = entryAt(bytes, 0);
  if (typeof entry !== 'object') return [];
  return [[entry.key.toString('latin1'), bytesField(bytes.subarray(entry.keyEnd), VALUE_FIELD)]];
}
