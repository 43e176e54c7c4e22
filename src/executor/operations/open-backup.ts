/** Opens backups to look into them: with the reader, and in a sandbox where the reader cannot. */
import type { VerifiedArchive } from '../../archive/archive.ts';
import { nameOf, withKey } from '../../archive/backup-names.ts';
import { type BackupFacts, requireFacts, sideOf } from '../../archive/facts.ts';
import type { OpenedBackup, ReadScope } from '../../archive/opened-backup.ts';
import { borrow } from '../../base/borrow.ts';
import { asFailure, type FailureCode } from '../../base/failure.ts';
import { countedChunks, type OnBytes } from '../../base/long-step.ts';
import { note, warning, type Words, words } from '../../base/words.ts';
import type { OpenedCore } from '../../reader/core.ts';
import { UnknownLayout, WrongKey } from '../../reader/failures.ts';
import type { Keys } from '../../reader/keys.ts';
import { readBackup, type SnapshotToRead } from '../../reader/read-backup.ts';
import { readPair } from '../../reader/read-pair.ts';
import { isUnloadable } from '../../sandbox/unloadable.ts';
import { wrongStaticKey } from '../../sandbox/wrong-key.ts';
import type { BackupToTry } from '../repository/select.ts';
import { type BackupToOpen, type FoundKeys, KeyFinder, type KeyFinderInput } from './backup-keys.ts';
import {
  requireSealOrKeys,
  type SandboxVisit,
  type UnsealedSandbox,
  warnOfForm,
  withUnsealedSandbox,
} from './open-sandbox.ts';
import { disabledSealAdvice, type SealSettings, type SettingsFor } from './open-settings.ts';

export type { BackupToOpen };

/** A backup to open, which need not have a manifest. */
export interface SearchedBackup extends Pick<BackupToTry, 'skipped'> {
  readonly manifest: BackupFacts;
}

type Read<T> = (backup: OpenedBackup) => Promise<T>;

/**
 * Opens a backup, and closes it when `read` is done. `read` must stay within the scope, and may be called more than
 * once.
 */
export type WithBackup = <T>(manifest: BackupFacts, scope: ReadScope, read: Read<T>) => Promise<T>;

/** A backup whose keys the reader has proven. */
export interface ProvenBackup extends Pick<OpenedCore, 'keyring'> {
  readonly facts: BackupFacts;
  readonly input: SnapshotToRead;
}

/**
 * What keys that open a backup show of it. If a sandbox has tried them, `proven` is missing, and the audit devices may
 * be.
 */
export interface TriedKeys {
  readonly proven?: ProvenBackup;
  readonly auditDevices?: OpenedCore['auditDevices'] | undefined;
}

/** What a {@link BackupOpener} works with. */
export interface OpenerInput extends KeyFinderInput {
  readonly sealFor: SettingsFor<SealSettings>;
  /** Whether every backup is opened in a sandbox. */
  readonly usesSandbox: boolean;
  readonly log: (line: Words) => void;
  readonly progress?: OnBytes;
}

/** One backup while it is opened. */
interface Opening extends BackupToOpen {
  readonly settings: SealSettings;
  /** Whether the warnings were logged, so that a sandbox after the reader does not repeat them. */
  hasWarned: boolean;
}

/** A backup with its keys, ready for the reader. */
interface Unlocked extends SnapshotToRead, FoundKeys {
  readonly opening: Opening;
}

/** Failures that mean that no sandbox has opened a backup, although the backup is whole. */
const OF_THE_SANDBOX: ReadonlySet<FailureCode> = new Set([
  'config',
  'network-open',
  'rehearsal-failed',
  'restore-refused',
]);

/**
 * Opens the backups of one run. Nothing is read from a backup before all of it is verified.
 *
 * Its methods fail with `config` for missing keys and wrong unseal keys, with `rehearsal-failed` if a seal does not
 * open a backup, and as `verify` does for a damaged one.
 */
