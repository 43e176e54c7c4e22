import type { FolderSecret, OlderBackup, RecoveredFolder } from '../../api/recovered-folder.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { Failure } from '../../base/failure.ts';
import { keysIn } from '../kv-list.ts';
import { apiPath, inFolder } from '../kv-path.ts';
import { isSameJson } from '../kv-settings.ts';
import { planEngine, type EngineAction } from './engine.ts';
import { foldersAbove, type FolderAccess } from './folder-access.ts';
import { readValues, type CurrentSecret } from './kv.ts';
import { ignoreForbidden, type Permissions } from './permissions.ts';
import type { LiveServer } from './server.ts';

/**
 * How a secret of the backup compares with the live one.
 * - `missing`: the live server has no version of it.
 * - `deleted`: the version in the backup was deleted or destroyed.
 * - `changed`: it has other values.
 * - `changedThenDeleted`: another version was deleted or destroyed. A write could push later values out of `max_versions`.
 * - `forbidden`: the token may not read it, or may not make the write that it needs.
 */
export type SecretState = 'missing' | 'deleted' | 'same' | 'changed' | 'changedThenDeleted' | 'forbidden';

/** One secret in a {@link FolderPlan}. */
export interface PlannedSecret {
  readonly secret: FolderSecret;
  readonly state: SecretState;
  /** What the live server has; a write depends on it. */
  readonly current: CurrentSecret;
  readonly willWrite: boolean;
}

/** The missing secrets that the chosen backup cannot bring back. */
export interface Gaps {
  /** Older backups, each with the secrets that only it can bring back. */
  readonly older: readonly OlderBackup[];
  /** The chosen backup or a newer one has their latest values, but only as deleted. */
  readonly onlyDeleted: readonly string[];
  /** Only an older backup has their latest values, as deleted. */
  readonly olderDeleted: readonly string[];
}

/** What a recovery of a folder would do. */
export interface FolderPlan extends Gaps {
  readonly engine: EngineAction;
  readonly secrets: readonly PlannedSecret[];
}

/** A folder of a backup, and the server that it goes to. */
export interface FolderSession {
  readonly live: LiveServer;
  readonly permissions: Permissions;
  readonly access: FolderAccess;
  readonly folder: RecoveredFolder;
}

/** Requests that are sent to the live server at the same time. Raft commits concurrent writes together. */
export const LIVE_CONCURRENCY = 16;
/** This fits a folder of a million UUIDs. */
const MAX_LIST_BYTES = 64 * 2 ** 20;

/**
 * Compares a folder with the live server. Changes nothing.
 * @throws {Failure} as {@link planEngine}
 */
export async function planFolder(session: FolderSession, overwrite: boolean): Promise<FolderPlan> {
  const { live, permissions, access, folder } = session;
  const engine = await planEngine(live, permissions, folder);
  const names = [
    ...folder.secrets.map(({ name }) => name),
    ...folder.older.flatMap((each) => each.names),
    ...(folder.deletedLater ?? []),
    ...(folder.shortLived ?? []),
  ];
  const readable = new Set(names.filter((name) => access.may('read', name)));
  const present =
    engine === 'enable' ? new Map<string, CurrentSecret>() : await readPresent(session, readable);
  const absent: CurrentSecret = { data: undefined, ...(folder.engine === 2 && { version: 0 }) };
  const secrets = folder.secrets.map((secret): PlannedSecret => {
    const current = present.get(secret.name) ?? absent;
    const state = readable.has(secret.name) ? stateOf(secret, current) : 'forbidden';
    const isWanted = ['missing', 'deleted', ...(overwrite ? ['changed', 'changedThenDeleted'] : [])].includes(
      state,
    );
    const willWrite = isWanted && access.may(state === 'missing' ? 'create' : 'update', secret.name);
    return { secret, current, willWrite, state: isWanted && !willWrite ? 'forbidden' : state };
  });
  // A secret that the token may not read is not known to be back.
  const isLost = (name: string): boolean => present.get(name)?.data === undefined;
  return { engine, secrets, ...gapsOf(folder, isLost) };
}

