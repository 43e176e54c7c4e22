import { Failure } from '../../../base/failure.ts';
import { formatBytes, formatDuration } from '../../../base/units.ts';
import { warning, type Words } from '../../../base/words.ts';
import type { OpenBaoNode } from '../../../openbao/node.ts';
import { DEFAULT_READ_TIMEOUT_MS, RAISE_READ_TIMEOUT, readTimeoutsOf } from '../../../openbao/restore.ts';

/** A snapshot that is to be uploaded, and how long it took to read and verify. */
export interface PlannedUpload {
  readonly bytes: number;
  readonly readingMs: number;
}

/**
 * A bound on how many times faster an upload is than the verification. It can be faster, since it computes one checksum
 * fewer.
 */
const MAX_SPEED_UP = 3;
/** The share of the timeout from which there is a warning. */
const WARNING_SHARE = 0.8;

/**
 * Holds an upload against the time that the server gives a request. It warns if the upload may take longer.
 * @throws {Failure} `restore-refused` if no listener gives it nearly enough
 */
export async function requireTimeToUpload(
  { leader, token }: { readonly leader: OpenBaoNode; readonly token: string },
  { bytes, readingMs }: PlannedUpload,
  { log, signal }: { readonly log: (line: Words) => void; readonly signal: AbortSignal },
): Promise<void> {
  const known = await readTimeoutsOf(leader, token, signal);
  const took = `reading ${formatBytes(bytes)} took ${formatDuration(readingMs)}, and OpenBao limits an upload to`;
  if (known !== undefined && readingMs > MAX_SPEED_UP * known.longestMs) {
    throw new Failure('restore-refused', `${leader.address}: ${took} ${formatDuration(known.longestMs)}`, {
      hint: `Nothing was sent. ${RAISE_READ_TIMEOUT}`,
    });
  }
  const limitMs = known?.shortestMs ?? DEFAULT_READ_TIMEOUT_MS;
  if (readingMs < WARNING_SHARE * limitMs) return;
  const limit = `${formatDuration(limitMs)}${known === undefined ? ' unless configured otherwise' : ''}`;
  const cure = 'If it fails with a timeout, raise http_read_timeout of the listener, or copy the backup closer first.';
  log(warning(`${took} ${limit}. ${cure}`));
}
