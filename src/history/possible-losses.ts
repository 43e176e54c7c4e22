import { byDate, sinceAccepted, type StoredTimes } from './order.ts';
import { restoresDataOf, wasReplaced, withoutOtherServers, type KnownBackup, type Step } from './restores.ts';
import { differenceOf, type SuspectedDataLoss } from './cluster-loss.ts';

/** A loss of the whole cluster that may have a harmless cause. It keeps one backup instead of all. */
export interface PossibleLoss extends SuspectedDataLoss {
  /** Key of the backup that shows it. */
  readonly evidence: string;
}

/**
 * Finds the losses after a pre-restore backup whose restore was not recorded.
 * @param history oldest first
 */
export function findUnrecordedRestores(history: readonly KnownBackup[]): PossibleLoss[] {
  return lossesIn(history, ({ previous }) => previous.kind === 'pre-restore');
}

/**
 * Finds where the Raft log goes back by the dates of the backups, but not by the store's times. Either a clock was behind, or the
 * log did go back and the bucket was copied.
 * @param ordered all backups of one origin, in the order that `inOrder` gives them
 */
export function findDisputedRewinds(
  ordered: readonly KnownBackup[],
  options: {
    readonly verified: KnownBackup;
    readonly accepted?: string | undefined;
    readonly modified?: StoredTimes | undefined;
  },
): PossibleLoss[] {
  const { verified, accepted, modified } = options;
  const dated = byDate(ordered, modified);
  const open = sinceAccepted(dated.slice(0, dated.indexOf(verified) + 1), accepted, modified);
  const places = new Map(ordered.map((backup, at) => [backup, at]));
  return lossesIn(
    withoutOtherServers(open),
    ({ previous, next }) =>
      previous.finished <= next.started && (places.get(previous) ?? 0) > (places.get(next) ?? 0),
  );
}

function lossesIn(history: readonly KnownBackup[], isSuspect: (step: Step) => boolean): PossibleLoss[] {
  const steps = history.slice(1).map((next, at) => ({ previous: history[at] ?? next, next }));
  return steps.flatMap((step, at) => {
    const { previous, next } = step;
    if (next.contents === undefined || wasReplaced(previous) || !isSuspect(step)) return [];
    const found = differenceOf(previous, next);
    // The backups of another cluster are never deleted.
    if (found === undefined || found.reason === 'OtherCluster') return [];
    const isBack = (later: Step): boolean =>
      restoresDataOf(previous, later) && later.previous.replacedBy?.raftIndex === previous.raft.index;
    return steps.slice(at + 1).some(isBack) ? [] : [{ ...found, evidence: next.key }];
  });
}
