import { Failure } from './failure.ts';

/** A path without slashes at its ends. (One expression for both ends would take hours for a malicious path.) */
export function trimSlashes(path: string): string {
  let start = 0;
  let end = path.length;
  while (path[start] === '/') start += 1;
  while (end > start && path[end - 1] === '/') end -= 1;
  return path.slice(start, end);
}

/** The folder that a key or a prefix is in, with its last slash; empty at the top. */
export function folderOf(key: string): string {
  return key.slice(0, key.lastIndexOf('/') + 1);
}

/** Orders objects or backups by their keys. */
export function byKey(a: { readonly key: string }, b: { readonly key: string }): number {
  return a.key < b.key ? -1 : 1;
}

/**
 * Refuses a path of OpenBao that a URL cannot carry unchanged. Escaping does not help with `.` and `..`: URL parsers
 * resolve them anyway, so the request would reach another path than the one that was checked.
 * @throws {Failure} `config`
 */
export function requirePlainPath(path: string): void {
  if (path.split('/').some((segment) => segment === '.' || segment === '..')) {
    throw new Failure('config', `${path}: a path of OpenBao must not have the segment . or ..`, {
      hint: 'Write the full path without them.',
    });
  }
}

/** The folders that a key lies in, from the outermost, without the slash at their ends: `a` and `a/b` for `a/b/c`. */
export function folderNames(key: string): string[] {
  return Array.from(key.matchAll(/\//g), ({ index }) => key.slice(0, index));
}
