import { once } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import * as z from 'zod';
import { asFailure, Failure, messageOf } from '../base/failure.ts';
import { parseDuration } from '../base/units.ts';
import { byPlace, flag, joinWords, words } from '../base/words.ts';
import { hasCapability } from './capabilities.ts';
import { responseTo } from './connection.ts';
import { pinConnection } from './leader.ts';
import type { OpenBaoNode } from './node.ts';
import { AWAITS_APPROVAL, isForeign, isRefusedFor, type Refusal, refused, requireCarriedOut } from './refusal.ts';
import { leaveMarker, type RestoreMarker } from './restore-marker.ts';
import { shortText } from './short-text.ts';

/** A verified snapshot to send. */
export interface SnapshotToRestore {
  readonly bytes: number;
  /**
   * Sent only if it comes to its end: when it fails, the server gets no whole snapshot and keeps its data. The memory
   * of a chunk may be reused for the next.
   */
  readonly chunks: AsyncIterable<Buffer>;
}

/** How a snapshot is sent. */
export interface PostOptions {
  /** Restore even if the snapshot was taken under another seal key, which seals the cluster unless it has that key. */
  readonly force: boolean;
  /** The type of seal of the cluster that was backed up, as far as that is known. */
  readonly sealType?: string | undefined;
  readonly signal: AbortSignal;
}

/** A snapshot that the server took, but may not have applied yet: see `waitUntilRestored`. */
export interface PostedSnapshot {
  /** A mark made just before, which is gone when the data is the snapshot's; undefined if none could be made. */
  readonly marker: RestoreMarker | undefined;
}

/** What OpenBao gives a request to arrive, unless its listener sets another timeout. */
export const DEFAULT_READ_TIMEOUT_MS = 30_000;

/** The fix for an upload that takes longer than the listener's read timeout. */
export const RAISE_READ_TIMEOUT =
  'Copy the backup nearer first, or set http_read_timeout = "60m" in the listener of each server, ' +
  'restart the servers and unseal them.';

const configSchema = z.object({
  data: z.object({
    listeners: z.array(
      z.object({
        config: z.object({ http_read_timeout: z.union([z.string(), z.number()]).optional() }).nullish(),
      }),
    ),
  }),
});

/**
 * Milliseconds that the server's listeners give a request to arrive, or undefined when the token may not read that
 * (it needs `read` on `sys/config/state/sanitized`). The server's default is 30 s.
 */
