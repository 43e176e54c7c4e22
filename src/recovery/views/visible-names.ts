/** Which names of a backup a token may see: those that the live server would list for it. */
import type { NameList, Names, TreeEntry } from '../../api/names.ts';
import type { SecretLocation } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { SNAPSHOT_PATH } from '../../openbao/snapshot.ts';
import { apiPath, type KvPath } from '../common/paths.ts';
import { liveLocation, usableMounts } from '../live/mounts.ts';
import type { Capability, Permissions } from '../live/permissions.ts';
import type { LiveServer } from '../live/server.ts';
import { type Browsed, browsedOf, type BrowsedPlace } from './browsed.ts';

/** What a token may see of some lists. */
interface Sight {
  readonly entries: readonly TreeEntry[];
  /** Whether it would see all that these lists could have. */
  readonly isWhole: boolean;
}

/**
 * The result of `browse` for a token. One that may read snapshots sees all.
 * @throws {Failure} `server-forbidden` if it sees nothing, whether or not the backup has something there; or as
 * {@link browsedOf}
 */
export async function visibleNames(
  live: LiveServer,
  permissions: Permissions,
  names: Names,
  place: BrowsedPlace,
): Promise<Browsed> {
  if (await permissions.allow('read', SNAPSHOT_PATH)) return browsedOf(names, place);
  const look = lookWith(live, permissions);
  let level = await look(names.lists);
  if (level.entries.length === 0 && !level.isWhole) throw nothingVisible(place);
  const visible = new Set<TreeEntry>();
  while (level.entries.length > 0) {
    for (const entry of level.entries) visible.add(entry);
    level = await look(level.entries.flatMap(({ below = [] }) => below));
  }
  return browsedOf(names, place, (entry) => visible.has(entry));
}

function lookWith(live: LiveServer, permissions: Permissions): (lists: readonly NameList[]) => Promise<Sight> {
  const engines = new Map<string, KvPath>();
  const livePathOf = async (folder: SecretLocation): Promise<string> => {
    const key = folder.namespace + folder.mount;
    const engine = engines.get(key) ?? (await liveLocation(live, { ...folder, name: '' }));
    engines.set(key, engine);
    return apiPath({ ...engine, name: engine.name + folder.name }, 'metadata');
  };
  const rightTo = async ({ request }: NameList): Promise<[Capability, string]> => {
    if ('table' in request) return ['read', `${request.namespace}sys/${request.table}`];
    return ['list', 'list' in request ? request.list : await livePathOf(request.folder)];
  };
  return async (lists) => {
    const guarded: (readonly [NameList, Capability, string])[] = [];
    for (const list of lists) guarded.push([list, ...(await rightTo(list))]);
    const allow = await permissions.readAll(guarded.map(([, , path]) => path));
    const seen: (readonly TreeEntry[])[] = [];
    for (const [list, ...right] of guarded)
      seen.push(allow(...right) ? list.entries : await ownMounts(live, permissions, list));
    return { entries: seen.flat(), isWhole: guarded.every(([, ...right]) => allow(...right)) };
  };
}

/**
 * The mounts that the live server shows a token which may not read their table. One that is gone needs `list` on its
 * top.
 */
async function ownMounts(
  live: LiveServer,
  permissions: Permissions,
  { request, entries }: NameList,
): Promise<readonly TreeEntry[]> {
  if (!('table' in request) || entries.length === 0) return [];
  const usable = await usableMounts(live, request.namespace);
  const topOf = ({ path, engine = 1 }: TreeEntry): string =>
    apiPath({ namespace: '', mount: path, engine, name: '' }, 'metadata');
  const allow = await permissions.readAll(entries.map(topOf));
  return entries.filter((entry) => usable.has(entry.path) || allow('list', topOf(entry)));
}

function nothingVisible({ path }: BrowsedPlace): Failure {
  return new Failure('server-forbidden', `${path || '/'}: the backup has nothing there that your token may list`, {
    hint:
      'Check the path, or name a folder that the token may list. ' +
      `With read on ${SNAPSHOT_PATH}, a token sees all names.`,
  });
}