export class BackupOpener {
  /** Why backups were opened in a sandbox after all, for a report. These notes were logged too. */
  readonly notes: Words[] = [];
  readonly #input: OpenerInput;
  readonly #keys: KeyFinder;

  constructor(input: OpenerInput) {
    this.#input = input;
    this.#keys = new KeyFinder(input);
  }

  /** As {@link WithBackup}. */
  async open<T>(backup: BackupToOpen, scope: ReadScope, read: Read<T>): Promise<T> {
    const opening = await this.#begin(backup);
    if (scope.needsApi === true) return this.#inSandbox(opening, read, undefined);
    return this.#readerOrSandbox(
      [opening],
      async () => {
        const unlocked = await this.#unlock(opening);
        const result = await readBackup(this.#counted(unlocked, opening), scope).catch(asWrongSeal([unlocked]));
        this.#accept(opening, result.archive, unlocked.used);
        return read(result.backup);
      },
      (cause) => this.#inSandbox(opening, read, cause),
    );
  }

  /**
   * Opens two backups to compare them, and calls `read` for each. It gets the policies and the latest versions of the
   * KV secrets, but secrets that are alike in both may be left out of both.
   */
  async openPair<T>(one: BackupToOpen, other: BackupToOpen, read: Read<T>): Promise<[T, T]> {
    const first = await this.#begin(one);
    const second = await this.#begin(other);
    return this.#readerOrSandbox<[T, T]>(
      [first, second],
      async () => {
        const unlocked = [await this.#unlock(first), await this.#unlock(second)] as const;
        const results = await readPair(this.#counted(unlocked[0], first), unlocked[1]).catch(asWrongSeal(unlocked));
        this.#accept(first, results[0].archive, unlocked[0].used);
        this.#accept(second, results[1].archive, unlocked[1].used);
        return [await read(results[0].backup), await read(results[1].backup)];
      },
      async (cause) => [await this.#inSandbox(first, read, cause), await this.#inSandbox(second, read, cause)],
    );
  }

  /** Proves that the keys open a backup. The reader needs only its beginning for that, so this does not verify it. */
  async tryKeys(backup: BackupToOpen): Promise<TriedKeys> {
    const opening = await this.#begin(backup);
    return this.#readerOrSandbox<TriedKeys>(
      [opening],
      async () => {
        const { facts, settings } = opening;
        const { used, keys, keyring, auditDevices } = await this.#keys.prove(opening, settings);
        this.#warnOfDisabledSeal(opening, used);
        const input = this.#counted({ ...this.#snapshotOf(opening), keys }, opening);
        return { auditDevices, proven: { facts, input, keyring } };
      },
      (cause) =>
        this.#withSandbox(opening, cause, async (sandbox) => ({
          auditDevices: await sandbox.readAuditDevices(),
        })),
    );
  }

  /**
   * Finds the keys of another snapshot without asking for any. Those of a static seal may be wrong.
   * @returns undefined if it needs a kind of key that was not given
   */
  async keysAtHand(other: BackupToOpen): Promise<Keys | undefined> {
    const settings = await this.#input.sealFor(other.facts, other.reader, { mayAsk: false });
    if ((settings.seal ?? settings.unsealKeys) === undefined) return undefined;
    return (await this.#keys.find(other, settings)).keys;
  }

  async #begin(backup: BackupToOpen): Promise<Opening> {
    const settings = await this.#input.sealFor(backup.facts, backup.reader);
    requireSealOrKeys(backup.facts, settings);
    return { ...backup, settings, hasWarned: false };
  }

  async #readerOrSandbox<T>(
    openings: readonly Opening[],
    withReader: () => Promise<T>,
    inSandbox: (cause?: UnknownLayout) => Promise<T>,
  ): Promise<T> {
    if (this.#input.usesSandbox) return inSandbox();
    try {
      return await withReader();
    } catch (error) {
      if (!(error instanceof UnknownLayout)) throw error;
      const names = openings.map(({ facts }) => nameOf(facts.key)).join(' and ');
      const text = words`opening ${names} in a sandbox, which takes longer: ${error.words}`;
      this.notes.push(text);
      this.#input.log(note(text));
      return inSandbox(error);
    }
  }

  async #unlock(opening: Opening): Promise<Unlocked> {
    return { opening, ...this.#snapshotOf(opening), ...(await this.#keys.find(opening, opening.settings)) };
  }

  #snapshotOf({ facts: { key, finished: time }, reader }: BackupToOpen): Omit<SnapshotToRead, 'keys'> {
    const chunks = async () => borrow(await reader.read(key, this.#input.signal, { borrowed: true }));
    return { key, time, chunks };
  }

  /** Makes reading a snapshot report its progress. Of two snapshots that are read side by side, only one is counted. */
  #counted(snapshot: SnapshotToRead, { facts }: BackupToOpen): SnapshotToRead {
    return {
      ...snapshot,
      chunks: async () => countedChunks(await snapshot.chunks(), this.#input.progress, facts.bytes),
    };
  }

  async #inSandbox<T>(opening: Opening, read: Read<T>, cause: UnknownLayout | undefined): Promise<T> {
    const { sandboxBackup } = await import('../inspect/sandbox-backup.ts');
    const { facts } = opening;
    return this.#withSandbox(opening, cause, async ({ access, clusterId }) => {
      const backup = sandboxBackup(access, { clusterId, time: facts.finished });
      return read({ ...backup, maker: sideOf(facts), sandbox: await access.node.health(access.signal) });
    });
  }

  /** @param cause why the reader has not read the backup */
  async #withSandbox<T>(
    opening: Opening,
    cause: UnknownLayout | undefined,
    use: (sandbox: UnsealedSandbox) => Promise<T>,
  ): Promise<T> {
    const { facts, reader, settings } = opening;
    const { sandboxFor, progress, signal } = this.#input;
    const explain = (error: unknown): never => {
      const failure = asFailure(error);
      if (isUnloadable(failure)) throw withKey(facts.key, failure);
      if (cause === undefined || !OF_THE_SANDBOX.has(failure.code)) throw error;
      throw failure.with({ message: words`${cause.words}, so it needs a sandbox: ${failure.words}`, cause: error });
    };
    const visit: SandboxVisit = {
      facts,
      settings: await Promise.try(() => sandboxFor(facts, settings)).catch(explain),
      chunks: async () => countedChunks(await reader.read(facts.key, signal), progress, facts.bytes),
      explain,
      accept: (archive, used) => this.#accept(opening, archive, used),
      signal,
    };
    return withUnsealedSandbox(visit, use);
  }

  /** Compares a verified backup with its manifest, and warns of what a restore of it would meet. */
  #accept(opening: Opening, archive: VerifiedArchive, used: SealSettings): void {
    const { facts, hasWarned } = opening;
    const { log } = this.#input;
    requireFacts(facts, archive);
    if (hasWarned) return;
    opening.hasWarned = true;
    warnOfForm(archive, log);
    this.#warnOfDisabledSeal(opening, used);
  }

  #warnOfDisabledSeal({ facts }: Opening, used: SealSettings): void {
    const advice = disabledSealAdvice(used);
    if (advice !== undefined)
      this.#input.log(warning(`backup ${nameOf(facts.key)} does not open with the servers' seal: ${advice}`));
  }
}

/**
 * For `catch`: turns a {@link WrongKey} into the failure for a wrong static key. Only the keys of a static seal reach
 * the reader untried.
 */
function asWrongSeal(backups: readonly Unlocked[]): (error: unknown) => never {
  return (error) => {
    const backup = error instanceof WrongKey && backups.find(({ key }) => key === error.key);
    if (!backup) throw error;
    requireFacts(backup.opening.facts, error.archive);
    const failure = wrongStaticKey(error.archive, backup.ids ?? []);
    throw backups.length === 1 ? failure : withKey(backup.key, failure);
  };
}
