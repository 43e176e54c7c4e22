import type { RecoveredItems } from '../../api/recovered-items.ts';
import { Failure } from '../../base/failure.ts';
import { writePrivateFile } from '../../base/new-file.ts';
import { warning } from '../../base/words.ts';
import { type CommandFor, doubtAboutItems } from '../common/doubts.ts';
import type { RecoverTerminal } from '../common/run.ts';
import { pathInMount } from '../kinds/kinds.ts';
import { cautionsOfItem } from './cautions.ts';
import { countItems, describeFound, warningsAboutItems } from './describe.ts';
import { itemKindOf, pathsToRead } from './kind-of.ts';
import { forbiddenItemsFailure, type ItemsOutcome, reportOfSearch, unreadableItemsFailure } from './outcome.ts';
import { knownItems, type Lack } from './plan.ts';
import type { ItemAccess } from './visible.ts';

/**
 * Writes items to a new file: one as the body of its request, a folder as an object with the paths in the mount as
 * keys.
 * @throws {Failure} `config` for private keys, and if the file cannot be written
 */
export function saveItems(
  given: RecoveredItems,
  file: string,
  { maySee, mayRead, commandFor }: ItemAccess & { readonly commandFor: CommandFor },
  log: RecoverTerminal['log'],
): ItemsOutcome {
  requireNoPrivateKeys(given);
  const { items: all, unreadable } = knownItems(given);
  const found = { ...given, unreadable };
  log(`\n${describeFound(found, { items: all, unreadable }, maySee)}`);
  const checked = all.map((item) => {
    const denied = pathsToRead(item.kind, pathInMount(item)).filter((path) => !mayRead(path));
    return { ...item, lacks: denied.map((path): Lack => ['read', found.namespace + found.mount + path]) };
  });
  const items = checked.filter(({ lacks }) => lacks.length === 0);
  const forbidden = checked.filter(({ lacks }) => lacks.length > 0);
  const report = reportOfSearch(found, maySee);
  const doubt = doubtAboutItems(found, commandFor);
  if (doubt !== undefined) return { report: { ...report, written: 0, left: items.length }, failure: doubt };
  if (items.length > 0) {
    const byPath = Object.fromEntries(items.map((item) => [pathInMount(item), item.content]));
    writePrivateFile(file, found.path.endsWith('/') ? byPath : items[0]?.content);
    log(`\n${file}: has ${countItems(items)}`);
  }
  const cautions = items.flatMap((item) => cautionsOfItem(item, undefined, {})).map(({ text }) => text);
  for (const line of [...cautions, ...warningsAboutItems(found, maySee)]) log(warning(line));
  return {
    report: { ...report, written: items.length, left: 0 },
    failure: forbiddenItemsFailure(found, forbidden, maySee) ?? unreadableItemsFailure(found, maySee),
  };
}

/** Refuses items that have private keys. A kind that this program does not know may have some, so it is refused too. */
function requireNoPrivateKeys(found: RecoveredItems): void {
  const isHarmless = [...found.items, ...found.unreadable].every((item) => {
    const kind = itemKindOf(found, item);
    return kind !== undefined && kind.hasPrivateKeys !== true;
  });
  if (isHarmless) return;
  throw new Failure('config', `--file: ${found.path} has private keys, which go only into a live server`, {
    hint: 'Remove --file. To get them beside what OpenBao has now, add --to.',
  });
}
