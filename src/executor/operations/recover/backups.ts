import { objectProblem } from '../../../archive/backup-names.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import type { BackupManifest } from '../../../archive/manifest.ts';
import { Failure } from '../../../base/failure.ts';
import { words } from '../../../base/words.ts';
import { wasTest } from '../../../history/addresses.ts';
import { canBeLatest, type ListedBackup } from '../../../history/backup.ts';
import { type History, isAfter } from '../../../history/history.ts';
import { isOtherLog } from '../../../history/raft-log.ts';
import { evaluateLatest } from '../../../history/verdict.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import type { Repository } from '../../repository/repository.ts';
import { type BackupQuery, backupsToTry, type BackupToTry, LATEST } from '../../repository/select.ts';

/**
 * The selected backup, all before it if that is the latest, and then `fallback` or else those that retention keeps for
 * their data.
 */
export async function* backupsToSearch(
  repository: Repository,
  selector: BackupQuery,
  fallback: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<BackupToTry> {
  const seen = new Set<string>();
  let latest: BackupManifest | undefined;
  let oldest: BackupManifest | undefined;
  for await (const candidate of backupsToTry(repository, selector, signal)) {
    for (const { key } of [candidate.manifest, ...candidate.skipped]) seen.add(key);
    latest ??= candidate.manifest;
    oldest = candidate.manifest;
    yield candidate;
  }
  const catalogue = selector.wanted === LATEST && latest ? await repository.list(signal) : undefined;
  warnOfOlderUnusable(catalogue, selector, oldest);
  const older =
    fallback === undefined
      ? keptForData(catalogue, selector, latest)
      : seen.has(fallback)
        ? []
        : [await readFallback(repository, fallback, signal)];
  for (const manifest of older.filter(({ key }) => !seen.has(key))) yield { manifest, skipped: [] };
}

/**
 * Warns of the unusable backups that are older than all candidates. A candidate names only the unusable backups that
 * are newer than it is.
 */
function warnOfOlderUnusable(
  catalogue: Catalogue | undefined,
  { warn }: BackupQuery,
  oldest: BackupManifest | undefined,
): void {
  if (catalogue === undefined || oldest === undefined) return;
  const older = catalogue.unusable.filter(
    ({ key }) => key < oldest.key && parseObjectKey(key)?.clusterId === oldest.cluster.id.slice(0, 8),
  );
  const newest = older.at(-1);
  if (newest === undefined) return;
  const others = older.length > 1 ? `, as are ${older.length - 1} before it` : '';
  warn?.(words`the older ${newest.key} is skipped${others}: ${objectProblem(newest.failure, newest.key)}`);
}

function keptForData(
  catalogue: Catalogue | undefined,
  selector: BackupQuery,
  latest: BackupManifest | undefined,
): BackupManifest[] {
  if (catalogue === undefined || selector.before !== undefined || latest === undefined) return [];
  const keys = new Set(evaluateLatest(catalogue, selector).breaks.flatMap(({ withData }) => withData));
  // Never continue with the backups of a predecessor.
  return catalogue.backups.filter(({ key, cluster }) => keys.has(key) && cluster.id === latest.cluster.id).reverse();
}

/**
 * Returns the key of a backup from the other side, if two sets of servers back up as the cluster and no person has said
 * which is the clone.
 */
export function backupOfOtherServers(history: History, selector: BackupQuery, key: string): string | undefined {
  const { latest, doubts } = evaluateLatest(history, selector);
  const { alternative } = doubts.find(({ reason }) => reason === 'OtherServers') ?? {};
  const own = history.backups.find((backup) => backup.key === key);
  if (alternative === undefined || own === undefined) return undefined;
  const sides = history.backups.filter((backup) => backup !== own && [alternative, latest?.key].includes(backup.key));
  return (sides.find((side) => isOtherLog(side, own)) ?? sides[0])?.key;
}

/** Key of the newest pre-restore backup of an origin. `latest` and `--before` never select those. */
export async function findPreRestore(
  repository: Repository,
  { wanted, origin }: BackupQuery,
  signal: AbortSignal,
  mayHave: (backup: BackupManifest) => boolean = () => true,
): Promise<string | undefined> {
  if (wanted !== LATEST) return undefined;
  const history = await repository.list(signal);
  const saved = history.backups.filter(
    (each) =>
      each.kind === 'pre-restore' &&
      each.isTest !== true &&
      (origin === undefined || each.origin === origin) &&
      mayHave(each),
  );
  // Of several restores in a row, only the first has replaced data of its own.
  return (saved.findLast((each) => !followsRestore(history, each)) ?? saved.at(-1))?.key;
}

/** Whether a restore came between a backup and the last ordinary one before it. */
function followsRestore({ backups, restores }: History, backup: ListedBackup): boolean {
  const last = backups.findLast((each) => canBeLatest(each) && each.origin === backup.origin && each.key < backup.key);
  return restores.some(
    (each) => (last === undefined || isAfter(each, last)) && !isAfter(each, backup) && !wasTest(each, backup),
  );
}

async function readFallback(repository: Repository, fallback: string, signal: AbortSignal): Promise<BackupManifest> {
  const manifest = await repository.readManifest(fallback, signal);
  if (manifest === undefined) {
    throw new Failure(
      'object-missing',
      `${fallback}: is not a backup in ${repository.url}, and the latest ones lack the secret`,
      {
        hint: 'Name another backup with --backup or --before.',
      },
    );
  }
  return manifest;
}
