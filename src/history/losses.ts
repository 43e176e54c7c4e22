import { findDisputedRewinds, findUnrecordedRestores } from './possible-losses.ts';
import { findEngineLosses } from './engine-loss.ts';
import { describeOtherServers, findOtherServers } from './breaks.ts';
import { isAccepted } from './acceptance.ts';
import { acceptanceIn, sinceAccepted, type StoredTimes } from './order.ts';
import type { BackupManifest } from '../snapshot/manifest.ts';
import { withoutOtherServers } from './restores.ts';
import { findClusterLoss, type SuspectedDataLoss } from './cluster-loss.ts';

/** Why retention keeps more than its limits allow. */
export interface Hold extends SuspectedDataLoss {
  /** The newest backup. Accepting it accepts all earlier losses. */
  readonly key: string;
}

/** What the backups of a cluster seem to have lost, unless it was accepted. */
export interface Losses {
  readonly held?: Hold | undefined;
  /** Whether the cluster as a whole is affected. Then nothing is deleted. */
  readonly isTotal: boolean;
  /** Keys of the backups that have data which newer ones lack. */
  readonly withData: ReadonlySet<string>;
  /** Keys of the backups that later runs need in order to reach the same result. */
  readonly evidence: ReadonlySet<string>;
}

/** What {@link findLosses} needs besides the history. */
export interface LossOptions {
  readonly verified: BackupManifest;
  readonly accepted?: string | undefined;
  readonly modified?: StoredTimes | undefined;
  /** Backups whose manifest may be wrong. It must neither hide a loss nor be needed to see one. */
  readonly failedChecks: ReadonlyMap<string, unknown>;
  /** Keys of backups that an earlier run has marked, and whose manifest is archived. */
  readonly marked: readonly string[];
}

/**
 * All losses up to the verified backup.
 * @param ordered the backups of one origin, oldest first
 */
export function findLosses(ordered: readonly BackupManifest[], options: LossOptions): Losses {
  const { verified, accepted, failedChecks } = options;
  const { key } = verified;
  const history = ordered.slice(0, ordered.indexOf(verified) + 1);
  const open = sinceAccepted(history, accepted, options.modified);
  const lists = failedChecks.size === 0 ? [open] : [open.filter((each) => !failedChecks.has(each.key)), open];
  const views = lists.map(withoutOtherServers);
  const total = views.map(findClusterLoss).find((found) => found !== undefined) ?? otherServersIn(open, key);
  const own = views.map((view) => view.filter(({ cluster }) => cluster.id === verified.cluster.id));
  const engines = own.flatMap(findEngineLosses);
  const possible = [...findDisputedRewinds(ordered, options), ...own.flatMap(findUnrecordedRestores)];
  const marked = options.marked.filter((each) => !isAccepted(each, acceptanceIn(history, accepted)));
  const [partial] = [
    ...engines.map(({ message, lastGood }) => ({ message, lastGood: lastGood.key })),
    ...marked.map((lastGood) => ({ message: `${key}: lacks data of the archived ${lastGood}`, lastGood })),
  ];
  const [possibleLoss] = possible.map(({ reason, message, lastGood }) => ({ reason, message, lastGood }));
  const found = total ?? possibleLoss ?? (partial && { reason: 'EntriesLost' as const, ...partial });
  return {
    held: found && { ...found, key },
    isTotal: total !== undefined,
    withData: new Set([
      ...(total ? [total.lastGood] : []),
      ...engines.flatMap(({ withData }) => withData),
      ...possible.map(({ lastGood }) => lastGood),
      ...marked,
    ]),
    evidence: new Set([
      ...[...engines, ...possible].flatMap(({ evidence }) => evidence),
      ...misdatedAcceptance(history, open),
    ]),
  };
}

function otherServersIn(open: readonly BackupManifest[], newest: string): SuspectedDataLoss | undefined {
  const { key } = findOtherServers(open) ?? {};
  return key === undefined
    ? undefined
    : { reason: 'OtherCluster', message: describeOtherServers(newest, key), lastGood: key };
}

/** The accepted backup, if a wrong clock has put keys on the wrong side of it. Once it is deleted, only its key is left to go by. */
function misdatedAcceptance(history: readonly BackupManifest[], open: readonly BackupManifest[]): string[] {
  const { key = '' } = open[0] ?? {};
  const start = history.length - open.length;
  const isMisdated = history.some((each, at) => (at < start ? each.key > key : each.key < key));
  return start > 0 && isMisdated ? [key] : [];
}
