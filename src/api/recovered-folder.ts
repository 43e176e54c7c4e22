import * as z from 'zod';
import {
  locationSchema,
  missSchema,
  olderBackupSchema,
  originSchema,
  secretSchema,
  valuesSchema,
} from './recovered.ts';
import { itemsSchema } from './recovered-items.ts';

const namesSchema = z.array(z.string()).readonly();

const folderSecretSchema = z.object({
  /** Relative to the folder. */
  name: z.string(),
  /** Number and time of its latest version, in KV version 2. */
  version: z.int().optional(),
  time: z.string().optional(),
  /** In KV version 2: when it was created, and when that version expires, if it does. */
  created: z.string().optional(),
  expires: z.string().optional(),
  /** The settings in its metadata that are not defaults. */
  metadata: valuesSchema,
  data: valuesSchema,
});

const engineSettingsSchema = z.object({
  /** The body of the request that enables the engine. */
  enable: valuesSchema,
  /** What is not a default in the `config` of KV version 2. */
  config: valuesSchema,
});

const folderSchema = locationSchema.extend({
  /** From the root namespace, with a trailing slash. The location's `name` has none. */
  path: z.string(),
  ...originSchema.shape,
  settings: engineSettingsSchema,
  secrets: z.array(folderSecretSchema).readonly(),
  /** Secrets whose latest version was deleted or destroyed in the backup. */
  deleted: namesSchema,
  /** Secrets and folders that OpenBao lists but does not return. */
  unreadable: namesSchema,
  /** The secrets of `unreadable` whose values are known anyway. */
  fileOnly: z.array(folderSecretSchema).readonly(),
  /** Whether a secret has the name of the folder. */
  hasNamesake: z.boolean(),
  older: z.array(olderBackupSchema).readonly(),
  /** Older backups, with the names that other secrets with other values had there. */
  recreated: z.array(olderBackupSchema).readonly(),
  /** Keys of older backups that were not read, although secrets were removed after them. */
  unchecked: namesSchema,
  /** Keys of the other backups that were not read. */
  unread: namesSchema,
  /**
   * With `rolledBackTo`: the secrets that may have other values in that backup. Absent if the user has named this one.
   */
  discarded: namesSchema.optional(),
  /** Key of a pre-restore backup that may have the engine. It was not read. */
  replaced: z.string().optional(),
  /** Secrets that were written after the backup, and that newer backups have as deleted. */
  deletedLater: namesSchema,
  /** Secrets of `deleted`, or removed since, that were written and deleted between the same two backups. */
  shortLived: namesSchema,
  /** Secrets of which a newer backup has a later version, as deleted. */
  outdated: z.array(z.object({ name: z.string(), backup: z.string() })).readonly(),
});

/** The result of a search in backups, for a secret, a folder, or other items. */
export const foundSchema = z.union([
  z.object({ items: itemsSchema }),
  z.object({ folder: folderSchema }),
  z.object({ secret: secretSchema }),
  z.object({ miss: missSchema }),
]);

/** A folder or a whole KV engine in a backup, with its values. */
export type RecoveredFolder = Readonly<z.output<typeof folderSchema>>;
/** One secret of a {@link RecoveredFolder}, in its latest version. */
export type FolderSecret = Readonly<z.output<typeof folderSecretSchema>>;
/** How the secrets engine of a {@link RecoveredFolder} was set up. */
export type EngineSettings = Readonly<z.output<typeof engineSettingsSchema>>;
/** See {@link foundSchema}. */
export type Found = Readonly<z.output<typeof foundSchema>>;
