import type { ReadScope } from '../../archive/opened-backup.ts';

/** The scope of a comparison: all secrets in their latest versions. */
export interface LatestScope {
  readonly kind: 'latest';
}

/** The part of one KV engine that a scope covers. */
export class KvSelection {
  /** The secrets or folders that are covered. The empty name is the whole engine. */
  readonly roots: readonly string[];
  readonly kind: (ReadScope | LatestScope)['kind'];
  /** Whether only the names directly in those folders are covered, and not all below them. */
  readonly #isOneLevel: boolean;

  /**
   * @param mount the path of the engine in its namespace
   * @param isInChild whether that is not the root namespace. Its path may be stored only later in the snapshot, so any
   * beginning of the scope's path is taken for it.
   */
  constructor(scope: ReadScope | LatestScope, mount: string, isInChild: boolean) {
    this.kind = scope.kind;
    this.#isOneLevel = scope.kind === 'secret' || (scope.kind === 'names' && !scope.isRecursive);
    if (!('path' in scope) || mayBeBelow(scope, mount, isInChild)) {
      this.roots = [''];
      return;
    }
    const segments = scope.path.split('/');
    const paths = isInChild ? segments.map((_segment, at) => segments.slice(at + 1).join('/')) : [scope.path];
    this.roots = paths.filter((path) => `${path}/`.startsWith(mount)).map((path) => path.slice(mount.length));
  }

  /** Whether a secret or folder is listed. */
  covers(name: string): boolean {
    return isBelowAny(name, this.roots) && this.#unlistedFolderOf(name, this.roots) === undefined;
  }

  /**
   * Returns a test for which secrets to keep. It has to get their paths in sorted order. Of a subfolder whose contents
   * are not covered, it takes only the first secret, which shows that the subfolder exists.
   * @param encode gives the path of a name, as it stands in keys
   */
  pathFilter(encode: (name: string) => string): (path: string) => boolean {
    const roots = this.roots.map(encode);
    let lastFolder: string | undefined;
    return (path) => {
      if (!isBelowAny(path, roots)) return false;
      const folder = this.#unlistedFolderOf(path, roots);
      if (folder !== undefined && folder === lastFolder) return false;
      lastFolder = folder;
      return true;
    };
  }

  /** Whether a secret's values are needed, and not only its name. */
  needsValues(name: string): boolean {
    if (this.kind === 'names') return false;
    return this.kind === 'secret' ? this.roots.includes(name) : this.covers(name);
  }

  /** The subfolder of the nearest root that a path is in, if the contents of subfolders are not covered. */
  #unlistedFolderOf(path: string, roots: readonly string[]): string | undefined {
    if (!this.#isOneLevel) return undefined;
    const nearest = roots.reduce((most, root) => (isAtOrBelow(path, root) ? Math.max(most, root.length) : most), 0);
    const end = path.indexOf('/', nearest === 0 ? 0 : nearest + 1);
    return end < 0 ? undefined : path.slice(0, end);
  }
}

/** Whether a scope has the mounts below its path, and this may be one. Any path may be that of a child namespace. */
function mayBeBelow(scope: ReadScope, mount: string, isInChild: boolean): boolean {
  return scope.kind === 'names' && scope.isRecursive && (isInChild || isBelowAny(mount, [scope.path]));
}

/** Whether a path is one of some others, or below one. All are below the empty path. */
export function isBelowAny(path: string, roots: readonly string[]): boolean {
  return roots.some((root) => isAtOrBelow(path, root));
}

function isAtOrBelow(path: string, root: string): boolean {
  return root === '' || (path.startsWith(root) && (path.length === root.length || path[root.length] === '/'));
}
