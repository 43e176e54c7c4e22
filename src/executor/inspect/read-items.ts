/** Reads the items at a path, for `recover`. */
import type { ItemName, RecoveredItems } from '../../api/recovered-items.ts';
import { CEL, isBuiltIn } from '../../archive/lasting-entries.ts';
import { isReadByOtherProduct, type OpenedBackup, UnreadableEntry } from '../../archive/opened-backup.ts';
import { shellWord } from '../../base/shell.ts';
import { whyUnaddressable } from '../../recovery/common/odd-names.ts';
import type { ItemKind, ItemSource } from '../../recovery/kinds/kind.ts';
import { kindsOf, pathInMount } from '../../recovery/kinds/kinds.ts';
import { findDependents } from './dependents.ts';
import { enableRequest } from './enable-request.ts';
import { isNamed, itemsIn, itemSourceOf, type ListedItem, type MountInBackup } from './items.ts';
import { cannotRecover, type InMount, type NotInBackup } from './locate.ts';

/** The contents of some items. */
export type ItemContents = Pick<RecoveredItems, 'items' | 'unreadable' | 'dependents'>;

/** Items in one backup. */
export interface ItemsInBackup {
  readonly place: Pick<RecoveredItems, 'path' | 'namespace' | 'mount' | 'type' | 'mountId' | 'enable' | 'authSettings'>;
  readonly within: InMount;
  readonly contents: ItemContents;
  readonly engineSettings: ItemContents['items'];
  readonly others: number;
  /** The wanted items that only a sandbox can read. */
  readonly forSandbox: readonly ListedItem[];
}

/** The kind and path of an item, as they are sent. */
export function nameOfItem(item: ListedItem): ItemName {
  return { kind: item.kind.noun[0], path: pathInMount(item) };
}

/** Whether a path in a mount is in a folder. @param folder without a trailing slash; empty for the whole mount */
export function isBelow(path: string, folder: string): boolean {
  return folder === '' || path.startsWith(`${folder}/`);
}

/**
 * Reads the item at a path, or all items below it.
 * @param path from the root namespace, as `secretPath` returns it
 */
export async function readItems(
  backup: OpenedBackup,
  within: InMount,
  { path, isFolder }: { readonly path: string; readonly isFolder: boolean },
): Promise<ItemsInBackup | NotInBackup> {
  const { mount, rest } = within;
  const kinds = kindsOf(mount.type).filter(({ folder }) => isBelow(folder, rest) || rest.startsWith(folder));
  if (kinds.length === 0) return cannotRecover(path, within);
  const whole = kinds.find(({ onlyWithMount }) => onlyWithMount !== undefined);
  if (rest !== '' && whole !== undefined) return missAt(within, path, onlyWithMount(whole, within));
  const source = await itemSourceOf(backup, mount);
  const listed = await itemsIn(source, mount);
  const named = listed.filter((item) => isNamed(item, rest));
  const below = listed.filter((item) => isBelow(pathInMount(item), rest));
  const wanted = isFolder ? below : named;
  const passedOver = isFolder && rest === '' ? celRolesIn(source, mount) : [];
  if (wanted.length + passedOver.length === 0) return missAt(within, path, wrongForm(named, below));
  const needsSandbox = ({ kind }: ListedItem): boolean => kind.needsSandbox === true && !backup.readApi;
  const now = wanted.filter((item) => !needsSandbox(item));
  const settings = listed.filter((item) => item.kind.isEngineSetting === true && !wanted.includes(item));
  const { items, unreadable } = await readContents(source, now);
  return {
    place: placeOf(within, isFolder),
    others: listed.length - wanted.length - settings.length,
    engineSettings: (await readContents(source, settings)).items,
    within,
    contents: {
      items,
      unreadable: [...unreadable, ...passedOver],
      dependents: await findDependents(source, mount, items),
    },
    forSandbox: wanted.filter(needsSandbox),
  };
}

/** Lists the CEL roles of an auth method as unreadable. No kind knows them, so they do not come back. */
function celRolesIn({ storage }: ItemSource, { table }: MountInBackup): ItemContents['unreadable'] {
  const paths = table === 'auth' ? storage.keys.filter((key) => key.startsWith(CEL)) : [];
  return paths.map((path) => ({
    kind: 'CEL role',
    path,
    reason: 'recover does not know the CEL roles of an auth method',
  }));
}

function placeOf(
  { mount: { namespace, mount, type, table, entry }, rest }: InMount,
  isFolder: boolean,
): ItemsInBackup['place'] {
  const path = namespace + mount + (isFolder && rest !== '' ? `${rest}/` : rest);
  const enable = table === 'mounts' && !isBuiltIn(entry) ? enableRequest(entry) : undefined;
  return {
    path,
    namespace,
    mount,
    type,
    mountId: entry.uuid,
    enable,
    ...(table === 'auth' && { authSettings: enableRequest(entry) }),
  };
}

/** Reads items of one mount. A fault of one does not keep the others from being read. */
export async function readContents(source: ItemSource, wanted: readonly ListedItem[]): Promise<ItemContents> {
  const items: ItemContents['items'][number][] = [];
  const unreadable: ItemContents['unreadable'][number][] = [];
  for (const item of wanted) {
    try {
      const reason = whyUnaddressable(item.name);
      if (reason !== undefined) throw new UnreadableEntry(reason);
      const content = await item.kind.read(source, item.name);
      const lostFields = (await item.kind.lostFields?.(source, item.name, item.fields)) ?? [];
      items.push({
        ...nameOfItem(item),
        content,
        ...(lostFields.length > 0 && { lostFields }),
        ...(item.kind.needsSandbox === true && isReadByOtherProduct(source.backup) && { isReadByOpenBao: true }),
      });
    } catch (error) {
      if (!(error instanceof UnreadableEntry)) throw error;
      unreadable.push({ ...nameOfItem(item), reason: error.message });
    }
  }
  return { items, unreadable };
}

/** What is wrong with a path, and the fix. It has no name that the user has not typed. */
type Mistake = readonly [problem: string, hint: string];

function onlyWithMount({ onlyWithMount: reason = '' }: ItemKind, { mount }: InMount): Mistake {
  const whole = shellWord(mount.namespace + mount.mount);
  return [
    `comes back only with its whole engine: ${reason}`,
    `Recover ${whole} with --recursive. What OpenBao still has stays as it is.`,
  ];
}

function wrongForm([named]: readonly ListedItem[], below: readonly ListedItem[]): Mistake | undefined {
  if (named !== undefined) return [`is one ${named.kind.noun[0]}, not a folder`, 'Remove --recursive.'];
  if (below.length === 0) return undefined;
  return ['is a folder', 'Name one entry, as browse shows them. For all of them, add --recursive.'];
}

function missAt({ mount, rest }: InMount, path: string, mistake: Mistake | undefined): NotInBackup {
  const miss =
    mistake === undefined
      ? { readPath: mount.namespace + mount.mount + rest }
      : { failure: { code: 'config', message: `${path}: ${mistake[0]}`, hint: mistake[1] } };
  return { mountId: mount.entry.uuid, miss };
}
