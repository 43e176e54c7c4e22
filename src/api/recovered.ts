import * as z from 'zod';

/** Values from `parseExactJson`. Checked without a copy, since `z.record` drops the key `__proto__`. */
export const valuesSchema = z.custom<Readonly<Record<string, unknown>>>(
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
);

const versionSchema = z.object({
  /** Its number in a KV engine of version 2; version 1 has no numbers. */
  version: z.int().optional(),
  /** When it was written, as far as the engine knows. */
  time: z.string().optional(),
  /** Whether it had been deleted when the backup was made. */
  deleted: z.boolean(),
  data: valuesSchema,
});

/** See {@link SecretLocation}. */
export const locationSchema = z.object({
  namespace: z.string(),
  mount: z.string(),
  engine: z.union([z.literal(1), z.literal(2)]),
  name: z.string(),
  /** ID of the secrets engine, which stays when it is moved. */
  mountId: z.string().optional(),
});

const listedMountSchema = z.object({
  namespace: z.string(),
  /** The mount's API path in its namespace. The path and the type of an auth method begin with `auth/`. */
  mount: z.string(),
  type: z.string(),
  mountId: z.string().optional(),
});
const mountsSchema = z.array(listedMountSchema).readonly();

/** The namespaces that lead to a path, each with the UUID of its cubbyhole. One that was created again has another. */
const namespaceIdsSchema = z.record(z.string(), z.string()).optional();

/** See {@link Origin}. */
export const originSchema = z.object({
  /** Object key of the backup. */
  backup: z.string(),
  /** When that backup was started. */
  made: z.string(),
  /** ID of the cluster that it was made of. Absent without a manifest. */
  clusterId: z.string().optional(),
  /** Keys of newer backups that could not be searched. */
  damaged: z.array(z.string()).readonly(),
  /** Keys of newer backups that have the secrets engine at another path, the newest first. */
  moved: z.array(z.string()).readonly().optional(),
  /** The engine's path in the first backup of `moved`, if that is in the same namespace. */
  movedTo: z.string().optional(),
  /** The path of the engine itself there, if a newer backup no longer has that engine. */
  goneEngine: z.string().optional(),
  /** Key or file of the backup whose restore has discarded the data of this one. */
  rolledBackTo: z.string().optional(),
  /** With `rolledBackTo`: whether the search has ruled out that restored backup. */
  isRestoredSearched: z.boolean().optional(),
  /**
   * Key of a backup of other servers, for as long as it is open which of the two are a clone. Absent for a backup that
   * the user has named.
   */
  ofOtherServers: z.string().optional(),
  /** Key of the newest backup that was passed over because a restore has discarded its data. */
  passedOver: z.string().optional(),
  /** All its secrets engines and auth methods. Absent if they cannot be read. */
  mounts: mountsSchema.optional(),
  /** Absent in the root namespace. */
  namespaceIds: namespaceIdsSchema,
  /** The program for printed commands, unless it is `bao`. */
  program: z.enum(['bao', 'vault']).optional(),
});

/** See {@link OlderBackup}. */
export const olderBackupSchema = z.object({
  backup: z.string(),
  made: z.string(),
  /** Its secrets or items in the folder that the chosen backup lacks, or has as deleted. */
  names: z.array(z.string()).readonly(),
  /** Key or file of the backup whose restore has discarded the data of this one. */
  rolledBackTo: z.string().optional(),
  /** Set if the backup of `rolledBackTo` lacks `names` too, or is deleted. */
  isRestoredSearched: z.boolean().optional(),
});

/** See {@link RecoveredSecret}. */
export const secretSchema = locationSchema.extend({
  /** From the root namespace, such as `team/secret/app/db`. */
  path: z.string(),
  ...originSchema.shape,
  /** With `rolledBackTo`: whether the wanted version is the right one anyway. */
  isUndisputed: z.boolean().optional(),
  /** When it was created, in KV version 2. */
  created: z.string().optional(),
  /** Set if older backups may have another secret at this path, with the key of one that does. */
  earlier: z.object({ backup: z.string().optional() }).optional(),
  /** The settings in its metadata that are not defaults, by their names in the API. */
  metadata: valuesSchema,
  /** Whether the settings of its secrets engine require check-and-set. */
  mountRequiresCas: z.boolean().optional(),
  /** The number of its latest version, if that was destroyed. */
  destroyedVersion: z.int().optional(),
  /** The numbers of versions that are listed, but whose values cannot be read. Absent if there is none. */
  unreadableVersions: z.array(z.int()).readonly().optional(),
  /** Key of the newest backup with the secret, if it lacks the wanted version and older ones were searched for that. */
  lostIn: z.string().optional(),
  /** The newest first. */
  versions: z.array(versionSchema).readonly(),
});

/** See {@link Miss}. */
export const missSchema = z.object({
  failure: z.object({ code: z.string(), message: z.string(), hint: z.string().optional() }),
  /** API path that a token must be allowed to read to see the failure; absent if no secrets engine matched. */
  readPath: z.string().optional(),
  /** Set if the failure names the secrets of a folder: the API path that a token must be allowed to list. */
  listPath: z.string().optional(),
  /** Set if `recover` does not know the kind of the path: its mount in a backup. */
  unrecoverable: listedMountSchema
    .extend({
      path: z.string(),
      backup: z.string(),
      clusterId: z.string().optional(),
      namespaceIds: namespaceIdsSchema,
    })
    .optional(),
  /** Set if no backup can have such a secret. */
  isFinal: z.boolean().optional(),
  /** What `readPath` and `listPath` were made of, if a KV engine matched. */
  location: locationSchema.optional(),
  /** The mounts of the first backup that was read, if the path was not found. */
  mounts: mountsSchema.optional(),
});

/** The backup that values are from, and the newer ones that may have others. */
export type Origin = Readonly<z.output<typeof originSchema>>;
/** A secrets engine or an auth method of a backup. */
export type ListedMount = Readonly<z.output<typeof listedMountSchema>>;
/** An older backup that has more of a folder. */
export type OlderBackup = Readonly<z.output<typeof olderBackupSchema>>;
/** Where a backup has a secret. */
export type SecretLocation = Readonly<z.output<typeof locationSchema>>;
/** A secret in a backup, with its values. */
export type RecoveredSecret = Readonly<z.output<typeof secretSchema>>;
/** One version of a {@link RecoveredSecret}. */
export type RecoveredVersion = Readonly<z.output<typeof versionSchema>>;
/** Why a search found no secret, and which permission is needed to see that. */
export type Miss = Readonly<z.output<typeof missSchema>>;
/** The result of a search for one secret. */
export type SearchResult = { readonly secret: RecoveredSecret } | { readonly miss: Miss };
