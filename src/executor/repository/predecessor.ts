/** Backups of an earlier cluster with the same name, for reports and for people. */
import { firstLosses, lossesInOneLine } from '../../api/losses.ts';
import type { Inventory } from '../../api/report.ts';
import { acceptsBackup, backupName } from '../../history/acceptance.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { byFinish, latestBackup, newestBackup } from '../../history/latest.ts';
import { listLosses } from '../../history/losses.ts';
import { mayBeAccepted, type LatestQuery, type Verdict } from '../../history/verdict.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import type { Catalogue, Unusable } from './catalogue.ts';
import { byPlace, flag, joinWords, sentences, words, type Words } from '../../base/words.ts';
import { nameOf, nameToRestore } from '../../archive/backup-names.ts';

/** `inventory.predecessor`. */
export function summarizePredecessors(earlier: readonly ListedBackup[], now: Date): Inventory['predecessor'] {
  const newest = newestBackup(earlier, now);
  if (newest === undefined) return undefined;
  const clusters = new Set(earlier.map(({ cluster }) => cluster.id)).size;
  const finished = newest.finished.toISOString();
  return { count: earlier.length, newest: newest.key, finished, ...(clusters > 1 && { clusters }) };
}

/** The latest backup of each earlier cluster, oldest first. */
export function latestOfEach(
  predecessors: readonly ListedBackup[],
  { now, before }: LatestQuery,
): ListedBackup[] {
  return [...Map.groupBy(predecessors, ({ cluster }) => cluster.id).values()]
    .flatMap((backups) => latestBackup(backups, now, { before }) ?? [])
    .sort(byFinish);
}

/** Earlier clusters that a message names. It has to fit into a report. */
const NAMED_CLUSTERS = 4;

/**
 * Why `latest` refuses a backup of a rebuilt cluster. After a second loss, the newest earlier cluster is empty too.
 * @param earlier see {@link latestOfEach}
 */
export function ambiguousMessage({ key }: ListedBackup, earlier: readonly ListedBackup[]): Words {
  const named = earlier.slice(0, NAMED_CLUSTERS).map((each) => nameToRestore(each.key));
  const more = earlier.length > named.length ? ` and ${earlier.length - named.length} more` : '';
  const [count, others] =
    earlier.length === 1
      ? ['two', 'an earlier one, which has']
      : [earlier.length + 1, 'earlier ones, which have'];
  return words`latest can mean ${count} backups: ${nameToRestore(key)} of the newest cluster with this name, or ${joinWords(named, ', ')}${more} of ${others} other data`;
}

type Known = Pick<Catalogue, 'backups' | 'unusable' | 'acceptances'>;

/** The newest backup of an earlier cluster that has only unusable ones, such as archived ones, unless a later backup is accepted. */
export function unusablePredecessor(
  { backups, unusable, acceptances }: Known,
  latest: ListedBackup,
  accepted: string | undefined,
): Unusable | undefined {
  const known = new Set(backups.map(({ key }) => parseObjectKey(key)?.clusterId));
  const first = backups.find(({ cluster }) => cluster.id === latest.cluster.id) ?? latest;
  const decisions = [accepted ?? '', ...acceptances.map(({ key }) => key)].filter((key) =>
    acceptsBackup(key, latest.key),
  );
  const decided = decisions.map(backupName).sort().at(-1) ?? '';
  return unusable.findLast(({ key }) => {
    const { kind, clusterId } = parseObjectKey(key) ?? {};
    return kind !== 'pre-restore' && !known.has(clusterId) && key < first.key && backupName(key) > decided;
  });
}

/** Points out an {@link unusablePredecessor}. Without its manifests it is not known whether a person has decided against it, so `latest` only warns. */
export function unusablePredecessorNote(
  history: Known,
  latest: ListedBackup,
  accepted: string | undefined,
  breaks: Verdict['breaks'],
): Words | undefined {
  const found = unusablePredecessor(history, latest, accepted);
  if (found === undefined) return undefined;
  return sentences(
    words`backup ${nameOf(latest.key)} may lack the data of an earlier cluster with this name, whose backups cannot be used: ${found.failure.words}.`,
    offerToAccept({ latest, doubts: [], breaks }, 'that data'),
  );
}

/** Why a backup beside those of an earlier cluster needs a person, in its output and in its notification. */
export function predecessorAlarm({ newest }: NonNullable<Inventory['predecessor']>): string {
  return `it may be empty by mistake: ${newest} is of an earlier cluster with this name`;
}

/** Losses that an offer in a sentence names. */
const NAMED_LOSSES = 5;

/**
 * How to give up the data of an earlier cluster; undefined unless {@link mayBeAccepted}. It has the full name of the backup: the
 * operator compares the annotation with names, and a setting outlasts the backup that an ID is looked up by.
 * @param data what the sentence calls that data
 */
export function offerToAccept(
  verdict: Pick<Verdict, 'latest' | 'doubts' | 'breaks'>,
  data: string,
): Words | undefined {
  const { latest, breaks } = verdict;
  if (latest === undefined || !mayBeAccepted(verdict)) return undefined;
  const setting = byPlace({
    kubernetes: 'the annotation openbao.org/accepted-backup of the OpenBaoCluster',
    machine: flag('accepted-backup'),
  });
  const losses = listLosses(
    breaks.filter(({ kind }) => kind !== 'OtherCluster'),
    latest,
  );
  const also =
    losses.length === 0
      ? ''
      : ` That also gives up: ${lossesInOneLine(firstLosses({ losses }, NAMED_LOSSES))}.`;
  return words`If ${data} is no longer needed, set ${setting} to ${latest.key}.${also}`;
}
