import type { Miss } from '../../../api/recovered.ts';
import { asFailure, type Failure } from '../../../base/failure.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import type { OpenedBackup, Scope } from '../../../archive/opened-backup.ts';
import type { Absence, DeletedVersions } from '../../inspect/locate.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { SandboxCandidate, WithBackup } from '../open-backup.ts';
import type { Rollback } from './discarded.ts';
import { PathHistory } from './history.ts';
import { words, warning, type Words } from '../../../base/words.ts';
import { problemOf, withKey, nameOf } from '../../../archive/backup-names.ts';

/** What a search in backups works with. */
export interface SearchInput {
  /** The newest first. */
  readonly backups: AsyncIterable<SandboxCandidate> | Iterable<SandboxCandidate>;
  readonly withBackup: WithBackup;
  /** Finds the key of a pre-restore backup that may have the path. */
  readonly findReplaced?: (mayHave?: (backup: BackupFacts) => boolean) => Promise<string | undefined>;
  /** Finds the restore that has discarded the data of a backup. */
  readonly findRolledBack?: (backup: BackupFacts) => Promise<Rollback | undefined>;
  /** Whether the user has named the only backup. */
  readonly isNamed?: boolean;
  readonly log: (line: Words) => void;
}

/** The backup at which a search has ended. A sealed or locked namespace ends it too, since older backups could have outdated values. */
export interface Hit<T> {
  readonly found: T | Extract<Absence, { closed: unknown }>;
  readonly manifest: BackupFacts;
  /** The cluster that it was made of. */
  readonly clusterId: string;
}

type Outcome<T> = Hit<T> | 'miss' | 'damaged';

/** Finds the newest backup that has a path, with as few sandboxes as the manifests allow. Damaged backups are skipped and named. */
export class BackupSearch<T extends object> {
  readonly history = new PathHistory();
  /** What the backups that lack the path have shown, in the order in which they were opened. */
  readonly misses = new Map<BackupFacts, Partial<Miss>>();
  /** What these backups have of a folder as deleted. */
  readonly deletedVersions = new Map<BackupFacts, DeletedVersions | undefined>();
  readonly #input: SearchInput;
  readonly #scope: Scope;
  readonly #look: (backup: OpenedBackup) => Promise<T | Absence>;
  readonly #source: AsyncGenerator<SandboxCandidate>;
  readonly #candidates: SandboxCandidate[] = [];
  readonly #damaged = new Map<BackupFacts, Failure>();
  /** Why the list of backups has ended early. It matters only if no listed backup has the path. */
  #listFailure: Failure | undefined;

