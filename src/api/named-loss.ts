/** One thing that a backup has and a cluster lacks, with its path and with what is left around it. */
import * as z from 'zod';

/**
 * What is lost, by what can bring it back.
 * - `secret`: one KV secret.
 * - `secret-version`: an earlier version of a KV secret that still exists.
 * - `item`: one policy, transit key or role that `recover` knows.
 * - `folder`: all that `recover` knows below a path, which may be a whole mount.
 * - `key-versions`: versions of a transit key whose name is still in use.
 * - `stored`: what `recover` does not know of a mount, such as a database role or a user; or all of such a mount.
 * - `single`: what a partial restore takes by itself, such as a namespace, the identities or a token role.
 * - `setting`: what only a whole restore has, such as a quota.
 * - `unnamed`: only counts are known, and no path.
 * - `cluster`: as `unnamed`, for a break of the whole cluster, such as data that another cluster's has replaced.
 */
const KINDS = [
  'secret',
  'secret-version',
  'item',
  'folder',
  'key-versions',
  'stored',
  'single',
  'setting',
  'unnamed',
  'cluster',
] as const;

const mountSchema = z.object({
  /** With its final slash; empty for the root namespace. */
  namespace: z.string(),
  /** Its API path in that namespace. The path and the type of an auth method begin with `auth/`. */
  mount: z.string(),
  type: z.string(),
  /** The version of a KV engine. */
  engine: z.int().optional(),
  /** `replaced`: another mount has its path. `unknown`: no server could be asked. */
  state: z.enum(['exists', 'gone', 'replaced', 'unknown']),
});

const lossSchema = z.object({
  kind: z.enum(KINDS),
  /** From the root namespace. That of a folder, a mount or a namespace ends in a slash. */
  path: z.string(),
  /** With `secret-version`: its number. */
  version: z.int().optional(),
  /** Absent for what is in a mount that every namespace has, such as a policy. */
  within: mountSchema.optional(),
  /** The outermost namespace at or above the path that is not the one of the backup. */
  lostNamespace: z.object({ path: z.string(), state: z.enum(['gone', 'replaced']) }).optional(),
  /** Whether the cluster has other values at the path. */
  isChanged: z.boolean().optional(),
});

/** The losses in a report. */
export const lossesSchema = z.array(lossSchema);

/** See {@link lossesSchema}. */
export type Loss = Readonly<z.output<typeof lossSchema>>;
/** The secrets engine or auth method of a loss. */
export type LostMount = Readonly<z.output<typeof mountSchema>>;
/** What has become of a mount. */
export type PlaceState = LostMount['state'];
