/** What decides how something comes back: what it is, what is left around it, and the servers. */
import type { Product } from '../api/product.ts';

/**
 * What is lost, by what can bring it back.
 * - `secret`: one KV secret.
 * - `item`: one policy, transit key or role that `recover` knows.
 * - `folder`: all that `recover` knows below a path, which may be a whole mount.
 * - `key-versions`: versions of a transit key that still exists.
 * - `stored`: what `recover` does not know of a mount, such as a database role or a user; or all of such a mount.
 * - `single`: what a partial restore takes by itself, such as a namespace, the identities or a token role.
 * - `setting`: what only a whole restore has, such as a quota.
 * - `unnamed`: only counts are known, and no path.
 * - `cluster`: as `unnamed`, for a break of the whole cluster, such as data that another cluster's has replaced.
 */
export type LossKind =
  'secret' | 'item' | 'folder' | 'key-versions' | 'stored' | 'single' | 'setting' | 'unnamed' | 'cluster';

/** What has become of a mount or a namespace. `replaced`: another one has its path. `unknown`: nobody could ask. */
export type PlaceState = 'exists' | 'gone' | 'replaced' | 'unknown';

/** The secrets engine or auth method of a loss. */
export interface LostMount {
  /** With its final slash; empty for the root namespace. */
  readonly namespace: string;
  /** Its API path in that namespace. The path and the type of an auth method begin with `auth/`. */
  readonly mount: string;
  readonly type: string;
  /** The version of a KV engine. */
  readonly engine?: number | undefined;
  readonly state: PlaceState;
}

/** One thing that a backup has, and that the cluster lacks. */
export interface Loss {
  readonly kind: LossKind;
  /** From the root namespace. That of a folder, a mount or a namespace ends in a slash. */
  readonly path: string;
  /** Absent for what is in a mount that every namespace has, such as a policy. */
  readonly within?: LostMount | undefined;
  /** The outermost namespace at or above the path that is not the one of the backup. */
  readonly lostNamespace?: { readonly path: string; readonly state: 'gone' | 'replaced' } | undefined;
  /** Whether the cluster has other values at the path. */
  readonly isChanged?: boolean | undefined;
}

/** The servers that are to get it back. What is not known counts as OpenBao that the operator runs. */
export interface Servers {
  readonly product?: Product | undefined;
  readonly isShamir?: boolean | undefined;
  /** Whether they belong to an OpenBaoCluster with `spec.external`, to which the operator has no login. */
  readonly isExternal?: boolean | undefined;
  /** Whether the backup is of another cluster. A partial restore takes no such backup. */
  readonly isOtherCluster?: boolean | undefined;
}
