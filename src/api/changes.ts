/** The result of `changes`. It has no value, and no digest of one. */
import * as z from 'zod';
import { parseJson } from '../base/json.ts';
import type { Words } from '../base/words.ts';
import { locationSchema, missSchema } from './recovered.ts';

const namesSchema = z.array(z.string()).readonly();
const timeSchema = z.iso.datetime();

/**
 * How a secret or an item stops being readable. `removed` is with all its versions, and `unmounted` with its engine or
 * auth method.
 */
const ENDINGS = ['deleted', 'destroyed', 'removed', 'unmounted'] as const;

const sourceSchema = z.object({
  /** The object key of the backup. */
  backup: z.string(),
  /** The version that has the values there. */
  version: z.int().optional(),
  /** Where that backup has the values, if their mount was moved afterwards, and is gone now. */
  path: z.string().optional(),
  /** Set if a restore has discarded the data of that backup. */
  isDiscarded: z.boolean().optional(),
});

const changeSchema = z.object({
  /**
   * Besides the endings:
   * - `existed`: the oldest backup that was read has it, and its engine keeps no times.
   * - `appeared`, `changed`: it got values, or other ones.
   * - `written`: it may have got other values. No backup has these, or the ones before.
   * - `restore`: a backup was restored. The changes that this made follow.
   */
  change: z.enum(['existed', 'appeared', 'changed', 'written', ...ENDINGS, 'restore']),
  /** When it happened, if that is known. */
  time: timeSchema.optional(),
  /**
   * Without `time`, the change happened between `after` and `before`. `after` is missing if no earlier backup was read.
   */
  after: timeSchema.optional(),
  before: timeSchema.optional(),
  /** The version in KV version 2. The versions up to `lastVersion` have the same values, or all lack them. */
  version: z.int().optional(),
  lastVersion: z.int().optional(),
  /**
   * The names of the fields that differ from the last values that a backup has. Missing if no backup has the new
   * values.
   */
  fields: z.object({ added: namesSchema, removed: namesSchema, changed: namesSchema }).optional(),
  /** The newest backup with the new values, and one that no restore has discarded if there is any. */
  recoverFrom: sourceSchema.optional(),
  /** For `restore`: the key of the backup, or the path of its file. */
  restored: z.string().optional(),
});

const unreadSchema = z.object({
  backup: z.string(),
  /** The code of the failure. */
  code: z.string(),
  problem: z.string(),
});

const changesSchema = z.object({
  /** From the root namespace. */
  path: z.string(),
  /** Set for an item that comes back only with its whole mount: the path of that mount. */
  onlyWithMount: z.string().optional(),
  /** The oldest first. */
  changes: z.array(changeSchema).readonly(),
  /** The backups that were read, the oldest first, and when they were finished. */
  backups: z.array(z.object({ backup: z.string(), time: timeSchema, isDiscarded: z.boolean().optional() })).readonly(),
  /** The backups that do not show whether they have the path, the oldest first. */
  unread: z.array(unreadSchema).readonly(),
  /** Key of the newest backup in the same period that is of another cluster. None of those was read. */
  otherCluster: z.string().optional(),
});

const followedSchema = z.object({
  result: changesSchema,
  /** Why the path cannot be followed. */
  refusal: missSchema.shape.failure.optional(),
  /** Set if a backup has a folder at the path. */
  isFolder: z.boolean(),
  /**
   * What a token must be allowed to read: the path in each KV engine that has served it, and its API path in other
   * mounts.
   */
  locations: z.array(locationSchema).readonly(),
  readPaths: namesSchema,
});

const progressSchema = z.object({ backup: z.string(), number: z.int(), total: z.int() });

/** One of {@link ENDINGS}. */
export type Ending = (typeof ENDINGS)[number];
/** A backup to recover values from. */
export type ChangeSource = Readonly<z.output<typeof sourceSchema>>;
/** One thing that has happened to a secret or an item. */
export type PathChange = Readonly<z.output<typeof changeSchema>>;
/** A backup that could not be read at a path. */
export interface UnreadBackup extends Readonly<Omit<z.output<typeof unreadSchema>, 'problem'>> {
  readonly problem: Words;
}
/** What the backups show of one path. */
export interface PathChanges extends Readonly<Omit<z.output<typeof changesSchema>, 'unread'>> {
  readonly unread: readonly UnreadBackup[];
}
/** The {@link PathChanges} of a path, with what the plugin needs to decide who may see them. */
export interface Followed extends Readonly<Omit<z.output<typeof followedSchema>, 'result'>> {
  readonly result: PathChanges;
}
/**
 * The backup that is being read. For the plugin, the executor writes each to its standard error as one line of JSON.
 */
export type ChangesProgress = Readonly<z.output<typeof progressSchema>>;

/** The field `followed` of a report; undefined if it has another form. */
export function readFollowed(value: unknown): Followed | undefined {
  return followedSchema.safeParse(value).data;
}

/** The progress in a line; undefined if it is something else. */
export function readProgress(line: string): ChangesProgress | undefined {
  return progressSchema.safeParse(parseJson(line)).data;
}
