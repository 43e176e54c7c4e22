/** Finds the backup that a command asks for: by its key, by its short ID, or as `latest`. */
import { firstLosses, lossesInOneLine } from '../../api/losses.ts';
import type { ReportedVerdict } from '../../api/report.ts';
import { about, nameToRestore, objectProblem } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { Failure } from '../../base/failure.ts';
import { byPlace, joinWords, sentences, type Words, words } from '../../base/words.ts';
import { canBeLatest, type ListedBackup } from '../../history/backup.ts';
import { type History, isAfter, openRestores } from '../../history/history.ts';
import { earlierBackups, findMisdated, latestBackup, misdatedMessage } from '../../history/latest.ts';
import { listKeptLosses } from '../../history/losses.ts';
import { sharesNoMember } from '../../history/raft-log.ts';
import {
  type Doubt,
  doubtsOfRestores,
  evaluateLatest,
  type LatestQuery,
  type LatestVerdict,
  messagesBesidesPredecessors,
} from '../../history/verdict.ts';
import { LIST_COMMAND } from '../../printed/executor.ts';
import type { Catalogue, Unusable } from './catalogue.ts';
import { resolveShortId } from './find-by-id.ts';
import { overwrittenMessage } from './lost-backups.ts';
import { missingManifest } from './manifest-io.ts';
import { ambiguousMessage, latestOfEach, offerToAccept, unusablePredecessorNote } from './predecessor.ts';
import { LatestRefused, toReportedVerdict } from './reported-verdict.ts';
import type { Repository } from './repository.ts';
import { hintForEmpty } from './unlisted.ts';
import { type BackupHistory, futureBackups, mayBeRunning, newerUnusable, unusableOnWayBack } from './unusable.ts';

/** The word that stands for the newest backup of a cluster. */
export const LATEST = 'latest';

const NAME_ONE = words`Name the backup that you want${byPlace({ kubernetes: ' (source.key of an OpenBaoRestore)' })}.`;

/** A backup that {@link selectBackup} has found. */
export interface ResolvedBackup {
  readonly key: string;
  /** The backup's manifest. It is absent only if `withoutManifest` allowed that, or for a snapshot file without one. */
  readonly manifest?: BackupManifest;
  /** The doubts about the backup. Set only if `latest` was asked for. */
  readonly doubts?: readonly Doubt[];
  /** The verdict for the report. Set only if `latest` was asked for and is in doubt. */
  readonly verdict?: ReportedVerdict | undefined;
}

/** The options that say which backup a command wants, and how it treats doubts. */
export interface BackupQuery extends LatestQuery {
  /** The key of an object, a short ID, or {@link LATEST}. */
  readonly wanted: string;
  /** Whether to accept a snapshot whose manifest is missing or invalid. */
  readonly withoutManifest: boolean;
  /**
   * Whether a predecessor's backups only cause a warning. This is for commands that test the current cluster's backups.
   */
  readonly ignorePredecessor?: boolean;
  /** Receives warnings that do not prevent the selection. */
  readonly warn?: (warning: Words) => void;
  /** Makes the error for doubts about `latest`, for a command that replaces data. Without it, doubts are warnings. */
  readonly refusal?: ((doubts: readonly Doubt[]) => Failure) | undefined;
  /** Asks the servers who they are. It is called only if the backups come from several sets of servers. */
  readonly askServers?: (() => Promise<Pick<LatestQuery, 'raftAddress' | 'clusterId'>>) | undefined;
}

/** The next backup to try, on the way from `latest` to older backups. */
export interface BackupToTry {
  readonly manifest: ListedBackup;
  /**
   * The unusable backups between this backup and the one tried before it, newest first. The caller has to report them.
   */
  readonly skipped: readonly Unusable[];
}

/**
 * Finds the backup that a command asks for. For `latest`, it never falls back to an older backup if a newer one is
 * unusable.
 * @throws {Failure} `object-missing`; `not-a-backup` for an object without a manifest; the error of a newer backup that
 *   is unusable; `config` if more than one backup can be meant
 */