export async function readTimeoutsOf(
  node: OpenBaoNode,
  token: string,
  signal: AbortSignal,
): Promise<{ readonly shortestMs: number; readonly longestMs: number } | undefined> {
  try {
    const response = await node.request('GET', 'sys/config/state/sanitized', { token, signal });
    const { listeners } = configSchema.parse(response).data;
    const timeouts = listeners.map(
      ({ config }) => durationOf(config?.http_read_timeout ?? 0) || DEFAULT_READ_TIMEOUT_MS,
    );
    return timeouts.length === 0 ? undefined : { shortestMs: Math.min(...timeouts), longestMs: Math.max(...timeouts) };
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}

/** Milliseconds of a setting that is written as seconds or like `10m`. */
function durationOf(setting: string | number): number {
  const seconds = Number(setting);
  return Number.isNaN(seconds) ? parseDuration(String(setting), 'http_read_timeout') : seconds * 1_000;
}

const restorePath = (force: boolean): string => `sys/storage/raft/snapshot${force ? '-force' : ''}`;

/**
 * Checks that a token may restore.
 * @returns false if the token may not read its own capabilities
 * @throws {Failure} `server-forbidden` if it may not restore
 */
export async function checkRestorePolicy(
  leader: OpenBaoNode,
  token: string,
  { force, signal }: Pick<PostOptions, 'force' | 'signal'>,
): Promise<boolean> {
  const path = restorePath(force);
  const mayRestore = await hasCapability(leader, token, { path, capability: 'update' }, signal);
  if (mayRestore !== false) return mayRestore === true;
  throw new Failure('server-forbidden', `${leader.address}: the login may not restore`, {
    hint: `Its policy needs: path "${path}" { capabilities = ["update"] }`,
  });
}

/**
 * Sends a snapshot to the active server, once.
 *
 * Keep the token's session: the mark of {@link PostedSnapshot} lives in it, and goes with the old data.
 * @throws {Failure} `restore-refused`, `server-forbidden` or `no-leader` when the server's data is as before;
 *   `server-failed` or `interrupted` when that is not known: see {@link mayBeApplied}
 */
export async function postSnapshot(
  leader: OpenBaoNode,
  token: string,
  snapshot: SnapshotToRestore,
  options: PostOptions,
): Promise<PostedSnapshot> {
  const marker = await leaveMarker(leader, token, options.signal).catch(withoutMarker);
  await postUnmarked(leader, token, snapshot, options);
  return { marker };
}

/** {@link postSnapshot} for a caller that leaves the mark itself. */
export async function postUnmarked(
  leader: OpenBaoNode,
  token: string,
  snapshot: SnapshotToRestore,
  { force, sealType, signal }: PostOptions,
): Promise<void> {
  const path = restorePath(force);
  const connection = await pinConnection(leader, signal);
  try {
    const response = await upload(connection, { path, token, snapshot, signal });
    const { statusCode: status = 0, headers } = response;
    const body = await shortText(response);
    const result = { server: leader.address, method: 'POST', path, status, location: headers.location, body };
    if (status >= 300) throw restoreRefused(result, sealType);
    requireCarriedOut(result);
  } catch (error) {
    if (signal.aborted) throw asFailure(signal.reason, 'interrupted').with({ cause: signal.reason, ...MAY_BE_APPLIED });
    if (error instanceof Failure)
      throw error.reason === AWAITS_APPROVAL ? error.with({ code: 'restore-refused' }) : error;
    throw new Failure(
      'server-failed',
      `${leader.address}: the connection broke while sending the snapshot: ${messageOf(error)}`,
      { cause: error, ...MAY_BE_APPLIED },
    );
  } finally {
    connection.close();
  }
}

const MAY_BE_APPLIED = {
  reason: 'may-be-applied',
  hint: 'Check the data before you try again: the server may have applied the snapshot.',
};

/** Whether {@link postSnapshot} failed without knowing if the server has applied the snapshot. */
export function mayBeApplied(error: unknown): boolean {
  return error instanceof Failure && error.reason === MAY_BE_APPLIED.reason;
}

/**
 * Milliseconds to wait for the server's consent, which keeps a large snapshot from being sent in vain. A proxy may not
 * forward the Expect header, and a server refuses a small one only after it has arrived.
 */
const CONSENT_MS = 1_000;

interface Post {
  readonly path: string;
  readonly token: string;
  readonly snapshot: SnapshotToRestore;
  readonly signal: AbortSignal;
}

async function upload(connection: OpenBaoNode, { path, token, snapshot, signal }: Post): Promise<IncomingMessage> {
  const request = connection.begin({
    method: 'POST',
    path,
    headers: { 'x-vault-token': token, 'content-length': snapshot.bytes, expect: '100-continue' },
    signal,
    sameConnection: true,
  });
  const response = responseTo(request);
  const consent = once(request, 'continue', { signal: AbortSignal.timeout(CONSENT_MS) }).catch(() => undefined);
  const early = await Promise.race([response, consent.then(() => undefined)]);
  if (early) return early;
  const sent = sendBody(request, snapshot.chunks).then(
    () => response,
    (error: unknown) => {
      // The server may have closed the connection because it has responded already.
      if (error instanceof Failure) throw error;
      return response;
    },
  );
  return Promise.race([response, sent]);
}

/**
 * Sends the chunks as the body of a request, and ends it. Unlike `pipeline`, this requests a chunk only when the one
 * before it has left the process.
 */
async function sendBody(request: ClientRequest, chunks: AsyncIterable<Buffer>): Promise<void> {
  try {
    for await (const chunk of chunks) {
      await new Promise<void>((resolve, reject) => {
        const onClose = (): void => reject(new Error('the connection was closed'));
        // Node drops the callback of a write to a socket that is destroyed.
        request.once('close', onClose).write(chunk, (error) => {
          request.off('close', onClose);
          if (error) reject(error);
          else resolve();
        });
      });
    }
    request.end();
  } catch (error) {
    request.destroy(error as Error);
    throw error;
  }
}

/**
 * For `catch` after leaving a mark: returns undefined, since a restore can do without its mark. Errors other than
 * `server-failed`, `no-leader` and `server-sealed` are thrown again.
 */
export function withoutMarker(error: unknown): undefined {
  if (error instanceof Failure && ['server-failed', 'no-leader', 'server-sealed'].includes(error.code))
    return undefined;
  throw error;
}

/** How OpenBao refuses a snapshot of another seal. */
const OTHER_SEAL = /could not verify hash file|different autoseal key/i;
const SET_FORCE = byPlace({ kubernetes: 'set force: true (or --force)', machine: 'add --force' });
const SHAMIR_FIX = joinWords([
  'The backup has a Shamir seal with other unseal keys than the servers, as after a rekey. ',
  words`If you have its unseal keys, ${SET_FORCE}, and follow the steps that are shown then.`,
]);

/** Common refusals, and the fix for each. */
const FIXES: readonly [RegExp, string][] = [
  [
    OTHER_SEAL,
    'The snapshot was taken under another seal key. Configure that key on the servers first. ' +
      'Do not use --force without it: that replaces the data, and a server without the key stays sealed. ' +
      'If the servers were migrated from that seal, add --force, and follow the steps that are shown then.',
  ],
  [/i\/o timeout/i, `The upload took longer than the listener allows: 30 s unless it is set. ${RAISE_READ_TIMEOUT}`],
  [
    /temp snapshot file|no space left/i,
    'The server needs a writable folder for temporary files (/tmp) with room for the whole database.',
  ],
];

function restoreRefused(refusal: Refusal, sealType: string | undefined): Failure {
  const failure = refused(refusal);
  // After an internal error the restore may still have begun.
  if (failure.code !== 'server-failed' || isRefusedFor(failure, 'internal-error')) return failure;
  if (isForeign(refusal)) return refusedByProxy(failure, refusal.status);
  const { serverText } = failure;
  const isOfShamir = sealType === 'shamir' && OTHER_SEAL.test(serverText);
  const hint = isOfShamir ? SHAMIR_FIX : FIXES.find(([pattern]) => pattern.test(serverText))?.[1];
  return failure.with({ code: 'restore-refused', hint });
}

/**
 * The failure for an upload that a proxy has refused. From status 500 on, the snapshot may be applied: a proxy that
 * times out does not know whether the server has received all of it.
 */
function refusedByProxy(failure: Failure, status: number): Failure {
  if (status >= 500) return failure.with(MAY_BE_APPLIED);
  return failure.with({
    code: 'restore-refused',
    hint: joinWords([
      'A proxy refuses the upload: raise its limits, ',
      words`or give the addresses (${flag('address')}) of the servers behind it.`,
    ]),
  });
}
