/** Finds an engine of a backup that the live server has at another path. A move keeps its UUID. */
import type { SecretLocation } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { type LiveEngine, liveEngines } from './mounts.ts';
import { listAll, unlessAborted } from './requests.ts';
import type { LiveServer } from './server.ts';

/** An engine at its new place. */
export interface MovedEngine extends LiveEngine {
  readonly namespace: string;
}

/** Where a backup has an engine. */
type EngineInBackup = Pick<SecretLocation, 'namespace' | 'mount' | 'mountId'>;

/**
 * Nothing may be written beside an engine that has moved.
 * @param engines those of its own namespace
 * @param hintFor says how to write to its new place
 * @throws {Failure} `config` if the live server has the engine at another path
 */
export async function requireUnmoved(
  live: LiveServer,
  engine: EngineInBackup,
  engines: readonly LiveEngine[] | undefined,
  hintFor: (moved: MovedEngine) => string,
): Promise<void> {
  const moved = await findMovedEngine(live, engine, engines);
  if (moved === undefined) return;
  const [from, to] = [engine.namespace + engine.mount, moved.namespace + moved.path];
  const what = engine.mount.startsWith('auth/') ? 'auth method' : 'secrets engine';
  throw new Failure('config', `${from}: the ${what} was moved to ${to} since the backup`, { hint: hintFor(moved) });
}

/** Looks in the engine's own namespace, and then in all others that are open and that the token may list. */
async function findMovedEngine(
  live: LiveServer,
  { namespace, mount, mountId }: EngineInBackup,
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
  yield namespace;
  const children = await listAll(live, `${namespace}sys/namespaces`).catch(unlessAborted(live));
  for (const child of children ?? []) yield* namespacesFrom(live, namespace + child);
}
