/** The names that a backup has at a path, as `browse` finds them. They have no values. */
import * as z from 'zod';
import { locationSchema, missSchema } from './recovered.ts';

/** The kinds of entries that are not those of `recovery/kinds/`. */
export const ENTRY_KINDS = {
  namespace: 'namespace',
  mounts: 'secrets engine',
  auth: 'auth method',
  folder: 'folder',
  secret: 'secret',
} as const;

/**
 * - `sealed`, `locked`: a namespace that cannot be read.
 * - `unlisted`: a mount whose contents no kind knows.
 * - `deleted`, `destroyed`: the latest version of a secret. `empty`: a secret with metadata, but no version.
 * - `unreadable`: it is listed, but its metadata or its contents cannot be read.
 */
const stateSchema = z.enum(['sealed', 'locked', 'unlisted', 'deleted', 'destroyed', 'empty', 'unreadable']);

/** Why an entry has no contents to show: see {@link stateSchema}. */
export type EntryState = z.output<typeof stateSchema>;

const entrySchema = z.object({
  /** The path of the entry. It ends in a slash if the entry has names below it. */
  path: z.string(),
  /** One of {@link ENTRY_KINDS}, or the noun of a kind of item. */
  kind: z.string(),
  /** The type of a secrets engine or an auth method. */
  type: z.string().optional(),
  /** The version of a KV engine. */
  engine: locationSchema.shape.engine.optional(),
  state: stateSchema.optional(),
});

/** The request that would list some names on a live server. */
const requestSchema = z.union([
  /** The secrets engines or the auth methods of a namespace. */
  z.object({ namespace: z.string(), table: z.enum(['mounts', 'auth']) }),
  /** A folder of a KV engine. Its name is empty, or ends in a slash. */
  z.object({ folder: locationSchema }),
  /** An API path from the root namespace. */
  z.object({ list: z.string() }),
]);

/** One name in a backup. */
export type NameEntry = Readonly<z.output<typeof entrySchema>>;

/** An entry whose path is from the root namespace. With `--recursive` it has what is below it. */
export interface TreeEntry extends NameEntry {
  readonly below?: readonly NameList[] | undefined;
}

/** Names that one permission shows. */
export interface NameList {
  readonly request: z.output<typeof requestSchema>;
  readonly entries: readonly TreeEntry[];
}

const listSchema: z.ZodType<NameList> = z.object({
  request: requestSchema,
  entries: z.array(entrySchema.extend({ below: z.lazy(() => z.array(listSchema)).optional() })),
});

const namesSchema = z.object({
  /** Object key of the backup. */
  backup: z.string(),
  /** When that backup was started. */
  made: z.string(),
  /** All lists that can have something at the path, even if they are empty. */
  lists: z.array(listSchema).readonly(),
  /** What else a reader must know about the path, as a sentence. */
  note: z.string().optional(),
  /** Why nothing can be listed. The plugin decides who may see that. */
  failure: missSchema.shape.failure.optional(),
});

/** What a backup has at a path. */
export type Names = Readonly<z.output<typeof namesSchema>>;

/** Parses what an executor has sent; undefined if it is invalid. */
export function readNames(value: unknown): Names | undefined {
  return namesSchema.safeParse(value).data;
}
