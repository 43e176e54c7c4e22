/** A backup whose contents can be read. Names and fields are those of OpenBao's API, however the backup was opened. */
import type { PolicySettings } from '../api/policy-settings.ts';
import type { RecoveredVersion, SecretLocation } from '../api/recovered.ts';
import { Failure } from '../base/failure.ts';
import { type FitSide } from './fit.ts';

/** A secrets engine or an auth method, as `sys/mounts` and `sys/auth` have it. */
export interface Mount {
  readonly type: string;
  readonly uuid?: string | undefined;
  readonly options?: Readonly<Record<string, string>> | null | undefined;
  readonly [field: string]: unknown;
}

/** One version in the metadata of a secret. Times are in RFC 3339. */
export interface VersionState {
  readonly created_time: string;
  /** When the version is deleted; empty if it is not. With `delete_version_after`, this can be in the future. */
  readonly deletion_time: string;
  readonly destroyed: boolean;
}

/** The metadata of a secret in KV version 2, with its settings. */
export interface Metadata {
  readonly current_version: number;
  readonly created_time?: string | undefined;
  /** By their numbers. */
  readonly versions: Readonly<Record<string, VersionState>>;
  readonly [field: string]: unknown;
}

/** The keys and values of a secret. */
export type Values = RecoveredVersion['data'];

/** A name in a folder. One that ends in a slash is a folder. */
export interface ListedName {
  readonly name: string;
  /** The metadata of the secret, if the listing had it at no extra cost. */
  readonly metadata?: Metadata | undefined;
}

/** The table of secrets engines, or that of auth methods. */
export type TableName = 'mounts' | 'auth';

/** The stored entries of a mount that last. Their format is private to the server, and they can be private keys. */
export interface MountStorage {
  /** Relative to the mount. */
  readonly keys: readonly string[];
  /** The decrypted value; undefined if it is none of {@link keys}. */
  read(key: string): Promise<Buffer | undefined>;
}

/** Whether a namespace is open, locked or sealed. Only an open namespace can be read. */
export type NamespaceState = 'open' | 'locked' | 'sealed';

/**
 * The namespaces of a backup, and what is mounted in them. A namespace has a trailing slash; the root namespace is
 * empty.
 */
export interface MountTables {
  /** The sorted names of its children, each with a trailing slash. */
  namespaces(parent: string): Promise<readonly string[]>;
  /** @param name one of {@link namespaces} */
  namespaceState(parent: string, name: string): Promise<NamespaceState>;
  /** Its secrets engines or its auth methods, by their paths. */
  mounts(namespace: string, table: TableName): Promise<[path: string, Mount][]>;
}

/** A product and its version. */
export type Program = Pick<FitSide, 'product' | 'version'>;

/** An opened backup. A method rejects with {@link UnreadableEntry} if one secret or folder is at fault. */
export interface OpenedBackup extends MountTables {
  /** The cluster whose data it has. A snapshot without a manifest shows that only once it is open. */
  readonly clusterId: string;
  /** When it was finished. */
  readonly time: Date;
  /** In a sandbox: the server that made it, and the one that has opened it. */
  readonly maker?: Program | undefined;
  readonly sandbox?: Program | undefined;
  /** The texts of a namespace's policies by their names, without `root`. */
  policies(namespace: string, kind: 'acl' | 'password'): Promise<Map<string, string>>;
  /** What an ACL policy has besides its text. */
  policySettings(namespace: string, name: string): Promise<PolicySettings>;
  /** The stored fields of an ACL policy that are set, and that this program does not know. Only the reader has this. */
  unknownPolicyFields?(namespace: string, name: string): string[];
  /** @param folder its name is empty, or ends in a slash */
  list(folder: SecretLocation): Promise<readonly ListedName[]>;
  /** Whether a secret is listed, which needs none of its values. */
  has(secret: SecretLocation): Promise<boolean>;
  /** The `config` of a KV engine of version 2. */
  config(engine: SecretLocation): Promise<Readonly<Record<string, unknown>>>;
  /** The metadata of a secret in KV version 2; undefined if there is no such secret. */
  metadata(secret: SecretLocation): Promise<Metadata | undefined>;
  /** The values of a secret in KV version 1; undefined if there is no such secret. */
  readPlain(secret: SecretLocation): Promise<Values | undefined>;
  /** The values of a version that the secret's metadata lists and that is not destroyed. It may be deleted. */
  readVersion(secret: SecretLocation, version: number, state: VersionState): Promise<Values>;
  /**
   * The lasting entries of an auth method, or of a secrets engine that is neither KV nor built in.
   * @param path as {@link mounts} has it
   */
  storage(namespace: string, table: TableName, path: string): Promise<MountStorage>;
  /**
   * The entries in a folder of the server's own, by their keys relative to it. Only a scope without a path has them.
   * @param folder that of one of `COMPARED_KINDS`, relative to the namespace
   */
  serverEntries(namespace: string, folder: string): Promise<MountStorage>;
  /**
   * The `data` of a read of an API path from the root namespace; undefined if there is none. Only a sandbox has this.
   */
  readonly readApi?: (path: string, method?: 'GET' | 'LIST') => Promise<Values | undefined>;
}

/**
 * The secrets that will be read from a backup, so that no others have to be kept in memory. The mount tables are always
 * available.
 *
 * - `secret`: all versions of the secret at a path, and the names in the folder at that path.
 * - `folder`: the latest versions of the secret at a path and of all below it.
 * - `names`: see {@link NamesScope}.
 * - `everything`: all versions of all secrets, the policies, and the storage of all other mounts.
 *
 * A path is from the root namespace, without a trailing slash. If it is in a mount other than KV, the scope has all of
 * that mount's storage, and with a secrets engine or a path in `sys/` the policies of its namespace.
 */
export type ReadScope = (
  { readonly kind: 'secret' | 'folder'; readonly path: string } | NamesScope | { readonly kind: 'everything' }
) & {
  /** Whether {@link OpenedBackup.readApi} will be called, so that the backup is opened in a sandbox. */
  readonly needsApi?: boolean;
};

/**
 * The names and the metadata of the secrets at and directly below a path in a KV engine, and the policies. It has no
 * value of a secret.
 */
export interface NamesScope {
  readonly kind: 'names';
  /** Empty for the top of the root namespace. */
  readonly path: string;
  /** Whether it also has all subfolders, and the mounts below a path that is in none, such as those of a namespace. */
  readonly isRecursive: boolean;
}

/** A backup lists a secret, a version or a folder, but it cannot be read. All others can. */
export class UnreadableEntry extends Failure {
  /** @param problem names the entry, and has none of its values */
  constructor(problem: string, hint?: string) {
    super('server-failed', problem, { hint });
  }
}

/** Whether a version was deleted at the time of the backup. */
export function wasDeleted(
  { time }: Pick<OpenedBackup, 'time'>,
  { deletion_time: end }: Pick<VersionState, 'deletion_time'>,
): boolean {
  return end !== '' && Date.parse(end) <= time.getTime();
}

/** Whether OpenBao has opened a backup of Vault, so that its responses lack the fields that only Vault has. */
export function isReadByOtherProduct({ maker, sandbox }: OpenedBackup): boolean {
  return maker?.product === 'vault' && sandbox?.product === 'openbao';
}
