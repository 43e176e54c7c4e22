/**
 * What `browse`, `changes`, `compare` and `recover` need to know about one kind of item that is no KV secret, such as a
 * policy or a transit key. `list` and `read` run in the executor, on a backup. `compare` and `write` run where the
 * user's token is.
 */
import type * as z from 'zod';
import type { RecoveredItems } from '../../api/recovered-items.ts';
import type { MountStorage, OpenedBackup, Values } from '../../archive/opened-backup.ts';
import type { Caution, Defect } from '../common/cautions.ts';
import type { LiveEngine } from '../live/mounts.ts';
import type { Capability, Permissions } from '../live/permissions.ts';
import type { LiveServer, Place } from '../live/server.ts';

/** A mount in a backup. */
export interface ItemSource extends Place {
  readonly backup: OpenedBackup;
  readonly storage: MountStorage;
}

/** A mount of the live server. */
export interface ItemTarget extends Place {
  readonly live: LiveServer;
  /** The program for printed commands. */
  readonly program?: 'bao' | 'vault' | undefined;
  /** Whether it is the mount that the backup was made of. A default value there is a change, and no gap. */
  readonly isOwn?: boolean | undefined;
  /** Whether the server is another product than the backup's, or older, or does not say. */
  readonly mayLackFields?: boolean | undefined;
  /** The mount as the server lists it. `isGone`: there is none yet, so nothing can be read from it. */
  readonly there?: LiveEngine | undefined;
  readonly isGone?: boolean | undefined;
  /** What else the search has found. */
  readonly found?: Pick<RecoveredItems, 'namespace' | 'mount' | 'dependents' | 'older'> | undefined;
  /** Decides which names outside the mount are shown. Undefined for a user who has the keys of the backups. */
  readonly permissions?: Permissions | undefined;
  /** For a write that takes long. */
  readonly log?: (line: string) => void;
}

/** One item with all that is needed to write it. */
export interface Item<Content> {
  /** Relative to the folder of its kind. In a {@link ItemTarget}, this is the name that it gets there. */
  readonly name: string;
  /** Differs from `name` only with `--to`. */
  readonly nameInBackup?: string;
  readonly content: Content;
}

/**
 * What the live server has in the place of an item.
 * - `missing`: nothing, or only a default. It is written.
 * - `incomplete`: a part of it, as after a killed run. The rest is written.
 * - `same`: all of it.
 * - `changed`: another value, which `--overwrite` replaces.
 * - `taken`: something else that is never replaced. The item is not back.
 * - `kept`: something else that is never replaced, and nothing is missing because of that.
 */
export type LiveState = 'missing' | 'incomplete' | 'same' | 'changed' | 'taken' | 'kept';

/** An item, held against the live server. */
export interface ItemComparison {
  readonly state: LiveState;
  /** Lines for the plan, such as how a text differs. They have no private key and no secret. */
  readonly details?: readonly string[] | undefined;
  /** With `changed`: what the live server has. The write is refused if that is no longer so. */
  readonly found?: unknown;
  /**
   * Rights that the token turned out to lack for the comparison. The item then counts as not permitted, whatever the
   * state.
   */
  readonly lacks?: readonly Right[];
  /** With `kept`: the server does not have it, and refuses it, because its time is over. */
  readonly hasExpired?: boolean;
  /** With `taken`: it is an earlier state of the same key, and has no version that the backup lacks. */
  readonly isBehind?: boolean;
  /** Fields that are set in the backup, and that this server does not have. They were not compared. */
  readonly dropped?: readonly string[];
}

/** A capability on an API path, relative to the mount. */
export type Right = readonly [Capability, string];

