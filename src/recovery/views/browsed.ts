/** The result of `browse`, for programs and for people. */
import type { EntryState, NameEntry, NameList, Names, TreeEntry } from '../../api/names.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { Failure, type FailureCode } from '../../base/failure.ts';
import { trimSlashes } from '../../base/paths.ts';
import { printableName } from '../common/names.ts';
import { secretPath } from '../common/paths.ts';

/** What the user has asked for. */
export interface BrowsedPlace {
  /** The user's namespace of OpenBao, with a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  /** From the root namespace, without a trailing slash; empty for its top. */
  readonly path: string;
}

/** The JSON output of `browse`. All its paths are relative to `namespace`, as `recover` takes them. */
export interface Browsed extends BrowsedPlace, Pick<Names, 'backup' | 'made' | 'note'> {
  /** Each is followed by those below it. */
  readonly entries: readonly NameEntry[];
  /** Whether names were left out that the user's token may not list. */
  readonly hidden: boolean;
}

/** The greatest width of the first column, in characters. A longer path does not widen it. */
const MAX_COLUMN = 56;

const STATES: Readonly<Record<EntryState, string>> = {
  sealed: 'sealed: its contents cannot be listed',
  locked: 'locked: its contents cannot be listed',
  unlisted: 'its contents cannot be listed',
  deleted: 'latest version deleted',
  destroyed: 'latest version destroyed',
  empty: 'no version',
  unreadable: 'cannot be read',
};

/**
 * The place that a user's argument names. Without one, or with `/`, that is the top of the namespace.
 * @throws {Failure} `config` for a path that OpenBao cannot store
 */
export function placeOf(namespace: string, given: string): BrowsedPlace {
  return {
    namespace,
    path: trimSlashes(given) === '' ? trimSlashes(namespace) : secretPath(namespace, given),
  };
}

/**
 * The result for what an executor has found.
 * @param isVisible by default all entries are; nothing below a hidden one is
 * @throws {Failure} the one that the executor has sent
 */
export function browsedOf(
  { backup, made, lists, note, failure }: Names,
  { namespace, path }: BrowsedPlace,
  isVisible: (entry: TreeEntry) => boolean = () => true,
): Browsed {
  if (failure !== undefined) {
    const { code, message, hint } = failure;
    throw new Failure(code as FailureCode, `${message} (${nameOf(backup)}, made ${made})`, { hint });
  }
  const entries: NameEntry[] = [];
  let hidden = false;
  const add = (some: readonly NameList[]): void => {
    for (const each of some.flatMap((list) => list.entries)) {
      if (!isVisible(each)) {
        hidden = true;
        continue;
      }
      const { below = [], ...entry } = each;
      entries.push({ ...entry, path: entry.path.slice(namespace.length) });
      add(below);
    }
  };
  add(lists);
  return { backup, made, namespace, path: path.slice(namespace.length), entries, hidden, note };
}

/** One line for each entry, which begins with its path. */
export function describeBrowsed(browsed: Browsed): string {
  const { backup, made, namespace, entries } = browsed;
  const rows = entries.map((entry) => [printableName(entry.path), printableName(describeEntry(entry))] as const);
  const width = rows.reduce((most, [{ length }]) => (length > MAX_COLUMN ? most : Math.max(most, length)), 0);
  const heading = `${namespace === '' ? '' : `namespace ${namespace} in `}${backup}, made ${made}`;
  const lines = rows.map(([path, text]) => `${path.padEnd(width)}  ${text}`);
  return [heading, lines.join('\n'), remarksOn(browsed).join('\n')].filter(Boolean).join('\n\n');
}

function describeEntry({ kind, type, engine, state }: NameEntry): string {
  const ofType = type === undefined ? '' : ` (${type}${engine === undefined ? '' : ` version ${engine}`})`;
  return `${kind}${ofType}${state === undefined ? '' : `, ${STATES[state]}`}`;
}

function remarksOn({ path, entries: [first, second], note, hidden }: Browsed): string[] {
  const isOne = first?.path === path && second === undefined && !hidden;
  return [
    ...(isOne ? [printableName(`This path is one ${first.kind}, not a folder. To get it back, use recover.`)] : []),
    ...(note === undefined ? [] : [printableName(note)]),
    ...(hidden ? ['Some names are hidden, because your token may not list them.'] : []),
  ];
}