export async function selectBackup(
  repository: Repository,
  selector: BackupQuery,
  signal: AbortSignal,
): Promise<ResolvedBackup> {
  if (selector.wanted !== LATEST) return selectByKey(repository, selector, signal);
  const history = await listForLatest(repository, selector, signal);
  const { manifest, skipped, doubts, verdict } = selectLatest(
    repository,
    history,
    await withServers(history, selector),
  );
  const { overwritten } = await repository.readChanges(selector.now, signal);
  if (overwritten !== undefined) selector.warn?.(overwrittenMessage(overwritten));
  const [newer] = skipped;
  if (newer === undefined) return { key: manifest.key, manifest, doubts, verdict: verdict?.doubt && verdict };

  const code = newer.reason === 'unreadable' ? 'store-forbidden' : newer.failure.code;
  const failure = new Failure(
    code,
    joinWords([
      words`${newer.key} is newer than ${nameToRestore(manifest.key)}, and cannot be used: `,
      words`${objectProblem(newer.failure, newer.key)}`,
    ]),
    {
      hint: olderHint(manifest, newer.failure.hintWords, nameToRestore(manifest.key)),
      cause: newer.failure,
    },
  );
  throw new LatestRefused(failure, verdict);
}

/**
 * Yields the backup that a command asks for. For `latest`, all older backups of that cluster follow, newest first.
 * Unlike {@link selectBackup}, it continues past unusable backups, and names them in `skipped`.
 * @throws {Failure} as {@link selectBackup} does, if there is no usable backup at all or more than one can be meant
 */
export async function* backupsToTry(
  repository: Repository,
  selector: BackupQuery,
  signal: AbortSignal,
): AsyncGenerator<BackupToTry> {
  if (selector.wanted !== LATEST) {
    const { manifest } = await selectByKey(repository, selector, signal);
    if (manifest !== undefined) yield { manifest, skipped: [] };
    return;
  }
  const history = await listForLatest(repository, selector, signal);
  const latest = selectLatest(repository, history, selector);
  yield latest;
  const unusableBetween = unusableOnWayBack(history, latest.manifest, selector);
  let previous = latest.manifest;
  for (const manifest of earlierBackups(history.backups, previous, selector)) {
    yield { manifest, skipped: unusableBetween(manifest, previous) };
    previous = manifest;
  }
}

/**
 * Returns warnings about a backup that an error suggests, if a restore has since replaced its data. They have to be
 * shown with the suggestion, since restoring that backup by its key skips these checks.
 */
export function notesOnOffered(history: History, offered: ListedBackup): string[] {
  const next = history.backups.find(
    (backup) => backup.key > offered.key && canBeLatest(backup) && backup.cluster.id === offered.cluster.id,
  );
  const restores = openRestores(history, offered).filter((restore) => next === undefined || !isAfter(restore, next));
  return doubtsOfRestores(history, offered, restores).map(({ message }) => message);
}

/**
 * Adds the suggestion of an older backup to the hint for an unusable backup.
 * @param name how the hint names the older backup. A short ID is enough only if the settings name the backup's folder.
 */
export function olderHint({ key }: BackupManifest, hint?: Words, name: Words = key): Words {
  return sentences(hint, words`The next older backup is ${name}: to use it, name it instead.`);
}

async function selectByKey(
  repository: Repository,
  selector: BackupQuery,
  signal: AbortSignal,
): Promise<ResolvedBackup> {
  const key = await resolveShortId(repository, selector.wanted.replace(/^\/+/, ''), signal);
  const manifest = await repository.readManifest(key, signal).catch((error: unknown) => {
    const isInvalid = error instanceof Failure && ['not-a-backup', 'object-archived'].includes(error.code);
    // Without the permission to list, S3 reports a missing manifest as forbidden.
    const mayBeMissing = selector.withoutManifest && error instanceof Failure && error.code === 'store-forbidden';
    if (!isInvalid && !mayBeMissing) throw error;
    if (!selector.withoutManifest) {
      const hint = error.hintWords ?? 'To verify and use the snapshot anyway, add --without-manifest.';
      throw error.with({ hint, cause: error });
    }
    selector.warn?.(words`ignoring the manifest: ${error.words}`);
    return undefined;
  });
  if (manifest !== undefined) return { key, manifest };
  if (!(await repository.exists(key, signal))) {
    throw new Failure('object-missing', about(key, `no such object in ${repository.url}`), {
      hint: words`To see the backups that are there: ${LIST_COMMAND}`,
    });
  }
  if (selector.withoutManifest) return { key };
  throw missingManifest(key);
}

