/** Turns the names that a later backup lacks into losses: one for each command that brings some of them back. */
import { type Compared, SERVER_OBJECTS } from '../../api/difference.ts';
import { engineOf, isKv } from '../../api/kv-engine.ts';
import type { Loss, LostMount } from '../../api/named-loss.ts';
import { isBuiltIn } from '../../archive/lasting-entries.ts';
import { ITEM_KINDS } from '../../recovery/kinds/kinds.ts';
import { lacksVersionsOf } from '../../recovery/kinds/transit/stored.ts';
import { lossAt } from '../../recovery/ways/loss-at.ts';
import type { Contents } from './contents.ts';
import { IDENTITY_CATEGORIES } from './identities.ts';
import type { MountInBackup } from './items.ts';

type Difference = Pick<Compared, 'parts' | 'items' | 'skipped'>;

/** What `newer` lacks of `older`. What was moved or renamed is no loss. */
export function findNamedLosses(older: Contents, newer: Contents, difference: Difference): Loss[] {
  const namespaces = lostNamespaces(older, newer, difference);
  const gone = namespaces.filter(({ state }) => state === 'gone');
  const removed = removedPaths(older, newer, difference);
  const placeOf = new Map([...newer.mounts].map(([path, { entry }]) => [entry.uuid, path]));
  const inMounts = [...older.mounts]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([path, mount]) => {
      const isMoved = (placeOf.get(mount.entry.uuid) ?? path) !== path;
      const isClosed = difference.skipped.some(({ namespace }) => path.startsWith(namespace));
      const lostNamespace = namespaces.find((each) => path.startsWith(each.path));
      if (isMoved || isClosed || lostNamespace?.state === 'gone') return [];
      const names = removed.flatMap((each) => (each.startsWith(path) ? each.slice(path.length) : []));
      const losses = lossesIn(asLostMount(mount, newer), names, { older, newer, difference });
      return losses.map((loss) => ({ ...loss, ...(lostNamespace && { lostNamespace }) }));
    });
  const objects = difference.items[SERVER_OBJECTS]?.removed ?? [];
  return [
    ...gone.map((lostNamespace): Loss => {
      const { path } = lostNamespace;
      // No partial restore takes a namespace with its own seal.
      return older.skipped.get(path) === 'sealed' ? { kind: 'setting', path } : { kind: 'single', path, lostNamespace };
    }),
    ...inMounts,
    ...objects.flatMap((path): Loss[] => {
      const lostNamespace = namespaces.find((each) => path.startsWith(each.path));
      return lostNamespace?.state === 'gone' ? [] : [{ kind: 'single', path, ...(lostNamespace && { lostNamespace }) }];
    }),
  ];
}

/** The outermost namespaces that are gone, or have been created again. */
function lostNamespaces(older: Contents, newer: Contents, { parts }: Difference): NonNullable<Loss['lostNamespace']>[] {
  const isReplaced = ([path, id]: [string, string | undefined]): boolean =>
    path !== '' && id !== undefined && (newer.namespaceIds.get(path) ?? id) !== id;
  const all = [
    ...parts.namespaces.removed.map((path) => ({ path, state: 'gone' }) as const),
    ...[...older.namespaceIds].filter(isReplaced).map(([path]) => ({ path, state: 'replaced' }) as const),
  ];
  return all.filter((each) => !all.some((outer) => outer !== each && each.path.startsWith(outer.path)));
}

/** The API paths of all secrets, policies, items and identities that are gone. */
function removedPaths(older: Contents, newer: Contents, { parts, items }: Difference): string[] {
  const policies = (type: string, names: readonly string[]): string[] =>
    names.map((name) => {
      const namespace =
        [...older.namespaceIds.keys()]
          .filter((each) => name.startsWith(each))
          .toSorted()
          .at(-1) ?? '';
      return `${namespace}sys/policies/${type}/${name.slice(namespace.length)}`;
    });
  const identities = IDENTITY_CATEGORIES.flatMap((category) => {
    const { removed = [], changed = [] } = items[category] ?? {};
    const ids = new Set(newer.items.get(category)?.values());
    return [...removed, ...changed].filter((path) => !ids.has(older.items.get(category)?.get(path) ?? ''));
  });
  return [
    ...parts.secrets.removed,
    ...policies('acl', parts.policies.removed),
    ...policies('password', parts['password policies'].removed),
    ...ITEM_KINDS.flatMap(({ noun, expires }) => (expires === true ? [] : (items[noun[1]]?.removed ?? []))),
    ...identities,
  ];
}

function asLostMount({ namespace, mount, type, entry }: MountInBackup, newer: Contents): LostMount {
  const there = newer.mounts.get(namespace + mount)?.entry;
  const ifThere = there?.uuid === entry.uuid || isBuiltIn(entry) ? 'exists' : 'replaced';
  const state = there === undefined ? 'gone' : ifThere;
  return { namespace, mount, type, ...(isKv(entry) && { engine: engineOf(entry) }), state };
}

/** Two backups, and how they differ. */
interface Comparison {
  readonly older: Contents;
  readonly newer: Contents;
  readonly difference: Difference;
}

/** @param names what is gone, relative to the mount */
function lossesIn(within: LostMount, names: readonly string[], comparison: Comparison): Loss[] {
  const whole = lossAt(within, '');
  // Logins need the accessor and the credentials of the original, which no name shows.
  const isOriginalNeeded = whole.kind === 'stored' || within.mount.startsWith('auth/');
  if (within.state === 'gone' || (within.state === 'replaced' && isOriginalNeeded)) return [whole];
  const prefix = within.namespace + within.mount;
  const refused = names.find((name) => comparison.older.unrecoverable.has(prefix + name));
  if (refused !== undefined) return [{ kind: 'stored', path: prefix + refused, within }];
  const parts = [...Map.groupBy(names, (name) => (isKv(within) ? '' : folderOf(name))).values()];
  return [...parts.map((each) => lossAt(within, commonPath(each))), ...lostParts(within, comparison)];
}

const folderOf = (name: string): string => name.slice(0, name.lastIndexOf('/') + 1);

/** The only name, or else the deepest folder that has all. */
function commonPath([first = '', ...others]: readonly string[]): string {
  let folder = others.length === 0 ? first : folderOf(first);
  while (!others.every((name) => name.startsWith(folder))) folder = folderOf(folder.slice(0, -1));
  return folder;
}

/** What is lost of things that still have their names: versions of secrets and keys, and entries of other engines. */
function lostParts(within: LostMount, { older, newer, difference }: Comparison): Loss[] {
  const prefix = within.namespace + within.mount;
  const keys = [...older.transitKeys].flatMap(([path, before]): Loss[] => {
    const now = path.startsWith(prefix) ? newer.transitKeys.get(path) : undefined;
    return now !== undefined && lacksVersionsOf(now, before) ? [{ kind: 'key-versions', path, within }] : [];
  });
  const [entry] = older.storedKeys.get(prefix)?.difference(newer.storedKeys.get(prefix) ?? new Set()) ?? [];
  // Versions go all the time, by max_versions, so one stands for the others.
  const versions = difference.parts['versions of secrets'].removed.find((each) => each.startsWith(prefix));
  const [, path, version] = /^([^]*): (?:\d+, )*(\d+)$/.exec(versions ?? '') ?? [];
  return [
    ...keys,
    ...(entry === undefined ? [] : [lossAt(within, entry)]),
    ...(path === undefined ? [] : [{ kind: 'secret-version', path, version: Number(version), within } as const]),
  ];
}
