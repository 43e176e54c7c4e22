/** Finds an engine of a backup that the live server has at another path. A move keeps its UUID. */
import type { Miss, SecretLocation } from '../../api/recovered.ts';
import type { Found } from '../../api/recovered-folder.ts';
import { Failure } from '../../base/failure.ts';
import { trimSlashes } from '../../base/paths.ts';
import { note, type Words } from '../../base/words.ts';
import type { RecoverFlags } from '../common/flags.ts';
import { printableName } from '../common/names.ts';
import { isSameMount, type LiveEngine, liveEngines, resolvePath } from './mounts.ts';
import { listAll, unlessAborted } from './requests.ts';
import type { LiveServer } from './server.ts';

/** An engine at its new place. */
export interface MovedEngine extends LiveEngine {
  readonly namespace: string;
}

/** Where a backup has an engine. */
type EngineInBackup = Pick<SecretLocation, 'namespace' | 'mount' | 'mountId'>;

/**
 * Refuses an engine that has moved: nothing may be written beside it.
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
  const from = engine.namespace + engine.mount;
  const to = moved.namespace + moved.path;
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

/**
 * For a path that no backup has: where the backups have it, if its mount was moved after all of them.
 * @param path from the root namespace, as is the result
 */
export async function findEarlierPath(
  live: LiveServer,
  path: string,
  { mounts }: Miss,
  log: (line: Words) => void,
): Promise<string | undefined> {
  if (mounts === undefined) return undefined;
  const { namespace, mount: now, rest } = await resolvePath(live, path);
  const before = mounts.find(({ mountId }) => mountId !== undefined && mountId === now?.uuid);
  if (now === undefined || before === undefined || isSameMount(before, { namespace, mount: now.path }))
    return undefined;
  const from = before.namespace + before.mount;
  log(note(`${namespace}${now.path} was at ${printableName(from)} in the backup, and is followed there`));
  return trimSlashes(from + rest);
}

/** A search for the path that a user has typed. */
interface TypedSearch<Flags> {
  /** From the root namespace. */
  readonly path: string;
  readonly typed: string;
  readonly flags: Flags;
  readonly search: (path: string) => Promise<Found>;
  /** See {@link findEarlierPath}. */
  readonly findEarlier: (miss: Miss) => Promise<string | undefined>;
}

/**
 * Searches for a path, and after a miss for its earlier one. What is found there is written to the path that was typed.
 * @returns also the flags for the rest of the run, and the path for its further searches
 */
export async function searchAcrossMove<Flags extends RecoverFlags>({
  path,
  typed,
  flags,
  search,
  findEarlier,
}: TypedSearch<Flags>): Promise<{ found: Found; flags: Flags; searched: string }> {
  const first = await search(path);
  const earlier = 'miss' in first ? await findEarlier(first.miss) : undefined;
  if (earlier === undefined) return { found: first, flags, searched: path };
  const moved = await search(earlier);
  if ('miss' in moved) return { found: first, flags, searched: earlier };
  const toTyped = flags.file === undefined ? { ...flags, to: flags.to ?? typed } : flags;
  return { found: moved, flags: toTyped, searched: earlier };
}
