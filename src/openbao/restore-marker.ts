import { randomUUID } from 'node:crypto';
import { Failure } from '../base/failure.ts';
import type { OpenBaoNode } from './node.ts';

/**
 * A mark in the data that a restore replaces. OpenBao accepts a snapshot before it applies it, and one that
 * crashes in between comes back healthy, with the old data. Only the mark shows that.
 */
export interface RestoreMarker {
  readonly token: string;
  readonly mark: string;
}

/** Every token has its own cubbyhole, which most may write. Several marks may be left with one token. */
const pathOf = (mark: string): string => `cubbyhole/openbao-operator-restore/${mark}`;

/**
 * Leaves a mark; undefined when the token may not.
 * @throws {Failure} any other error, which may be transient
 */
export async function leaveMarker(
  leader: OpenBaoNode,
  token: string,
  signal: AbortSignal,
): Promise<RestoreMarker | undefined> {
  const mark = randomUUID();
  try {
    await leader.request('POST', pathOf(mark), { token, body: { mark }, signal });
    return { token, mark };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof Failure && error.code === 'server-forbidden') return undefined;
    throw error;
  }
}

/**
 * Whether the mark is still there: `gone` means that the data is another, `there` that it is that of before. `silent`
 * when there is no clear response yet.
 */
export type MarkerState = 'gone' | 'there' | 'silent';

/** Reads the mark from the active server. */
export async function readMarker(
  marker: RestoreMarker,
  leader: OpenBaoNode,
  signal: AbortSignal,
): Promise<MarkerState> {
  try {
    const response = await leader.request('GET', pathOf(marker.mark), { token: marker.token, signal });
    return (response as { data?: { mark?: string } } | undefined)?.data?.mark === marker.mark ? 'there' : 'gone';
  } catch (error) {
    signal.throwIfAborted();
    // The token is not known any more.
    return error instanceof Failure && error.code === 'server-forbidden' ? 'gone' : 'silent';
  }
}

/** Whether this is the key under which a snapshot has the mark. */
export function isMarkerEntry({ mark }: RestoreMarker, key: string): boolean {
  return key.endsWith(mark);
}

/** Removes a mark from data that was not replaced. */
export async function eraseMarker(
  { token, mark }: RestoreMarker,
  leader: OpenBaoNode,
  signal: AbortSignal,
): Promise<void> {
  await leader.request('DELETE', pathOf(mark), { token, signal });
}
