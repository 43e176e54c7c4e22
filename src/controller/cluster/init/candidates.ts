/** The backups that a cluster may start with, from the reports of its searches. */
import type { InitCandidate, InitChoice } from '../../../api/cluster/init-from.ts';
import type { ReportedVerdict } from '../../../api/report.ts';
import { withoutStop } from '../../../base/failure.ts';
import { choiceIn, hasCandidates, mergeCandidates, namedCandidate } from '../../../health/candidates.ts';
import type { ReadContext } from '../../model/context.ts';
import { type FoundBackup, foundBy, isAfterCreation, type StoreSearch } from './search.ts';
import { searchedFolder } from './state.ts';

/** The candidates of a search that has failed because a backup has to be named; undefined after any other result. */
export function reportedChoice(ctx: ReadContext, search: StoreSearch): InitChoice | undefined {
  return hasCandidates(verdictIn(search)) ? choiceAmong(ctx, search, []) : undefined;
}

/** All candidates of the source, and of each other store that has a newer backup or a doubt of its own. */
export function choiceAmong(ctx: ReadContext, first: StoreSearch, others: readonly StoreSearch[]): InitChoice {
  const since = Date.parse(foundBy(first)?.started ?? '');
  const isOfNoUse = (other: StoreSearch): boolean =>
    Date.parse(foundBy(other)?.started ?? '') <= since && foundBy(other)?.discarded === undefined;
  const choices = [first, ...others.filter((other) => !isOfNoUse(other))].map((search) => {
    const { candidates = [], moreCandidates = 0 } = choiceOf(ctx, search);
    // The annotation overrides all of the source but its store and asOf.
    const isSameStore = searchedFolder(ctx, search) === searchedFolder(ctx, first) && first.source.asOf === undefined;
    const source = search === first || isSameStore ? undefined : { copy: search.source.copy };
    return { moreCandidates, candidates: candidates.map((candidate) => ({ ...candidate, source })) };
  });
  return {
    candidates: mergeCandidates(choices.map(({ candidates }) => candidates)).map((each) => withCaution(ctx, each)),
    moreCandidates: Math.max(...choices.map(({ moreCandidates }) => moreCandidates)) || undefined,
  };
}

/** The choice between the backup in the annotation, and one that the old cluster has made since. */
export function confirmation(ctx: ReadContext, chosen: FoundBackup, latest: FoundBackup): InitChoice {
  const candidates: InitCandidate[] = [
    {
      ...namedCandidate(chosen.key, 'the backup that you have chosen', { time: chosen.started }),
      isChosen: true,
    },
    namedCandidate(latest.key, 'the latest backup', { time: latest.started }),
  ];
  return { candidates: mergeCandidates([], candidates).map((each) => withCaution(ctx, each)) };
}

/** The verdict of a search on the latest backup. Without a doubt, a report has only the backup that was verified. */
function verdictIn(search: StoreSearch): ReportedVerdict | undefined {
  const found = foundBy(search);
  const reported = search.problem === undefined ? search.run?.outcome?.report?.verdict : undefined;
  return reported ?? (found && { latest: found.key, doubt: found.doubt });
}

function choiceOf(ctx: ReadContext, search: StoreSearch): InitChoice {
  const verdict = verdictIn(search);
  const found = foundBy(search);
  if (verdict?.doubt !== undefined) return choiceIn(verdict);
  if (found === undefined) return {};
  const { key, before, asOf } = search.source;
  const which = (key ?? before ?? asOf) === undefined ? 'the latest backup' : 'the selected backup';
  return {
    candidates: [namedCandidate(found.key, `${which} in ${searchedFolder(ctx, search)}`, { time: found.started })],
  };
}

/**
 * Adds a caution to a candidate that was made after this cluster was created. Naming such a backup also confirms that
 * the old cluster is shut down.
 */
function withCaution(ctx: ReadContext, candidate: InitCandidate): InitCandidate {
  if (ctx.spec.network.isolated || !isAfterCreation(ctx, { started: candidate.time })) return candidate;
  const caution = 'It was made after this cluster was created: choose it only once the old cluster is shut down';
  return { ...candidate, about: `${withoutStop(candidate.about)}. ${caution}` };
}
