/** The names directly in each folder, by the folder's name with its slash. Those of folders end in a slash too. */
export type Folders = ReadonlyMap<string, ReadonlySet<string>>;

/** The folders that some paths have. */
export function foldersOf(names: Iterable<string>): Folders {
  const folders = new Map<string, Set<string>>();
  for (const name of names) {
    for (let start = 0; start < name.length;) {
      const end = name.indexOf('/', start) + 1 || name.length;
      const folder = name.slice(0, start);
      folders.set(folder, (folders.get(folder) ?? new Set<string>()).add(name.slice(start, end)));
      start = end;
    }
  }
  return folders;
}

/** The order in which a server lists names: that of their bytes in UTF-8. JavaScript's own differs beyond U+FFFF. */
export function compareNames(one: string, other: string): number {
  let at = 0;
  while (at < one.length && one[at] === other[at]) at += 1;
  return (one.codePointAt(at) ?? -1) - (other.codePointAt(at) ?? -1);
}

/**
 * The first key that sorts after all in a folder. Comparing with it is several times quicker than `startsWith`, which
 * counts where it runs for every entry.
 * @param folder with its trailing slash
 */
export function keyAfter(folder: string): string {
  return `${folder.slice(0, -1)}0`;
}
