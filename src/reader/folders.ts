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