  constructor(input: SearchInput, scope: Scope, look: (backup: OpenedBackup) => Promise<T | Absence>) {
    this.#input = input;
    this.#scope = scope;
    this.#look = look;
    this.#source = (async function* () {
      yield* input.backups;
    })();
  }

  /** @returns undefined if no backup has the path */
  async run(): Promise<Hit<T> | undefined> {
    const first = await this.#source.next();
    if (first.done === true) return undefined;
    this.#add(first.value);
    const outcome = await this.#open(first.value.manifest);
    if (typeof outcome === 'object') return outcome;
    if (this.misses.get(first.value.manifest)?.isFinal === true) return undefined;
    const backups = await this.backups();
    const hit = (await this.#searchChanges(backups)) ?? (await this.#searchRest(backups));
    if (hit === undefined && this.#listFailure !== undefined) throw this.#listFailure;
    return hit;
  }

  /** All usable backups, the newest first. */
  async backups(): Promise<BackupFacts[]> {
    try {
      for await (const candidate of this.#source) this.#add(candidate);
    } catch (error) {
      this.#listFailure = asFailure(error);
      if (this.#listFailure.code !== 'object-missing') throw error;
    }
    return this.#candidates.map(({ manifest }) => manifest);
  }

  /** The usable backups that are newer than one of them, the newest first. */
  newerThan(backup: BackupFacts): BackupFacts[] {
    const backups = this.#candidates.map(({ manifest }) => manifest);
    return backups.slice(0, backups.indexOf(backup));
  }

  /** The usable backups that are older than one of them, the newest first. */
  async olderThan(backup: BackupFacts): Promise<BackupFacts[]> {
    const backups = await this.backups();
    return backups.slice(backups.indexOf(backup) + 1);
  }

  /** The backups that could not be searched, by their keys: all, or those that are newer than one. */
  damaged(newerThan?: BackupFacts): Map<string, Failure> {
    const found = new Map<string, Failure>();
    for (const { manifest, skipped } of this.#candidates) {
      for (const { key, failure } of skipped) found.set(key, failure);
      if (manifest === newerThan) break;
      const failure = this.#damaged.get(manifest);
      if (failure !== undefined) found.set(manifest.key, failure);
    }
    return found;
  }

  #add(candidate: SandboxCandidate): void {
    this.#candidates.push(candidate);
    for (const { key, failure } of candidate.skipped) this.#warn(key, failure);
  }

  /** Opens the first and the last of each series of backups whose manifests are alike. */
  async #searchChanges(backups: readonly BackupFacts[]): Promise<Hit<T> | undefined> {
    let rest = backups;
    for (let [first] = rest; first !== undefined; [first] = rest) {
      const newest = first;
      const outcome = await this.#open(newest);
      if (typeof outcome === 'object') return outcome;
      rest = rest.slice(1);
      const end = outcome === 'miss' ? rest.findIndex((each) => !this.history.isAlike(newest, each)) : 0;
      const series = end === -1 ? rest : rest.slice(0, end);
      const hit = await this.#bisect(series);
      if (hit !== undefined) return hit;
      rest = rest.slice(series.length);
    }
    return undefined;
  }

  /** The newest of a series that has the path, if its oldest has it. */
  async #bisect(series: readonly BackupFacts[]): Promise<Hit<T> | undefined> {
    let hit: Hit<T> | undefined;
    let rest = series;
    for (;;) {
      const at = hit === undefined ? rest.length - 1 : Math.floor(rest.length / 2);
      const backup = rest[at];
      if (backup === undefined) return hit;
      const outcome = await this.#open(backup);
      if (outcome === 'damaged') rest = rest.toSpliced(at, 1);
      else if (outcome === 'miss') rest = rest.slice(at + 1);
      else [hit, rest] = [outcome, rest.slice(0, at)];
    }
  }

  /** Equal counts do not rule out a secret that took the place of another one for a while. */
  async #searchRest(backups: readonly BackupFacts[]): Promise<Hit<T> | undefined> {
    const rest = backups.filter((each) => !this.misses.has(each) && !this.#damaged.has(each));
    const isWrongPath = this.misses.values().some(({ failure }) => failure !== undefined);
    if (rest.length === 0 || isWrongPath) return undefined;
    this.#input.log(
      warning(`not found so far: check the path. The other ${rest.length} backups are unlikely to have it`),
    );
    for (const backup of rest) {
      const outcome = await this.#open(backup);
      if (typeof outcome === 'object') return outcome;
    }
    return undefined;
  }

  async #open(manifest: BackupFacts): Promise<Outcome<T>> {
    if (this.misses.has(manifest)) return 'miss';
    if (this.#damaged.has(manifest)) return 'damaged';
    const total = this.#candidates.length;
    const number = this.#candidates.findIndex((each) => each.manifest === manifest) + 1;
    this.#input.log(
      `looking into ${nameOf(manifest.key)}${total === 1 ? '' : ` (backup ${number} of ${total})`}`,
    );
    try {
      const { found, clusterId } = await this.#input.withBackup(manifest, this.#scope, async (backup) => ({
        found: await this.#look(backup),
        clusterId: backup.clusterId,
      }));
      if (!('miss' in found)) return { found, manifest, clusterId };
      this.misses.set(manifest, found.miss);
      this.deletedVersions.set(manifest, found.deletedVersions);
      this.history.learn(manifest, found.miss.location?.mountId);
      return 'miss';
    } catch (error) {
      const failure = asFailure(error);
      if (!isDamage(error)) throw number === 1 ? error : withKey(manifest.key, failure);
      this.#warn(manifest.key, failure);
      this.#damaged.set(manifest, failure);
      return 'damaged';
    }
  }

  #warn(key: string, failure: Failure): void {
    this.#input.log(warning(words`${key} is skipped: ${problemOf(failure, key)}`));
  }
}
