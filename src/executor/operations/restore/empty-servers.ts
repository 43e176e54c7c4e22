import type { VerifiedArchive } from '../../../archive/archive.ts';
import { verifyStream } from '../../../archive/verify-stream.ts';
import { liveSnapshot, type LiveSnapshotInput } from '../live-snapshot.ts';

/** A new server stores some 20 kB. Beyond this size, the rest of a snapshot is not read. */
const MAX_EMPTY_BYTES = 1_000_000;

/** How new servers are set up. */
export interface NewServers {
  /** Whether they get auth methods and policies at their first start, as those of the operator do. */
  readonly startWithLogins: boolean;
}

/** Whether a snapshot of the servers shows that nobody has stored anything. Any doubt is a no. */
export async function areServersEmpty(
  input: LiveSnapshotInput & { readonly signal: AbortSignal },
  servers: NewServers,
): Promise<boolean> {
  const tooLarge = new AbortController();
  const limit = (bytes: number): void => {
    if (bytes > MAX_EMPTY_BYTES) tooLarge.abort();
  };
  const chunks = liveSnapshot({ ...input, log: undefined }, AbortSignal.any([input.signal, tooLarge.signal]));
  try {
    return isEmpty(await verifyStream(chunks, limit), servers);
  } catch {
    input.signal.throwIfAborted();
    return false;
  }
}

function isEmpty({ engines, lasting, ids }: VerifiedArchive, { startWithLogins }: NewServers): boolean {
  if (engines === undefined || ids?.namespaces.length !== 0) return false;
  if (startWithLogins) return engines.every((engine) => engine.kind === 'identity' || engine.lasting === 0);
  return lasting?.entries === 0 && ids.authMethods.length === 0;
}