/** One kind of item. */
export interface ItemKind<Content = unknown> {
  /** What one and several are called. The singular also names the kind in JSON output, so it never changes. */
  readonly noun: readonly [one: string, many: string];
  /** The types of the mounts that have it. Those of auth methods begin with `auth/`. */
  readonly types: readonly string[];
  /** The API path of an item is that of its mount, this folder, and its name. */
  readonly folder: string;
  /** The folder at which the API lists such items, if that is another. */
  readonly listedAt?: string;
  /** The names that `--to` may give. The default is any without a slash. */
  readonly names?: RegExp;
  /** Whether a server turns a name into lower case. */
  readonly isLowerCase?: boolean;
  /**
   * Endings of an item's path at which the API has the rest of its content. A token has to be allowed to read those
   * too.
   */
  readonly parts?: readonly string[];
  /** Checks the content that an executor has sent to the plugin. */
  readonly schema: z.ZodType<Content>;
  /**
   * Whether such items have private keys. They then go only into a live server, and into another cluster only with
   * `--other-cluster`.
   */
  readonly hasPrivateKeys?: boolean;
  /** Whether such an item grants a login or further permissions. */
  readonly grantsAccess?: boolean;
  /** A kind that is written earlier, and that takes back some of what this one allows. */
  readonly restrictedBy?: ItemKind;
  /** Whether `read` needs `backup.readApi`, and so a sandbox. */
  readonly needsSandbox?: boolean;
  /** Why it comes back only with its whole mount, if that is so. */
  readonly onlyWithMount?: string;
  /** Whether it is a setting of its secrets engine, which also comes back if that is enabled for other items. */
  readonly isEngineSetting?: boolean;
  /** A field of its list and of its content by which it is known in a backup that has it under another name. */
  readonly identifiedBy?: string;
  /** Whether a server removes such items by itself, so that it is no loss if only older backups have them. */
  readonly expires?: boolean;

  /**
   * The items of a mount by their names, each with the fields that show a change. No sandbox is needed. The fields have
   * the names of the API. Their values are compared and never shown, and a recovered item has the same as its original.
   */
  list(source: ItemSource): Promise<Map<string, Values>>;
  /** @throws {UnreadableEntry} with the reason if this item cannot come back */
  read(source: ItemSource, name: string): Promise<Content>;
  /** The stored fields that are set, and that `read` does not return. @param listed as `list` has it */
  lostFields?(source: ItemSource, name: string, listed: Values): Promise<readonly string[]>;
  /**
   * When an item was created, in milliseconds since 1970, if a new one of the same name would hide it in later backups.
   */
  createdAt?(content: Content): number | undefined;
  /**
   * What has not come back with an item that was written, as sentences for the result.
   * @param write its mount, the state that it had right before, and whether no other item was written
   */
  limitsOf?(
    item: Item<Content>,
    write: Pick<ItemComparison, 'state'> & Omit<ItemTarget, 'live'> & { readonly isOnly: boolean },
  ): string | readonly string[] | undefined;
  /** What a token needs to compare and write an item, besides `read` on its path. */
  rights(item: Item<Content>, state: LiveState): readonly Right[];
  /** Changes nothing. It is called for the plan, right before `write`, and after it. */
  compare(target: ItemTarget, item: Item<Content>): Promise<ItemComparison>;
  /** For the plan: what hung on the old IDs of the items that will be written, or on that of their mount. */
  cautionsOf?(target: ItemTarget, items: readonly Item<Content>[]): Promise<Caution[]>;
  /** After all writes: what keeps items that the server has from working as they did. */
  defectsOf?(target: ItemTarget, items: readonly Item<Content>[]): Promise<Defect[]>;
  /**
   * Prepares the server for many writes of this kind, and cleans up after them.
   * @param writeAll rejects only if the run stops
   */
  around?(target: ItemTarget, count: number, writeAll: () => Promise<void>): Promise<void>;
  /**
   * Notes what no write may take from the mount. Kinds that have the same function share one call.
   * @returns a function that rejects if that is gone after all writes
   */
  readonly guard?: (target: ItemTarget) => Promise<() => Promise<void>>;
  /** Writes an item that is `missing`, `incomplete` or `changed`. A run may be killed between any two requests. */
  write(target: ItemTarget, item: Item<Content>, comparison: ItemComparison): Promise<void>;
  /**
   * Checks an item after its write, where `compare` would ask for too much or too little.
   * @param before what `write` was given
   */
  readBack?(target: ItemTarget, item: Item<Content>, before: ItemComparison): Promise<ItemComparison>;
}