/**
 * Lists the backups, and makes sure that the manifest of the latest one comes from the store and not just from the
 * index.
 */
async function listForLatest(repository: Repository, query: LatestQuery, signal: AbortSignal): Promise<Catalogue> {
  const catalogue = await repository.list(signal);
  const latest = latestBackup(catalogue.backups, query.now, query);
  const isConfirmed = latest === undefined || (await repository.confirm([latest.key], signal));
  return isConfirmed ? catalogue : repository.list(signal);
}

/** Adds the identity of the named servers, if some backup shares no member with the latest one. */
async function withServers({ backups }: History, selector: BackupQuery): Promise<BackupQuery> {
  const latest = latestBackup(backups, selector.now, selector);
  const isNeeded = latest !== undefined && backups.some((backup) => sharesNoMember(backup, latest));
  return isNeeded ? { ...selector, ...(await selector.askServers?.()) } : selector;
}

/** Returns the latest usable backup for a query, with the newer unusable backups that it skips. */
function latestUsable(history: BackupHistory, query: LatestQuery): BackupToTry | undefined {
  const manifest = latestBackup(history.backups, query.now, query);
  if (manifest === undefined) return undefined;
  const skipped = newerUnusable(history, manifest, query).filter((unusable) => !mayBeRunning(unusable, query.now));
  return { manifest, skipped };
}

/** Finds `latest`, and then refuses it or warns about it. The most important reasons are checked first. */
function selectLatest(
  repository: Repository,
  history: Catalogue,
  selector: BackupQuery,
): BackupToTry & Required<Pick<ResolvedBackup, 'doubts' | 'verdict'>> {
  const found = latestUsable(history, selector);
  const evaluated = evaluateLatest(history, selector);
  const verdict = toReportedVerdict(history, selector, evaluated);
  if (found === undefined) throw new LatestRefused(noBackupFailure(repository, history, selector), verdict);
  const { doubts } = evaluated;
  const ambiguous = predecessorFailure(history, evaluated, selector) ?? replacedClusterFailure(evaluated, selector);
  if (ambiguous !== undefined) throw new LatestRefused(ambiguous, verdict, { isAmbiguous: true });
  if (doubts.length > 0 && selector.refusal) throw new LatestRefused(selector.refusal(doubts), verdict);
  for (const message of messagesBesidesPredecessors(evaluated)) selector.warn?.(message);
  const misdated = findMisdated(history, found.manifest, selector.before);
  if (misdated !== undefined) {
    const hint = 'A clock was probably wrong. Name the backup that you want, or make a new backup.';
    const failure = new Failure('config', misdatedMessage(found.manifest, misdated), { hint });
    throw new LatestRefused(failure, verdict, { isAmbiguous: true });
  }
  warnOfOthers(history, found, evaluated, selector);
  if (selector.refusal) warnOfKeptLosses(found.manifest, evaluated, selector);
  return { ...found, doubts, verdict };
}

/** How many kept losses a restore names. Teams with `keepLostFor` may have one for each day. */
const NAMED_KEPT_LOSSES = 5;

/**
 * Warns of the kept losses that `latest` lacks. A kept loss does not stop a restore of `latest`, but the user may be
 * restoring just to get that data back.
 */
function warnOfKeptLosses(newest: ListedBackup, { breaks, lineage }: LatestVerdict, { warn }: BackupQuery): void {
  const earlier = breaks.filter(({ firstBad = '' }) => firstBad <= newest.key);
  const kept = listKeptLosses(earlier, { newest, lineage });
  if (kept !== undefined) warn?.(`latest lacks ${lossesInOneLine(firstLosses(kept, NAMED_KEPT_LOSSES))}`);
}

/**
 * Warns about backups that do not prevent the selection: of an unusable predecessor, still running, or dated in the
 * future.
 */
