/** The difference between the contents of two backups. */
import {
  type Compared,
  type DifferencePart,
  OTHER_ENGINES,
  SERVER_OBJECTS,
  SSH_AND_TOTP_KEYS,
} from '../../api/difference.ts';
import { ITEM_KINDS } from '../../recovery/kinds/kinds.ts';
import type { Contents, ListedPart } from './contents.ts';
import { findNamedLosses } from './find-losses.ts';
import { IDENTITY_CATEGORIES } from './identities.ts';

/**
 * What was added, removed and changed from one backup to a later one. What cannot be read in one of them is left out of
 * both.
 */
export function compareContents(older: Contents, newer: Contents): Omit<Compared, 'from' | 'to'> {
  const skipped = [...new Map([...older.skipped, ...newer.skipped])].map(([namespace, reason]) => ({
    namespace,
    reason,
  }));
  const isCompared = (name: string): boolean =>
    !skipped.some(({ namespace }) => name !== namespace && name.startsWith(namespace));
  const unreadable = [...older.unreadable.union(newer.unreadable)].toSorted();
  const isReadable = (name: string): boolean =>
    isCompared(name) && !unreadable.some((path) => name === path || (path.endsWith('/') && name.startsWith(path)));
  const namesOf = (part: ListedPart, isIncluded = isCompared) => differenceOf(older[part], newer[part], isIncluded);
  const histories = [...older.histories.keys()].filter(isReadable).toSorted();
  const hasOtherSettings = (name: string): boolean =>
    newer.histories.has(name) && newer.histories.get(name)?.settings !== older.histories.get(name)?.settings;
  const engines = [...new Set([...older.engineIds.keys(), ...newer.engineIds.keys()])].filter(isCompared);
  const from = older.clusterId;
  const to = newer.clusterId;
  const difference = {
    ...(from !== to && { clusters: { from, to } }),
    parts: {
      namespaces: namesOf('namespaces'),
      'secrets engines': namesOf('secrets engines'),
      'auth methods': namesOf('auth methods'),
      policies: namesOf('policies'),
      secrets: namesOf('secrets', isReadable),
      'password policies': namesOf('password policies'),
      'metadata of secrets': { added: [], removed: [], changed: histories.filter(hasOtherSettings) },
      'versions of secrets': {
        added: [],
        removed: histories.flatMap((name) => lostVersions(name, older, newer)),
        changed: [],
      },
    },
    items: compareItems(older, newer, isReadable),
    engineIds: Object.fromEntries(
      engines.toSorted().map((path) => [path, { from: older.engineIds.get(path), to: newer.engineIds.get(path) }]),
    ),
    skipped,
    unreadable,
  };
  return { ...difference, losses: findNamedLosses(older, newer, difference) };
}

/**
 * Compares the items of two backups, by category. Among other engines, only changes count: an engine that only one
 * backup has is listed as a secrets engine already.
 */
function compareItems(older: Contents, newer: Contents, isCompared: (name: string) => boolean): Compared['items'] {
  const none = new Map<string, string>();
  const differences = [
    ...ITEM_KINDS.map(({ noun }) => noun[1]),
    ...IDENTITY_CATEGORIES,
    SERVER_OBJECTS,
    SSH_AND_TOTP_KEYS,
    OTHER_ENGINES,
  ].map((category) => {
    const all = differenceOf(older.items.get(category) ?? none, newer.items.get(category) ?? none, isCompared);
    return [category, category === OTHER_ENGINES ? { ...all, added: [], removed: [] } : all] as const;
  });
  // The reader leaves out unchanged items, so an empty category would depend on how the backups were opened.
  return Object.fromEntries(differences.filter(([, names]) => Object.values(names).flat().length > 0));
}

function differenceOf(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
  isCompared: (name: string) => boolean,
): Compared['parts'][DifferencePart] {
  const names = [...new Set([...before.keys(), ...after.keys()])].filter(isCompared).toSorted();
  return {
    added: names.filter((name) => !before.has(name)),
    removed: names.filter((name) => !after.has(name)),
    changed: names.filter((name) => before.has(name) && after.has(name) && before.get(name) !== after.get(name)),
  };
}

/**
 * The versions of a secret that only the older backup has, as one entry. A secret that is listed as removed needs none.
 */
function lostVersions(name: string, older: Contents, newer: Contents): string[] {
  const before = older.histories.get(name);
  const after = newer.histories.get(name);
  const values = older.secrets.get(name);
  if (before === undefined || (values !== undefined && after === undefined)) return [];
  const isBack = values !== undefined && values === newer.secrets.get(name);
  const lost = [...before.versions]
    .filter(([number, time]) => after?.versions.get(number) !== time && !(isBack && number === before.latest))
    .map(([number]) => number);
  return lost.length === 0 ? [] : [`${name}: ${lost.join(', ')}`];
}
