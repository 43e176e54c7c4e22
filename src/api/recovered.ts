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

const secretSchema = locationSchema.extend({
  /** From the root namespace, such as `team/secret/app/db`. */
  path: z.string(),
  /** Object key of the backup. */
  backup: z.string(),
  /** When that backup was started. */
  made: z.string(),
  /** ID of the cluster that it was made of. Absent without a manifest, and from older executors. */
  clusterId: z.string().optional(),
  /** Keys of newer backups that could not be searched. */
  damaged: z.array(z.string()).readonly(),
  /** Keys of newer backups that have its secrets engine at another path, the newest first. Absent if there is none. */
  moved: z.array(z.string()).readonly().optional(),
  /** Key or file of the backup whose restore has discarded the data of this one. */
  rolledBackTo: z.string().optional(),
  /** When it was created, in KV version 2. Absent from older executors. */
  created: z.string().optional(),
  /** Set if older backups may have another secret at this path, with the key of one that does. */
  earlier: z.object({ backup: z.string().optional() }).optional(),
  /** The settings in its metadata that are not defaults, by their names in the API. */
  metadata: valuesSchema,
  /** Whether the settings of its secrets engine require check-and-set. */
  mountRequiresCas: z.boolean().optional(),
  /** The number of its latest version, if that was destroyed. */
  destroyedVersion: z.int().optional(),
  /** The newest first. */
  versions: z.array(versionSchema).readonly(),
});

const missSchema = z.object({
  failure: z.object({ code: z.string(), message: z.string(), hint: z.string().optional() }),
  /** API path that a token must be allowed to read to see the failure; absent if no secrets engine matched. */
  readPath: z.string().optional(),
  /** Set if the failure names the secrets of a folder: the API path that a token must be allowed to list. */
  listPath: z.string().optional(),
  /** Set if no backup can have such a secret. */
  isFinal: z.boolean().optional(),
  /** What both paths were made of, if a KV engine matched. Absent from older executors. */
  location: locationSchema.optional(),
});

/** The result of a search in backups. */
export const searchResultSchema = z.union([
  z.object({ secret: secretSchema }),
  z.object({ miss: missSchema }),
]);

/** Where a backup has a secret. */
export type SecretLocation = Readonly<z.output<typeof locationSchema>>;
/** A secret in a backup, with its values. */
export type RecoveredSecret = Readonly<z.output<typeof secretSchema>>;
/** One version of it. */
export type RecoveredVersion = Readonly<z.output<typeof versionSchema>>;
/** Why a search found no secret, and which permission is needed to see that. */
export type Miss = Readonly<z.output<typeof missSchema>>;
/** See {@link searchResultSchema}. */
export type SearchResult = Readonly<z.output<typeof searchResultSchema>>;