function warnOfOthers(history: Catalogue, found: BackupToTry, verdict: LatestVerdict, selector: BackupQuery): void {
  const { now, warn = () => undefined } = selector;
  const note = unusablePredecessorNote(history, found.manifest, selector.accepted, verdict);
  if (note !== undefined) warn(note);
  for (const unusable of newerUnusable(history, found.manifest, selector)) {
    if (mayBeRunning(unusable, now))
      warn(`${unusable.key} is newer and has no manifest yet; its run may still be in progress`);
  }
  for (const { key, failure } of futureBackups(history.backups, now)) {
    if (!found.skipped.some((unusable) => unusable.key === key)) warn(failure.words);
  }
}

/** Returns the error for a folder in which no backup can be `latest`. */
function noBackupFailure(repository: Repository, history: BackupHistory, selector: BackupQuery): Failure {
  const { before } = selector;
  const unusable = newerUnusable(history, undefined, selector);
  const [newest] = unusable;
  if (newest?.reason === 'archived' || newest?.reason === 'unreadable') return newest.failure;
  const when = before === undefined ? '' : ` from before ${before.toISOString()}`;
  const where = `below ${repository.prefix} in ${repository.url}`;
  const isTooEarly = before !== undefined && history.backups.some(canBeLatest);
  const fix = isTooEarly ? 'All backups are newer: give a later time.' : hintForEmpty(history);
  return new Failure('object-missing', `there is no backup${when} ${where}`, {
    hint:
      newest === undefined
        ? fix
        : sentences(
            words`${unusable.length} cannot be used. The newest: ${newest.failure.words}.`,
            newest.failure.hintWords,
          ),
  });
}

/**
 * Returns the error that `latest` is ambiguous, if a predecessor has backups that no person has decided against. A
 * cluster that was created again backs up its empty data before the old data is restored, and no command may take such
 * a backup silently.
 */
function predecessorFailure(
  history: Catalogue,
  { latest, lineage, predecessors, doubts, breaks }: LatestVerdict,
  selector: BackupQuery,
): Failure | undefined {
  const earlier = latestOfEach(predecessors, selector);
  if (latest === undefined || earlier.length === 0) return undefined;
  for (const offered of earlier) warnOfOffered(history, offered, selector);
  const message = ambiguousMessage(latest, earlier);
  if (selector.ignorePredecessor) {
    selector.warn?.(message);
    return undefined;
  }
  const restored = doubts.find(({ reason }) => reason === 'Restored');
  if (restored !== undefined) selector.warn?.(restored.message);
  const hint = sentences(NAME_ONE, offerToAccept({ latest, lineage, doubts, breaks }, 'the earlier data'));
  return new Failure('config', message, { hint });
}

/**
 * Returns the error for a command that only reads, if a restore has since replaced the data of `latest` with that of
 * another cluster. `latest` is then most likely the backup of an empty successor.
 */
function replacedClusterFailure(
  { latest, doubts }: LatestVerdict,
  { ignorePredecessor, refusal }: BackupQuery,
): Failure | undefined {
  const doubt = doubts.find(({ isReplaced }) => isReplaced);
  if (doubt === undefined || ignorePredecessor === true || refusal !== undefined) return undefined;
  const choices = [doubt.alternative, latest?.key].filter((key) => key !== undefined);
  // The message has short IDs, but `source.key` of an OpenBaoRestore needs a full name.
  const fullNames = byPlace({ kubernetes: ` Their full names: ${choices.join(' and ')}` });
  return new Failure('config', `${doubt.message}, which is of another cluster`, {
    hint: words`${NAME_ONE}${fullNames}`,
  });
}

/** Warns about a suggested backup now, since restoring it by its key skips these checks. */
function warnOfOffered(history: Catalogue, offered: ListedBackup, selector: BackupQuery): void {
  for (const note of notesOnOffered(history, offered)) selector.warn?.(note);
  const newer = newerUnusable(history, offered, selector).find(
    ({ key }) => parseObjectKey(key)?.clusterId === parseObjectKey(offered.key)?.clusterId,
  );
  if (newer === undefined) return;
  selector.warn?.(
    joinWords([
      words`the earlier cluster has a newer backup than ${nameToRestore(offered.key)}, which cannot be used: `,
      words`${newer.failure.words}`,
    ]),
  );
}
