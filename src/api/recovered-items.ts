/**
 * What a search in backups has found of policies, transit keys and other items that are no KV secrets. It can have
 * private keys.
 */
import * as z from 'zod';
import { productSchema } from './product.ts';
import { olderBackupSchema, originSchema, valuesSchema } from './recovered.ts';

const nameSchema = z.object({
  /** The singular of its kind's noun. */
  kind: z.string(),
  /** Its API path, relative to the mount. */
  path: z.string(),
});

const contentsSchema = z
  .array(
    nameSchema.extend({
      content: z.unknown(),
      /** Fields that the backup has, and that `content` lacks. */
      lostFields: z.array(z.string()).readonly().optional(),
      /** Set if a sandbox of OpenBao has read it from a backup of Vault. */
      isReadByOpenBao: z.boolean().optional(),
    }),
  )
  .readonly();

const aliasSchema = z.object({
  of: z.enum(['entity', 'group']),
  id: z.string(),
  /** What the auth method calls it. For AppRole that is the role ID, so it is never shown. */
  name: z.string(),
  ownerId: z.string(),
  ownerName: z.string(),
  /** How its owner is restricted, as the end of a sentence. */
  restriction: z.string().optional(),
});

const dependentsSchema = z
  .object({
    /** With policies: the paths of the auth methods by their accessors. */
    accessors: z.record(z.string(), z.string()),
    /** The policies that have the accessor of the auth method, or the path of an issuer. */
    policies: z.array(z.object({ name: z.string(), word: z.string(), restricts: z.boolean() })).readonly(),
    /**
     * The accessor of an auth method. `aliases`, `unreadAliases`, `enforcements` and `hasConfig` are about that method
     * too.
     */
    accessor: z.string(),
    aliases: z.array(aliasSchema).readonly(),
    /** The number of its further aliases. */
    unreadAliases: z.int(),
    /** The names of the login enforcements that demand MFA of it. */
    enforcements: z.array(z.string()).readonly(),
    hasConfig: z.boolean(),
    /** With roles: the policies that they name and that have not expired, each with how it restricts them. */
    grantable: z
      .array(z.object({ name: z.string(), restriction: z.enum(['limits', 'overrides']).optional() }))
      .readonly(),
  })
  .partial();

/** See {@link RecoveredItems}. */
export const itemsSchema = z.object({
  /** What was asked for, from the root namespace. A folder has a trailing slash. */
  path: z.string(),
  namespace: z.string(),
  /** The API path of the mount in its namespace, such as `transit/`, `auth/approle/` or `sys/`. */
  mount: z.string(),
  /** The type of the mount, written as in `ItemKind.types`. */
  type: z.string(),
  mountId: z.string().optional(),
  /** The body of the request that enables a secrets engine. Absent for other mounts. */
  enable: valuesSchema.optional(),
  /** The body of the request that would enable an auth method, which a recovery never does. Absent for other mounts. */
  authSettings: valuesSchema.optional(),
  ...originSchema.shape,
  /** The server that made the backup. */
  maker: z.object({ product: productSchema.optional(), version: z.string().optional() }),
  /** Whether the user has named the backup. */
  isNamed: z.boolean(),
  items: contentsSchema,
  /** The settings of the engine that are outside the path. They are written only if it is enabled. */
  engineSettings: contentsSchema.optional(),
  /** The number of the mount's further items, outside the path. */
  others: z.int(),
  /** What depends on the IDs of the mount. Absent if it has no such IDs, or they cannot be read. */
  dependents: dependentsSchema.optional(),
  /** Items that the backup has, and that cannot come back. */
  unreadable: z.array(nameSchema.extend({ reason: z.string() })).readonly(),
  /** Older backups with further items of the folder, by their paths in the mount. */
  older: z.array(olderBackupSchema).readonly(),
  /** Older backups with the paths at which they have another item, which was created earlier. */
  recreated: z.array(olderBackupSchema).readonly(),
  /** Keys of the older backups that were not read for more. */
  unread: z.array(z.string()).readonly(),
});

/** One item or a folder of them in a backup, with their contents. */
export type RecoveredItems = Readonly<z.output<typeof itemsSchema>>;
/** The kind and the path of one item of {@link RecoveredItems}. */
export type ItemName = Readonly<z.output<typeof nameSchema>>;

/** What hangs on the IDs of a mount in a backup, which a new mount or issuer does not get. */
export type Dependents = Readonly<z.output<typeof dependentsSchema>>;

/** Links the logins of an auth method to an entity or a group. */
export type IdentityAlias = z.output<typeof aliasSchema>;
