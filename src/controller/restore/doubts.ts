import type { ReportedDoubt, ReportedVerdict } from '../../api/report.ts';
import type { OpenBaoRestore, RestoreChoice, RestoreRefusal } from '../../api/restore.ts';
import { sentence } from '../../base/failure.ts';
import {
  choiceIn,
  hasCandidates,
  mergeCandidates,
  namedCandidate,
  restoredCandidate,
} from '../../health/candidates.ts';
import { describeDoubt } from '../../health/doubts.ts';
import type { Stored } from '../../kube/object.ts';
import { AS_LATEST, AS_LATEST_BEFORE, clusterNameIn, restoreAfter } from '../../model/restores.ts';
import type { RestoreObservation } from './observed.ts';

type OrderedRestore = Pick<RestoreObservation, 'restore' | 'wanted'>;

/** Whether a restore takes whatever the executor finds as the latest backup, or as the latest before a time. */
export function asksForLatest(order: OrderedRestore): boolean {
  const isShownAsLatest = order.restore.metadata.annotations?.[AS_LATEST] === 'true';
  return order.wanted?.source.key === undefined || isShownAsLatest || latestBeforeIn(order) !== undefined;
}

/** The time before which a restore asks for the latest backup. Nothing has validated that of an annotation. */
export function latestBeforeIn({ restore, wanted }: OrderedRestore): string | undefined {
  return wanted?.source.key === undefined ? wanted?.source.before : restore.metadata.annotations?.[AS_LATEST_BEFORE];
}

/**
 * Why the latest backup is not restored: the executor doubts it, a restore that the store cannot know has followed, or
 * it is not the one that was shown.
 */
export function whyRefused(seen: RestoreObservation): RestoreRefusal | undefined {
  const { report, failure } = (asksForLatest(seen) && seen.job?.outcome) || {};
  const { verified, verdict } = report ?? {};
  if (verified !== undefined) return refusalOf(seen, { latest: verified.key, doubt: verified.doubt, ...verdict });
  if (failure === undefined || verdict === undefined || !hasCandidates(verdict)) return undefined;
  // The hint ends with the same candidates as text, and may be cut.
  return { cause: sentence({ ...failure, hint: undefined }), ...choiceIn(verdict) };
}

function refusalOf(seen: RestoreObservation, verdict: ReportedVerdict): RestoreRefusal | undefined {
  const { latest } = verdict;
  const later = laterRestore(seen, latest);
  const shown = seen.wanted?.source.key ?? latest;
  const doubt = doubtAfter(later) ?? verdict.doubt;
  if (doubt === undefined && shown === latest) return undefined;
  const problem = doubt ? describeDoubt(doubt, latest) : `is not ${shown}, which was shown`;
  const others: NonNullable<RestoreChoice['candidates']> = [
    namedCandidate(latest, 'the latest backup'),
    ...(later ? [restoredCandidate(later)] : []),
    namedCandidate(shown, 'the backup that was shown as the latest', { own: latest }),
  ];
  const { candidates, moreCandidates } = choiceIn(verdict);
  return {
    cause: `the latest backup, ${latest}, ${problem}`,
    candidates: mergeCandidates([candidates], others),
    moreCandidates,
  };
}

function laterRestore(
  { restore, wanted, restores = [] }: RestoreObservation,
  key: string,
): Stored<OpenBaoRestore> | undefined {
  if (wanted === undefined) return undefined;
  const own = restore.metadata.namespace;
  const name = clusterNameIn(restore);
  const { target, asOf, namespace = own, cluster = name } = wanted.source;
  // Restores into this cluster discard nothing of another one.
  if (target !== undefined || namespace !== own || cluster !== name) return undefined;
  return restoreAfter(key, restores, { cluster, before: latestBeforeIn({ restore, wanted }) ?? asOf });
}

function doubtAfter(restore: Stored<OpenBaoRestore> | undefined): ReportedDoubt | undefined {
  const { copy } = restore?.spec?.source ?? {};
  const key = restore?.status?.key;
  if (key === undefined) return undefined;
  return { reason: 'Restored', alternative: copy === undefined ? key : `${key} of copy ${copy}` };
}
