/** The verdict on `latest` as reports have it. Other programs show this, and judge nothing themselves. */
import type { ReportedDoubt, ReportedVerdict } from '../../api/report.ts';
import { Failure } from '../../base/failure.ts';
import { candidateOf, findCandidates } from '../../history/candidates.ts';
import { findMisdated } from '../../history/latest.ts';
import type { LatestQuery, Verdict } from '../../history/verdict.ts';
import type { Catalogue } from './catalogue.ts';
import { findUnusable, newerUnusable } from './unusable.ts';

/** What `latest` means. If `restore` refuses it: the first reason, and all backups to choose from. */
export function verdictOn(
  catalogue: Catalogue,
  query: LatestQuery,
  verdict: Verdict,
): ReportedVerdict | undefined {
  const { latest, doubts } = verdict;
  if (latest === undefined) return verdictOnFuture(catalogue, query);
  const unusable = findUnusable(catalogue, query);
  const misdated = findMisdated(catalogue.backups, latest, query.before);
  const further: ReportedDoubt[] = [
    ...(unusable === undefined ? [] : [{ reason: 'Unusable' as const, alternative: unusable }]),
    ...(misdated === undefined ? [] : [{ reason: 'Misdated' as const, alternative: misdated.key }]),
  ];
  const [doubt] = [...doubts.map(({ reason, alternative }) => ({ reason, alternative })), ...further];
  if (doubt === undefined) return { latest: latest.key };
  // Of the unusable backups, only one that is dated in the future can be restored by its name.
  const usable = further.filter(({ alternative }) =>
    catalogue.backups.some(({ key }) => key === alternative),
  );
  return { latest: latest.key, doubt, candidates: findCandidates(catalogue, { ...verdict, latest }, usable) };
}

/** Without a verdict, a reader would take this for the report of an earlier executor, and the backup for `latest`. */
function verdictOnFuture(catalogue: Catalogue, query: LatestQuery): ReportedVerdict | undefined {
  const { key } = newerUnusable(catalogue, undefined, query).find(({ reason }) => reason === 'future') ?? {};
  const backup = catalogue.backups.find((each) => each.key === key);
  if (backup === undefined) return undefined;
  const option = { key: backup.key, backup, about: ['the newest backup, but a wrong clock has dated it'] };
  const candidates = [candidateOf(option, backup, ['all that was written after it was really made'])];
  return { latest: backup.key, doubt: { reason: 'DatedInFuture' }, candidates };
}

/** `latest` is refused. The program adds the candidates, since only it knows the command that its user has typed. */
export class LatestRefused extends Failure {
  readonly verdict: ReportedVerdict | undefined;
  /** Whether even a command that only reads cannot take it, because several backups could be meant. */
  readonly isAmbiguous: boolean;

  constructor(failure: Failure, verdict: ReportedVerdict | undefined, isAmbiguous = false) {
    const { code, words, hintWords: hint, reason, cause } = failure;
    super(code, words, { hint, reason, cause });
    this.verdict = verdict;
    this.isAmbiguous = isAmbiguous;
  }
}

/** The verdict of a refusal, also of one that another failure quotes. */
export function verdictIn(error: unknown): ReportedVerdict | undefined {
  if (error instanceof LatestRefused) return error.verdict;
  return error instanceof Error ? verdictIn(error.cause) : undefined;
}
