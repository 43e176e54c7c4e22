import * as z from 'zod';
import { Failure } from '../base/failure.ts';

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

const locationSchema = z.object({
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
  /** Keys of newer backups that could not be searched. */
  damaged: z.array(z.string()).readonly(),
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
/** Why a search found no secret, and who may know that. */
export type Miss = Readonly<z.output<typeof missSchema>>;
/** See {@link searchResultSchema}. */
export type SearchResult = Readonly<z.output<typeof searchResultSchema>>;

/**
 * The version with a number, or the latest.
 * @throws {Failure} `config` if there is none
 */
export function chooseVersion(
  { path, versions }: RecoveredSecret,
  number: string | boolean | undefined,
): RecoveredVersion {
  const found =
    number === undefined ? versions[0] : versions.find(({ version }) => String(version) === number);
  if (found !== undefined) return found;
  const known = versions.map(({ version }) => version ?? 'one without a number').join(', ');
  throw new Failure('config', `--secret-version: ${path} has no version ${String(number)} in this backup`, {
    hint: `It has ${known}.`,
  });
}

/** Which versions there are, and what they have: never their values. */
export function describeSecret(secret: RecoveredSecret): string {
  const { path, backup, made, versions } = secret;
  const rows = versions.map(({ version, time = '', deleted, data }) => {
    const written = time === '' ? '' : `, written ${time.slice(0, 16).replace('T', ' ')} UTC`;
    const name = version === undefined ? 'its only version' : `version ${version}`;
    return `  ${name}${written}${deleted ? ', deleted' : ''}: ${describeKeys(data)}`;
  });
  return [
    `${path} in ${backup}, made ${made}`,
    ...rows,
    ...warningsAbout(secret).map((warning) => `  ${warning}`),
  ].join('\n');
}

/** Why the newest version that was found may not be the last one that was written. */
export function warningsAbout({ damaged, destroyedVersion }: RecoveredSecret): string[] {
  return [
    ...(destroyedVersion === undefined
      ? []
      : [
          `its latest version, ${destroyedVersion}, was destroyed: only an older backup can have it (--before)`,
        ]),
    ...damaged.map((key) => `${key} is newer, but damaged or unreadable: it may have had a later value`),
  ];
}

/** The keys of a secret's values, for a terminal. */
export function describeKeys(data: RecoveredVersion['data']): string {
  return Object.keys(data)
    .map((key) => key.replace(/\p{Cc}/gu, encodeURIComponent))
    .join(', ');
}
