/**
 * Describes the backups of predecessors for reports and messages. A predecessor is an earlier cluster with the same
 * name, whose backups are still in the folder.
 */
import { firstLosses, lossesInOneLine } from '../../api/losses.ts';
import type { Inventory } from '../../api/report.ts';
import { nameOf, nameToRestore } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { byPlace, flag, joinWords, sentences, type Words, words } from '../../base/words.ts';
import { acceptsBackup, backupName } from '../../history/acceptance.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { byFinish, isFuture, latestBackup, newestBackup } from '../../history/latest.ts';
import { listLosses } from '../../history/losses.ts';
import { type LatestQuery, type LatestVerdict, mayBeAccepted } from '../../history/verdict.ts';
import type { Catalogue, Unusable } from './catalogue.ts';

/** Summarizes the backups of predecessors for the field `inventory.predecessor` of a report. */
export function summarizePredecessors(earlier: readonly ListedBackup[], now: Date): Inventory['predecessor'] {
  const newest = newestBackup(earlier, now) ?? lastOfFuture(earlier, now);
  if (newest === undefined) return undefined;
  const clusters = new Set(earlier.map(({ cluster }) => cluster.id)).size;
  const finished = newest.finished.toISOString();
  return { count: earlier.length, newest: newest.key, finished, ...(clusters > 1 && { clusters }) };
}

/** Returns the latest backup of each earlier cluster, oldest first. */
export function latestOfEach(predecessors: readonly ListedBackup[], { now, before }: LatestQuery): ListedBackup[] {
  return [...Map.groupBy(predecessors, ({ cluster }) => cluster.id).values()]
    .flatMap((backups) => latestBackup(backups, now, { before }) ?? lastOfFuture(backups, now) ?? [])
    .sort(byFinish);
}

/** Returns the last backup that is dated in the future. It is never `latest`, but it shows that its cluster existed. */
function lastOfFuture(backups: readonly ListedBackup[], now: Date): ListedBackup | undefined {
  return backups.findLast(({ finished }) => isFuture(finished, now));
}

/** How many earlier clusters a message names. The message has to fit into a report. */
const NAMED_CLUSTERS = 4;

/**
 * Returns the message that `latest` is ambiguous for a rebuilt cluster. It names several earlier clusters, because
 * after a second loss the newest of them is empty too.
 * @param earlier the result of {@link latestOfEach}
 */
export function ambiguousMessage({ key }: ListedBackup, earlier: readonly ListedBackup[]): Words {
  const named = earlier.slice(0, NAMED_CLUSTERS).map((backup) => nameToRestore(backup.key));
  const more = earlier.length > named.length ? ` and ${earlier.length - named.length} more` : '';
  const [count, others] =
    earlier.length === 1 ? ['two', 'an earlier one, which has'] : [earlier.length + 1, 'earlier ones, which have'];
  return joinWords([
    words`latest can mean ${count} backups: ${nameToRestore(key)} of the newest cluster with this name, `,
    words`or ${joinWords(named, ', ')}${more} of ${others} other data`,
  ]);
}

type Known = Pick<Catalogue, 'backups' | 'unusable' | 'acceptances'>;

/**
 * Returns the newest backup of an earlier cluster that has only unusable backups, such as archived ones. Returns
 * undefined if a later backup is accepted.
 */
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

/**
 * Returns a warning about an {@link unusablePredecessor}. It is no reason to refuse `latest`: without the predecessor's
 * manifests, it is not known whether a person has decided against it.
 */
export function unusablePredecessorNote(
  history: Known,
  latest: ListedBackup,
  accepted: string | undefined,
  verdict: Pick<LatestVerdict, 'breaks' | 'lineage'>,
): Words | undefined {
  const found = unusablePredecessor(history, latest, accepted);
  if (found === undefined) return undefined;
  return sentences(
    joinWords([
      words`backup ${nameOf(latest.key)} may lack the data of an earlier cluster with this name, `,
      words`whose backups cannot be used: ${found.failure.words}.`,
    ]),
    offerToAccept({ ...verdict, latest, doubts: [] }, 'that data'),
  );
}

/**
 * Returns the reason why a backup needs a person's attention if the folder has backups of an earlier cluster. The
 * backup prints it, and sends it in its notification.
 */
export function predecessorAlarm({ newest }: NonNullable<Inventory['predecessor']>): string {
  return `it may be empty by mistake: ${newest} is of an earlier cluster with this name`;
}

/** How many losses {@link offerToAccept} names in its sentence. */
const NAMED_LOSSES = 5;

/**
 * Returns the advice on how to give up the data of an earlier cluster, or undefined unless {@link mayBeAccepted} allows
 * it. The advice has the backup's full name and not its short ID. The operator compares the annotation with names, and
 * an ID can no longer be looked up once its backup is deleted.
 * @param data the words that the sentence uses for the earlier cluster's data
 */
export function offerToAccept(
  verdict: Pick<LatestVerdict, 'latest' | 'lineage' | 'doubts' | 'breaks'>,
  data: string,
): Words | undefined {
  const { latest, lineage, breaks } = verdict;
  if (latest === undefined || !mayBeAccepted(verdict)) return undefined;
  const setting = byPlace({
    kubernetes: 'the annotation openbao.org/accepted-backup of the OpenBaoCluster',
    machine: flag('accepted-backup'),
  });
  const losses = listLosses(
    breaks.filter(({ kind }) => kind !== 'OtherCluster'),
    { newest: latest, lineage },
  );
  const also =
    losses.length === 0 ? '' : ` That also gives up: ${lossesInOneLine(firstLosses({ losses }, NAMED_LOSSES))}.`;
  return words`If ${data} is no longer needed, set ${setting} to ${latest.key}.${also}`;
}
