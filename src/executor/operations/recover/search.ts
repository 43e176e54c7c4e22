import type { Miss, Origin } from '../../../api/recovered.ts';
import { nameOf, objectProblem, withKey } from '../../../archive/backup-names.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import { type OpenedBackup, type ReadScope, UnreadableEntry } from '../../../archive/opened-backup.ts';
import { asFailure, type Failure, unlessInterrupted } from '../../../base/failure.ts';
import { warning, type Words, words } from '../../../base/words.ts';
import { listMounts, namespaceIdsAlong } from '../../inspect/all-mounts.ts';
import type { NotInBackup } from '../../inspect/locate.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { SearchedBackup, WithBackup } from '../open-backup.ts';
import type { Rollback } from './discarded.ts';
import { chooseToCheck } from './manifests.ts';

/** What a search in backups works with. */
export interface SearchInput {
  /** The backups to search, newest first. */
  readonly backups: AsyncIterable<SearchedBackup> | Iterable<SearchedBackup>;
  readonly withBackup: WithBackup;
  /** Finds the key of a pre-restore backup that may have the path. */
  readonly findReplaced?: (mayHave?: (backup: BackupFacts) => boolean) => Promise<string | undefined>;
  /** Finds the restore that has discarded the data of a backup. */
  readonly findRolledBack?: (backup: BackupFacts) => Promise<Rollback | undefined>;
  /** Finds the key of a backup of other servers, if either those or the servers of this backup are a clone. */
  readonly findOfOtherServers?: (backup: BackupFacts) => Promise<string | undefined>;
  /** Whether the user has named the only backup. */
  readonly isNamed?: boolean;
  readonly log: (line: Words) => void;
}

/** A backup that can be searched. */
export interface Backup extends SearchedBackup {
  /** Set if a restore has discarded its data. */
  readonly rollback: Rollback | undefined;
}

/** What a backup has at the path. */
export interface Hit<T> {
  readonly found: T;
  readonly backup: Backup;
  /** The cluster that it was made of. */
  readonly clusterId: string;
  /** The mounts of the backup. They are read with the path only, and not for other questions. */
  readonly mounts?: Origin['mounts'];
  readonly namespaceIds?: Origin['namespaceIds'];
}

type Missing = Extract<NotInBackup, { miss: unknown }>;

/** Adds its backup to the miss for a path that only a restore brings back. */
function withOrigin(found: Missing, { backup, clusterId, namespaceIds }: Hit<unknown>): Missing {
  if (found.unrecoverable === undefined) return found;
  const unrecoverable = { ...found.unrecoverable, backup: backup.manifest.key, clusterId, namespaceIds };
  return { ...found, miss: { ...found.miss, unrecoverable } };
}

/** Reads backups for one path, one after the other. Damaged ones are skipped and named. */
export class BackupSearch<T extends object> {
  readonly input: SearchInput;
  /** The backups of the search, newest first. */
  readonly backups: readonly Backup[];
  /** The order of the search: the newest first, and those that a restore has discarded last. */
  readonly order: readonly Backup[];
  /** What the backups that lack the path have shown, in the order in which they were read. */
  readonly misses = new Map<Backup, Missing>();
  /** The backups that are damaged, or in which the entry at the path is. */
  readonly failures = new Map<Backup, Failure>();
  readonly scope: ReadScope;
  /** The mounts of the first backup that was read. */
  firstMounts: Origin['mounts'];
  readonly #look: (backup: OpenedBackup) => Promise<T | NotInBackup>;
  /** Why the list of backups has ended early. It matters only if no listed backup has the path. */
  #listFailure: Failure | undefined;

  private constructor(
    input: SearchInput,
    backups: readonly Backup[],
    scope: ReadScope,
    look: (backup: OpenedBackup) => Promise<T | NotInBackup>,
  ) {
    this.input = input;
    this.backups = backups;
    this.order = backups.toSorted((a, b) => Number(!!a.rollback) - Number(!!b.rollback));
    this.scope = scope;
    this.#look = look;
  }

  /** Lists the backups, and reads none. */
  static async start<T extends object>(
    input: SearchInput,
    scope: ReadScope,
    look: (backup: OpenedBackup) => Promise<T | NotInBackup>,
  ): Promise<BackupSearch<T>> {
    const backups: Backup[] = [];
    let failure: Failure | undefined;
    try {
      for await (const each of input.backups)
        backups.push({ ...each, rollback: await input.findRolledBack?.(each.manifest) });
    } catch (error) {
      failure = asFailure(error);
      if (backups.length === 0 || failure.code !== 'object-missing') throw error;
    }
    const search = new BackupSearch(input, backups, scope, look);
    search.#listFailure = failure;
    return search;
  }

