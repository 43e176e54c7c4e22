import { findLeader } from '../../openbao/leader.ts';
import { login, type Credentials } from '../../openbao/login.ts';
import type { ClusterAccess } from '../../openbao/node.ts';
import { readSnapshot, type SnapshotLimits } from '../../openbao/snapshot.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';

/** The servers whose data is read, and the login for that. */
export interface LiveInput {
  readonly cluster: ClusterAccess;
  /** They need `read` on the path of snapshots. */
  readonly credentials: () => Credentials;
  readonly limits: SnapshotLimits;
}

/**
 * Reads the live data as if it were a backup. Each read logs in and streams a fresh snapshot from the active server, whatever its key is.
 * Nothing is stored, and a read that ends early ends the request.
 */
export function liveSnapshots(input: LiveInput): Pick<SnapshotReader, 'read'> {
  return { read: (_key, signal, options) => Promise.resolve(stream(input, signal, options?.borrowed)) };
}

async function* stream(
  { cluster, credentials, limits }: LiveInput,
  signal: AbortSignal,
  isBorrowed = false,
): AsyncGenerator<Buffer> {
  await using resources = new AsyncDisposableStack();
  const leader = await findLeader(cluster, { signal, mustBeOnly: true });
  resources.defer(() => leader.close());
  const session = await login(leader, credentials(), signal);
  resources.defer(() => session.end());
  const { chunks } = await readSnapshot(leader, session.token, limits, signal);
  for await (const chunk of chunks) yield isBorrowed ? chunk : Buffer.from(chunk);
}
