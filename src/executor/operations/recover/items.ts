/** Completes the items that a search has found: with what only a sandbox can read, and with what older backups have besides. */
import type { OlderBackup } from '../../../api/recovered.ts';
import type { RecoveredItems } from '../../../api/recovered-items.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import type { OpenedBackup } from '../../../archive/opened-backup.ts';
import { asFailure } from '../../../base/failure.ts';
import { warning, words } from '../../../base/words.ts';
import { pathOf } from '../../inspect/items.ts';
import { findMount } from '../../inspect/locate.ts';
import {
  itemsBelow,
  nameOfItem,
  readContents,
  type ItemContents,
  type ItemsInBackup,
} from '../../inspect/read-items.ts';
import { chooseToCheck } from './manifests.ts';
import { unlessInterrupted, type BackupSearch, type Hit } from './search.ts';

type Search = BackupSearch<object>;

/**
 * The contents of all items. If no sandbox starts, the others come back all the same: a CA matters more than its roles.
 * @throws {Failure} that of the sandbox, if there are no others
 */
export async function withSandboxItems(
  { input, scope }: Search,
  { backup: { manifest }, found: { within, contents, forSandbox } }: Hit<ItemsInBackup>,
): Promise<ItemContents> {
  if (forSandbox[0] === undefined) return contents;
  const nouns = forSandbox[0].kind.noun[1];
  input.log(`opening ${nameOf(manifest.key)} in a sandbox: only a server can read its ${nouns}`);
  const more = await input
    .withBackup(manifest, { ...scope, needsApi: true }, (backup) => readContents(backup, within, forSandbox))
    .catch((error: unknown): ItemContents => {
      const cause = asFailure(error);
      const message = words`only a sandbox can read ${nouns}: ${cause.words}`;
      if (cause.code === 'interrupted') throw cause;
      if (contents.items.length === 0) throw cause.with({ message, cause });
      input.log(warning(message));
      const reason = 'no sandbox has started, and recovering one of them alone shows why';
      return { items: [], unreadable: forSandbox.map((item) => ({ ...nameOfItem(item), reason })) };
    });
  return {
    items: [...contents.items, ...more.items],
    unreadable: [...contents.unreadable, ...more.unreadable],
  };
}

/** Reads the backups that follow a folder's, and names the items that it lacks. The first backup that has one counts. */
export async function findMoreItems(
  search: Search,
  { backup: chosen, found: { place } }: Hit<ItemsInBackup>,
  { items, unreadable }: ItemContents,
): Promise<Pick<RecoveredItems, 'older' | 'unread'>> {
  if (!place.path.endsWith('/')) return { older: [], unread: [] };
  const seen = new Set([...items, ...unreadable].map(({ path }) => path));
  const list = async (backup: OpenedBackup): Promise<string[] | undefined> => {
    const within = await findMount(backup, place.path.slice(0, -1));
    if ('closed' in within) return undefined;
    if (!('mount' in within) || within.mount.type !== place.type) return [];
    return (await itemsBelow(backup, within)).filter(({ kind }) => kind.expires !== true).map(pathOf);
  };
  const rest = search.after(chosen);
  const unread = new Set(rest);
  const older: OlderBackup[] = [];
  for (const backup of chooseToCheck(search.backups, rest, place.mountId)) {
    const hit = await search.readWith(list, backup, 'looking for more in').catch(unlessInterrupted);
    if (hit?.found === undefined) continue;
    unread.delete(backup);
    const names = hit.found.filter((path) => !seen.has(path));
    for (const path of names) seen.add(path);
    const { key, started } = backup.manifest;
    if (names.length > 0)
      older.push({ backup: key, made: started.toISOString(), names, rolledBackTo: backup.rollback?.key });
  }
  return { older, unread: Array.from(unread, ({ manifest }) => manifest.key) };
}
