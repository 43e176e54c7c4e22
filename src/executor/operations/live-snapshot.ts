import { findLeader } from '../../openbao/leader.ts';
import { type Credentials, login } from '../../openbao/login.ts';
import type { ClusterAccess } from '../../openbao/node.ts';
import { readSnapshot, type SnapshotLimits } from '../../openbao/snapshot.ts';

/** The servers whose data is read, and the login for that. */
export interface LiveSnapshotInput {
  readonly cluster: ClusterAccess;
  /** Gives the credentials, which need `read` on the path of snapshots. */
  readonly credentials: () => Credentials;
  readonly limits: SnapshotLimits;
  readonly log?: ((line: string) => void) | undefined;
}

/**
 * Logs in, and streams a fresh snapshot from the active server. Each chunk is valid only until the next one is
 * requested. Nothing is stored, and a reader that stops early ends the request.
 */
export async function* liveSnapshot(
  { cluster, credentials, limits, log }: LiveSnapshotInput,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  await using resources = new AsyncDisposableStack();
  const leader = await findLeader(cluster, { signal, mustBeOnly: true });
  resources.defer(() => leader.close());
  const session = await login(leader, credentials(), signal);
  resources.defer(() => session.end());
  yield* (await readSnapshot(leader, session.token, { ...limits, log }, signal).catch(session.explain)).chunks;
}
