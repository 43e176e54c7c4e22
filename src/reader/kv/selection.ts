import type { ReadScope } from '../../archive/opened-backup.ts';

/** The scope of a comparison: all secrets in their latest versions. */
export interface LatestScope {
  readonly kind: 'latest';
}

/** The part of one KV engine that a scope covers. */
export class KvSelection {
  /** The secrets or folders that are covered with all below them. The empty name is the whole engine. */
  readonly roots: readonly string[];
  readonly kind: (ReadScope | LatestScope)['kind'];

  /**
   * @param mount the path of the engine in its namespace
   * @param isInChild whether that is not the root namespace. Its path may be stored only later in the snapshot, so any
   * beginning of the scope's path is taken for it.
   */
  constructor(scope: ReadScope | LatestScope, mount: string, isInChild: boolean) {
    this.kind = scope.kind;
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
    return isBelowAny(name, this.roots);
  }

  /** Whether a secret's values are needed, and not only its name. */
  needsValues(name: string): boolean {
    if (this.kind === 'names') return false;
    return this.kind === 'secret' ? this.roots.includes(name) : this.covers(name);
  }
}

/** Whether a scope has the mounts below its path, and this may be one. Any path may be that of a child namespace. */
function mayBeBelow(scope: ReadScope, mount: string, isInChild: boolean): boolean {
  return scope.kind === 'names' && scope.isRecursive && (isInChild || isBelowAny(mount, [scope.path]));
}

/** Whether a path is one of some others, or below one. All are below the empty path. */
export function isBelowAny(path: string, roots: readonly string[]): boolean {
  return roots.some(
    (root) => root === '' || (path.startsWith(root) && (path.length === root.length || path[root.length] === '/')),
  );
}
