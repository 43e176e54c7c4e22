import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import * as z from 'zod';
import { asFailure, Failure } from '../base/failure.ts';
import { responseTo } from '../openbao/connection.ts';
import type { OpenBaoNode } from '../openbao/node.ts';
import { refused } from '../openbao/refusal.ts';
import { shortText } from '../openbao/short-text.ts';
import { DEFAULT_SNAPSHOT_LIMITS, type ReadOptions, readSnapshot } from '../openbao/snapshot.ts';
import { readCoreEntries } from './core-entries.ts';
import { type Server, waitUntilActive } from './server.ts';

const initSchema = z.object({
  root_token: z.string(),
  keys: z.array(z.string()).default([]),
  recovery_keys: z.array(z.string()).default([]),
});

/**
 * Initializes an empty server, and unseals it.
 * @returns its root token, and its only recovery key or, with a Shamir seal, unseal key
 */
export async function initialize(
  node: OpenBaoNode,
  seal: 'auto' | 'shamir',
  signal: AbortSignal,
): Promise<{ readonly token: string; readonly key: string }> {
  const body =
    seal === 'auto' ? { recovery_shares: 1, recovery_threshold: 1 } : { secret_shares: 1, secret_threshold: 1 };
  const secrets = initSchema.parse(await node.request('PUT', 'sys/init', { body, signal }));
  const [key = ''] = seal === 'auto' ? secrets.recovery_keys : secrets.keys;
  if (seal === 'shamir') await node.request('PUT', 'sys/unseal', { body: { key }, signal });
  return { token: secrets.root_token, key };
}

/** The recovery key of a server. The seal has encrypted it, so it fits all data under the same seal. */
const RECOVERY_ENTRIES = ['recovery-config', 'recovery-key'];

/**
 * Initializes an empty server that unseals itself, and waits until it is active.
 * @returns also the id of its cluster, and the entries that carry its recovery key into other data
 */
export async function initializeWithSeal(
  server: Server,
  signal: AbortSignal,
): Promise<{
  readonly token: string;
  readonly key: string;
  readonly clusterId: string;
  readonly recovery: Buffer;
}> {
  const { token, key } = await initialize(server.node, 'auto', signal);
  const clusterId = await waitUntilActive(server, undefined, signal).catch((error: unknown) => {
    signal.throwIfAborted();
    // The server has no backup yet. If it stays sealed, the seal refuses to decrypt, which shows no wrong key.
    throw asFailure(error).with({ reason: undefined });
  });
  const recovery = await readCoreEntries(await takeSandboxSnapshot(server.node, token, signal), RECOVERY_ENTRIES);
  return { token, key, clusterId, recovery };
}

/** Relaxed limits: a slow sandbox blocks no leader change. */
const SNAPSHOT_LIMITS = { ...DEFAULT_SNAPSHOT_LIMITS, healthSilence: 60_000, floorRate: 0 };

/**
 * The size of the chunks that gzip puts out. Each chunk crosses to zlib's thread and back, which is slow with the
 * default of 16 KiB.
 */
const GZIP_CHUNK_BYTES = 2 ** 18;

/** A snapshot of a server in the sandbox. */
export async function takeSandboxSnapshot(
  node: OpenBaoNode,
  token: string,
  signal: AbortSignal,
  { bytes, log }: Pick<ReadOptions, 'log'> & { readonly bytes?: number } = {},
): Promise<AsyncIterable<Buffer>> {
  return (await readSnapshot(node, token, { ...SNAPSHOT_LIMITS, log, likelyBytes: () => bytes ?? 0 }, signal)).chunks;
}

/**
 * Sends a snapshot to a server, which replaces its data after it has responded.
 * @param tar the snapshot, not compressed
 * @throws {Failure} `restore-refused`, or that of `tar`
 */
export async function sendSnapshot(
  node: OpenBaoNode,
  token: string,
  tar: AsyncIterable<Buffer> | Iterable<Buffer>,
  signal: AbortSignal,
): Promise<void> {
  const path = 'sys/storage/raft/snapshot-force';
  const request = node.begin({ method: 'POST', path, headers: { 'x-vault-token': token }, signal });
  const pending = responseTo(request).then(async (response) => ({
    status: response.statusCode ?? 0,
    body: await shortText(response),
  }));
  // A damaged backup aborts the request, and the pipeline throws the real failure.
  pending.catch(() => undefined);
  // OpenBao accepts only gzip. Compression would not pay off on the same machine.
  await pipeline(tar, createGzip({ level: 0, chunkSize: GZIP_CHUNK_BYTES }), request).catch((error: unknown) => {
    // A server that cannot take the rest, as with a full disk, responds early and closes. Its response has the cause.
    if ((error as NodeJS.ErrnoException).code !== 'ERR_STREAM_PREMATURE_CLOSE') throw error;
  });
  const { status, body } = await pending;
  if (status < 300) return;
  throw new Failure('restore-refused', refused({ server: 'the sandbox', method: 'POST', path, status, body }).words);
}
