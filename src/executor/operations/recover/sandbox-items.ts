/** Reads the items that only a server can return. */
import { nameOf } from '../../../archive/backup-names.ts';
import { asFailure } from '../../../base/failure.ts';
import { warning, words } from '../../../base/words.ts';
import { findDependents } from '../../inspect/dependents.ts';
import { itemSourceOf } from '../../inspect/items.ts';
import { type ItemContents, type ItemsInBackup, nameOfItem, readContents } from '../../inspect/read-items.ts';
import type { BackupSearch, Hit } from './search.ts';

/**
 * The contents of all items. If no sandbox can read some, the others come back anyway: a CA matters more
 * than its roles.
 * @throws {Failure} that of the sandbox, if there are no others
 */
export async function withSandboxItems(
  { input, scope }: BackupSearch<object>,
  { backup: { manifest }, found: { within, contents, forSandbox } }: Hit<ItemsInBackup>,
): Promise<ItemContents> {
  if (forSandbox[0] === undefined) return contents;
  const nouns = forSandbox[0].kind.noun[1];
  input.log(`opening ${nameOf(manifest.key)} in a sandbox: only a server can read its ${nouns}`);
  const more = await input
    .withBackup(manifest, { ...scope, needsApi: true }, async (backup): Promise<ItemContents> => {
      const source = await itemSourceOf(backup, within.mount);
      const read = await readContents(source, forSandbox);
      return { ...read, dependents: contents.dependents ?? (await findDependents(source, within.mount, read.items)) };
    })
    .catch((error: unknown): ItemContents => {
      const cause = asFailure(error);
      const message = words`only a sandbox can read ${nouns}: ${cause.words}`;
      if (cause.code === 'interrupted') throw cause;
      if (contents.items.length === 0) throw cause.with({ message, cause });
      input.log(warning(message));
      const reason = 'no sandbox could read it, and recovering one of them alone shows why';
      return { items: [], unreadable: forSandbox.map((item) => ({ ...nameOfItem(item), reason })) };
    });
  return {
    items: [...contents.items, ...more.items],
    unreadable: [...contents.unreadable, ...more.unreadable],
    dependents: more.dependents ?? contents.dependents,
  };
}
