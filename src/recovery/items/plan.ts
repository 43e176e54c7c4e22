/** Holds the items of a backup against the live server and the token's rights. Changes nothing. */
import type { RecoveredItems } from '../../api/recovered-items.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import type { Item, ItemComparison, ItemKind, ItemTarget, LiveState, Right } from '../kinds/kind.ts';
import { kindsOf } from '../kinds/kinds.ts';
import { type Capability, ignoreForbidden, type Permissions, type RecoveringUser } from '../live/permissions.ts';
import type { Place } from '../live/server.ts';
import type { ItemDestination } from './destination.ts';
import { itemKindOf, pathsToRead } from './kind-of.ts';

/** An item of a backup, whose content its kind has checked. */
export interface KnownItem extends Item<unknown> {
  readonly kind: ItemKind;
  /** See {@link ItemKind.lostFields}. */
  readonly lostFields?: readonly string[] | undefined;
}

/** A capability that a token lacks, with its path from the root namespace. */
export type Lack = readonly [Capability, string];

/** One item in a plan. Its name is the one that it gets in the live server. */
export interface PlannedItem extends KnownItem {
  readonly state: LiveState | 'forbidden';
  readonly willWrite: boolean;
  /** Absent if the token may not read the item. */
  readonly comparison?: ItemComparison | undefined;
  readonly lacks: readonly Lack[];
}

/** The states in which an item is written without `--overwrite`. */
export const ABSENT: ReadonlySet<string> = new Set<LiveState>(['missing', 'incomplete']);

const READ_BY_OPENBAO =
  'a sandbox of OpenBao has read it, which lacks fields of Vault: give the sandbox the program of Vault';

/**
 * Splits the items of a search into those that this program knows, in the order of writing, and all that cannot come
 * back.
 * @param isForVault whether they go to a server that may be Vault
 */
export function knownItems(
  found: RecoveredItems,
  isForVault = false,
): {
  items: KnownItem[];
  unreadable: RecoveredItems['unreadable'];
} {
  const items: KnownItem[] = [];
  const unreadable = [...found.unreadable];
  for (const { content, lostFields, isReadByOpenBao, ...name } of found.items) {
    const kind = itemKindOf(found, name);
    const parsed = kind?.schema.safeParse(content);
    if (isForVault && isReadByOpenBao === true) unreadable.push({ ...name, reason: READ_BY_OPENBAO });
    else if (kind !== undefined && parsed?.success === true)
      items.push({ kind, name: name.path.slice(kind.folder.length), content: parsed.data, lostFields });
    else unreadable.push({ ...name, reason: 'its content has an unknown form' });
  }
  const order = kindsOf(found.type);
  return { items: items.toSorted((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind)), unreadable };
}

/** The API path of an item from the root namespace. */
export function pathIn({ namespace, mount }: Place, { kind, name }: Pick<KnownItem, 'kind' | 'name'>): string {
  return namespace + mount + kind.folder + name;
}

/** Decides for each item what is written. */
export async function planItems(
  { live, permissions, hasKeys = false }: RecoveringUser,
  { source, items }: { readonly source: RecoveredItems; readonly items: readonly KnownItem[] },
  destination: ItemDestination,
  overwrite: boolean,
): Promise<PlannedItem[]> {
  const target: ItemTarget = { ...destination, live };
  const settings = destination.action === 'enable' ? (source.engineSettings ?? []) : [];
  const pairAs = (original: KnownItem, name = original.name): Record<'original' | 'item', KnownItem> => ({
    original,
    item: { ...original, name, nameInBackup: original.name },
  });
  const pairs = [
    ...knownItems({ ...source, items: settings }).items.map((setting) => pairAs(setting)),
    ...items.map((original) => pairAs(original, destination.name)),
  ];
  const toRead = await findLacks(permissions, pairs, ({ original, item }) =>
    [pathIn(target, item), ...(hasKeys ? [] : [pathIn(source, original)])]
      .flatMap((path) => pathsToRead(item.kind, path))
      .map((path) => ['read', path]),
  );
  const comparisons = new Map<KnownItem, ItemComparison | undefined>();
  await forEachConcurrently(
    pairs.filter((pair) => toRead.get(pair)?.length === 0),
    async ({ item }) => {
      comparisons.set(
        item,
        destination.isGone === true
          ? { state: 'missing' }
          : await item.kind.compare(target, item).catch(ignoreForbidden),
      );
    },
  );
  const toWrite = await findLacks(permissions, pairs, ({ original, item }) => {
    const state = comparisons.get(item)?.state;
    if (state === undefined || !isWanted(state, overwrite)) return [];
    // Otherwise a token that may only see a key could copy it to where it may use it.
    const isGuarded = !hasKeys && item.kind.hasPrivateKeys === true;
    return [...rightsAt(target, item, state), ...(isGuarded ? rightsAt(source, original, state) : [])];
  });
  return pairs.map((pair) => {
    const comparison = comparisons.get(pair.item);
    const toCompare = inPlace(target, comparison?.lacks ?? []);
    const lacks = [...(toRead.get(pair) ?? []), ...toCompare, ...(toWrite.get(pair) ?? [])];
    const state = comparison === undefined || lacks.length > 0 ? 'forbidden' : comparison.state;
    return { ...pair.item, state, willWrite: isWanted(state, overwrite), comparison, lacks };
  });
}

function isWanted(state: PlannedItem['state'], overwrite: boolean): boolean {
  return ABSENT.has(state) || (state === 'changed' && overwrite);
}

function rightsAt(place: Place, item: KnownItem, state: LiveState): Lack[] {
  return inPlace(place, item.kind.rights(item, state));
}

function inPlace({ namespace, mount }: Place, rights: readonly Right[]): Lack[] {
  return rights.map(([capability, path]) => [capability, namespace + mount + path]);
}

/** Of the rights that each subject needs, those that the token does not have. */
async function findLacks<T>(
  permissions: Permissions,
  subjects: readonly T[],
  needsOf: (subject: T) => Lack[],
): Promise<Map<T, Lack[]>> {
  const needs = subjects.map((subject) => [subject, needsOf(subject)] as const);
  const may = await permissions.readAll(needs.flatMap(([, rights]) => rights.map(([, path]) => path)));
  return new Map(needs.map(([subject, rights]) => [subject, rights.filter((right) => !may(...right))]));
}