/** The secrets among these that the live server lacks, or that the token may not read. */
export async function findLost(session: FolderSession, names: readonly string[]): Promise<string[]> {
  const present = await readPresent(
    session,
    new Set(names.filter((name) => session.access.may('read', name))),
  );
  return names.filter((name) => present.get(name)?.data === undefined);
}

/** What the search has found beyond the secrets of the chosen backup, as far as it is lost. */
export function gapsOf(folder: RecoveredFolder, isLost: (name: string) => boolean): Gaps {
  const { deleted, deletedLater = [], shortLived = [] } = folder;
  const listed = new Set([...deleted, ...deletedLater]);
  const lost = [...new Set([...deletedLater, ...shortLived])].filter(isLost);
  return {
    older: olderWith(folder, isLost),
    onlyDeleted: lost.filter((name) => listed.has(name)),
    olderDeleted: lost.filter((name) => !listed.has(name)),
  };
}

/** The older backups with some names. Each name counts for the newest backup that has it. */
function olderWith({ older }: RecoveredFolder, isWanted: (name: string) => boolean): OlderBackup[] {
  const seen = new Set<string>();
  return older
    .toSorted((one, other) => other.made.localeCompare(one.made))
    .map((each) => ({
      ...each,
      names: each.names.filter((name) => isWanted(name) && !seen.has(name) && seen.add(name)),
    }))
    .filter(({ names }) => names.length > 0);
}

function stateOf({ data, version, time }: FolderSecret, current: CurrentSecret): SecretState {
  if (current.data !== undefined) return isSameJson(current.data, data) ? 'same' : 'changed';
  if (current.isUnreadable === true) return 'changed';
  if (!current.version) return 'missing';
  const isOfBackup = current.version === version && current.time === time;
  return isOfBackup ? 'deleted' : 'changedThenDeleted';
}

/** Reads the live secrets with these names. A listing saves one request for each that is missing. */
async function readPresent(
  session: FolderSession,
  names: ReadonlySet<string>,
): Promise<Map<string, CurrentSecret>> {
  const { live, folder } = session;
  const listed = await listFolders(session, names);
  const present = new Map<string, CurrentSecret>();
  const read = async (name: string): Promise<void> => {
    const above = foldersAbove(name).at(-1) ?? '';
    if (listed.get(above)?.has(name.slice(above.length)) === false) return;
    present.set(
      name,
      await readValues(live, inFolder(folder, name)).catch((error: unknown) =>
        unreadable(session, name, error),
      ),
    );
  };
  await forEachConcurrently(names, read, LIVE_CONCURRENCY);
  return present;
}

/** KV version 1 refuses to return a secret whose only key is `error`. Any other failure ends the plan. */
function unreadable({ folder, access }: FolderSession, name: string, error: unknown): CurrentSecret {
  if (folder.engine === 1 && error instanceof Failure && error.message.includes(': 400 '))
    return { data: undefined, isUnreadable: true };
  throw withoutHiddenName(access, name, error);
}

/** The failures of requests name their paths. */
export function withoutHiddenName(access: FolderAccess, name: string, error: unknown): unknown {
  if (access.maySee(name) || !(error instanceof Failure) || error.code === 'interrupted') return error;
  return new Failure(error.code, 'the request for a secret failed whose name your token may not list');
}

/** The names in each folder that has several of these secrets, where the token may list it. */
async function listFolders(
  { live: { node, token, signal }, access, folder }: FolderSession,
  names: ReadonlySet<string>,
): Promise<Map<string, ReadonlySet<string>>> {
  const groups = Map.groupBy([...names].filter(access.maySee), (name) => foldersAbove(name).at(-1) ?? '');
  const listed = new Map<string, ReadonlySet<string>>();
  const list = async ([above, { length }]: [string, string[]]): Promise<void> => {
    if (length === 1) return;
    const path = apiPath(inFolder(folder, above), 'metadata');
    const keys = await node
      .request('LIST', path, { token, signal, maxBytes: MAX_LIST_BYTES })
      .then(keysIn, ignoreForbidden);
    if (keys !== undefined) listed.set(above, new Set(keys));
  };
  await forEachConcurrently(groups, list, LIVE_CONCURRENCY);
  return listed;
}
