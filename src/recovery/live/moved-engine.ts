/** Finds an engine of a backup that the live server has at another path. A move keeps its UUID. */
import type { SecretLocation } from '../../api/recovered.ts';
import { keysIn } from '../kv-path.ts';
import { type LiveEngine, liveEngines } from './mounts.ts';
import type { LiveServer } from './server.ts';

/** An engine at its new place. */
export interface MovedEngine extends LiveEngine {
  readonly namespace: string;
}

/**
 * Looks in the engine's own namespace, and then in all others that the token may list.
 * @param engines those of its own namespace
 * @returns undefined if the engine is in its place, or is not found
 */
export async function findMovedEngine(
  live: LiveServer,
  { namespace, mount, mountId }: Pick<SecretLocation, 'namespace' | 'mount' | 'mountId'>,
  engines: readonly LiveEngine[] = [],
): Promise<MovedEngine | undefined> {
  if (mountId === undefined) return undefined;
  const own = engines.find(({ uuid }) => uuid === mountId);
  if (own !== undefined) return own.path === mount ? undefined : { ...own, namespace };
  for await (const other of namespacesFrom(live, live.namespace)) {
    const there = other === namespace ? [] : await liveEngines(live, other).catch(unlessAborted(live));
    const moved = there?.find(({ uuid }) => uuid === mountId);
    if (moved !== undefined) return { ...moved, namespace: other };
  }
  return undefined;
}

/** Yields a namespace and all below it. */
async function* namespacesFrom(live: LiveServer, namespace: string): AsyncGenerator<string> {
  const { node, token, signal } = live;
  yield namespace;
  const listing = await node
    .request('LIST', `${namespace}sys/namespaces`, { token, signal })
    .catch(unlessAborted(live));
  for (const child of keysIn(listing)) yield* namespacesFrom(live, namespace + child);
}

/** For `catch`: a namespace that is sealed, locked or forbidden must not stop the recovery of another. */
function unlessAborted({ signal }: LiveServer): () => undefined {
  return () => {
    signal.throwIfAborted();
  };
}
