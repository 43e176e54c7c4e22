/**
 * Converts the verdict on `latest` into the form that reports have. The operator and the plugin display that form, and
 * do not evaluate the history themselves.
 */
import type { ReportedDoubt, ReportedVerdict } from '../../api/report.ts';
import { Failure } from '../../base/failure.ts';
import { findCandidates, toCandidate } from '../../history/candidates.ts';
import { findMisdated } from '../../history/latest.ts';
import type { LatestQuery, LatestVerdict } from '../../history/verdict.ts';
import type { Catalogue } from './catalogue.ts';
import { findUnusable, newerUnusable } from './unusable.ts';

/**
 * Returns the verdict for a report: the backup that `latest` means. If `restore` would refuse that backup, the result
 * also has the first reason and all candidates.
 */
export function toReportedVerdict(
  catalogue: Catalogue,
  query: LatestQuery,
  verdict: LatestVerdict,
): ReportedVerdict | undefined {
  const { latest, doubts } = verdict;
  if (latest === undefined) return reportFutureBackup(catalogue, query);
  const unusable = findUnusable(catalogue, query);
  const misdated = findMisdated(catalogue, latest, query.before);
  const further: ReportedDoubt[] = [
    ...(unusable === undefined ? [] : [{ reason: 'Unusable' as const, alternative: unusable }]),
    ...(misdated === undefined ? [] : [{ reason: 'Misdated' as const, alternative: misdated.key }]),
  ];
  const [doubt] = [...doubts.map(({ reason, alternative }) => ({ reason, alternative })), ...further];
  if (doubt === undefined) return { latest: latest.key };
  // An unusable backup is a candidate only if it is dated in the future, since only that can be restored by its name.
  const usable = further.filter(({ alternative }) => catalogue.backups.some(({ key }) => key === alternative));
  return { latest: latest.key, doubt, candidates: findCandidates(catalogue, { ...verdict, latest }, usable) };
}

/**
 * Returns the verdict for a folder whose only eligible backups are dated in the future. Without a verdict, the
 * reader of the report would learn neither why `latest` is refused, nor which backup can be named.
 */
function reportFutureBackup(catalogue: Catalogue, query: LatestQuery): ReportedVerdict | undefined {
  const { key } = newerUnusable(catalogue, undefined, query).find(({ reason }) => reason === 'future') ?? {};
  const backup = catalogue.backups.find((listed) => listed.key === key);
  if (backup === undefined) return undefined;
  const option = { key: backup.key, backup, about: ['the newest backup, but a wrong clock has dated it'] };
  const candidates = [toCandidate(option, backup, ['all that was written after it was really made'])];
  return { latest: backup.key, doubt: { reason: 'DatedInFuture' }, candidates };
}

/**
 * The error that `latest` is refused. It carries the verdict, from which the command line prints the candidates, since
 * only the command line knows what the user has typed.
 */
export class LatestRefused extends Failure {
  readonly verdict: ReportedVerdict | undefined;
  /** Whether several backups could be meant, so that even a command that only reads cannot take `latest`. */
  readonly isAmbiguous: boolean;

  constructor(failure: Failure, verdict: ReportedVerdict | undefined, { isAmbiguous = false } = {}) {
    const { code, words, hintWords: hint, reason, cause } = failure;
    super(code, words, { hint, reason, cause });
    this.verdict = verdict;
    this.isAmbiguous = isAmbiguous;
  }
}

/** Returns the verdict in a {@link LatestRefused}, also if that refusal is the cause of another error. */
export function verdictIn(error: unknown): ReportedVerdict | undefined {
  if (error instanceof LatestRefused) return error.verdict;
  return error instanceof Error ? verdictIn(error.cause) : undefined;
}