  /**
   * Finds the first backup that has the path. A sealed or locked namespace ends the search too, since older backups
   * could have outdated values. Once a backup has something else at the path, such as a folder, the others are read
   * only if a sample has the path.
   */
  async first(): Promise<Hit<T | Exclude<NotInBackup, Missing>> | undefined> {
    const hit = await this.#firstOf(this.order, { maySample: true });
    if (hit === undefined && this.#listFailure !== undefined) throw this.#listFailure;
    return hit;
  }

  async #firstOf(
    backups: readonly Backup[],
    { maySample }: { readonly maySample: boolean },
  ): ReturnType<BackupSearch<T>['first']> {
    let sample: ReadonlySet<Backup> | undefined;
    const leftOut: Backup[] = [];
    for (const backup of backups) {
      if (sample?.has(backup) === false) {
        leftOut.push(backup);
        continue;
      }
      const hit = await this.read(backup);
      if (hit === undefined) continue;
      const { found } = hit;
      if (!('miss' in found)) return (await this.#firstOf(leftOut, { maySample: false })) ?? { ...hit, found };
      this.misses.set(backup, withOrigin(found, hit));
      if (found.miss.isFinal === true) break;
      if (maySample) sample ??= this.#sampleAfter(backup, found.miss);
    }
    return undefined;
  }

  #sampleAfter(backup: Backup, { failure, location }: Partial<Miss>): Set<Backup> | undefined {
    return failure && chooseToCheck(this.backups, this.after(backup), location?.mountId);
  }

  /** The backups that follow one in the order of the search. */
  after(backup: Backup): Backup[] {
    return this.order.slice(this.order.indexOf(backup) + 1);
  }

  /** The backups that are newer than one, the newest first. */
  newerThan(backup: Backup): Backup[] {
    return this.backups.slice(0, this.backups.indexOf(backup));
  }

  /**
   * Reads the path in a backup.
   * @param purpose begins the line of progress
   * @returns undefined if the backup or that entry is damaged
   */
  async read(backup: Backup, purpose = 'looking into'): Promise<Hit<T | NotInBackup> | undefined> {
    let mounts: Origin['mounts'];
    let namespaceIds: Origin['namespaceIds'];
    const look = async (opened: OpenedBackup): Promise<T | NotInBackup> => {
      const found = await this.#look(opened);
      // A table of another namespace that cannot be read must not keep the path from coming back.
      if (!('miss' in found) || this.firstMounts === undefined)
        mounts = await listMounts(opened).catch(unlessInterrupted);
      this.firstMounts ??= mounts;
      if ('path' in this.scope && (!('miss' in found) || found.unrecoverable !== undefined))
        namespaceIds = await namespaceIdsAlong(opened, this.scope.path).catch(unlessInterrupted);
      return found;
    };
    const hit = await this.readWith(look, backup, purpose);
    return hit && { ...hit, mounts, namespaceIds };
  }

  /** As {@link read}, with another question. */
  async readWith<U>(
    look: (backup: OpenedBackup) => Promise<U>,
    backup: Backup,
    purpose: string,
  ): Promise<Hit<U> | undefined> {
    const { key } = backup.manifest;
    for (const each of backup.skipped) this.#warn(each.key, each.failure);
    const number = this.backups.indexOf(backup) + 1;
    const total = this.backups.length;
    this.input.log(`${purpose} ${nameOf(key)}${total === 1 ? '' : ` (backup ${number} of ${total})`}`);
    try {
      return await this.input.withBackup(backup.manifest, this.scope, async (opened) => ({
        found: await look(opened),
        backup,
        clusterId: opened.clusterId,
      }));
    } catch (error) {
      const failure = asFailure(error);
      if (!isDamage(error) && !(error instanceof UnreadableEntry)) throw number === 1 ? error : withKey(key, failure);
      this.#warn(key, failure);
      this.failures.set(backup, failure);
      return undefined;
    }
  }

  /** The backups that could not be searched, by their keys: all, or those that may have a later value than one. */
  damaged(newerThan?: Backup): Map<string, Failure> {
    const found = new Map<string, Failure>();
    const isOut = (backup?: Backup): boolean =>
      newerThan !== undefined && newerThan.rollback === undefined && backup?.rollback !== undefined;
    for (const [at, backup] of this.backups.entries()) {
      // A restore that has discarded a backup has also discarded the unusable ones just before it.
      if (!isOut(this.backups[at - 1])) for (const { key, failure } of backup.skipped) found.set(key, failure);
      if (backup === newerThan) break;
      const failure = this.failures.get(backup);
      if (failure !== undefined && !isOut(backup)) found.set(backup.manifest.key, failure);
    }
    return found;
  }

  #warn(key: string, failure: Failure): void {
    this.input.log(warning(words`${key} is skipped: ${objectProblem(failure, key)}`));
  }
}
