import type { ListedBackup } from '../../history/backup.ts';
import type { Catalogue } from './catalogue.ts';
import { byFinish, latestBackup } from '../../history/latest.ts';
import { doubtsAbout, unusablePredecessor, type Successor } from './predecessor.ts';

/** Earlier clusters that a message names. It has to fit into a report. */
const NAMED_CLUSTERS = 4;

/** Why `latest` refuses a backup of a rebuilt cluster, for people. After a second loss, the newest earlier cluster is empty too. */
export function ambiguousMessage(
  { key }: ListedBackup,
  predecessors: readonly ListedBackup[],
  { now, before }: { readonly now: Date; readonly before?: Date | undefined },
): string | undefined {
  const earlier = [...Map.groupBy(predecessors, ({ cluster }) => cluster.id).values()]
    .flatMap((backups) => latestBackup(backups, now, { before }) ?? [])
    .sort(byFinish);
  if (earlier.length === 0) return undefined;
  const named = earlier.slice(0, NAMED_CLUSTERS).map((each) => each.key);
  const more = earlier.length > named.length ? ` and ${earlier.length - named.length} more` : '';
  const [count, others] =
    earlier.length === 1
      ? ['two', 'an earlier one, which has']
      : [earlier.length + 1, 'earlier ones, which have'];
  return `latest can mean ${count} backups: ${key} of the newest cluster with this name, or ${named.join(', ')}${more} of ${others} other data`;
}

/** Why `latest` refuses a backup whose data was discarded, for people. */
export function discardedMessage(
  selected: ListedBackup,
  predecessors: readonly ListedBackup[],
  { now, before }: { readonly now: Date; readonly before?: Date | undefined },
): string {
  const { key } = selected;
  const earlier = latestBackup(predecessors, now, { before });
  const other = earlier === undefined ? '' : `. The latest backup of that one is ${earlier.key}`;
  return `latest would be ${key}, whose data a restore has since replaced with that of another cluster${other}`;
}

/** For `list` and `check`: that `latest` is refused because its data was discarded. No setting changes that. */
export function discardedNote(backups: readonly ListedBackup[], viewer: Successor): string | undefined {
  const { now, origin, accepted } = viewer;
  const latest = latestBackup(backups, now, { origin });
  if (latest === undefined) return undefined;
  const { predecessors, isDiscarded } = doubtsAbout(latest, backups, { accepted });
  if (!isDiscarded) return undefined;
  return `${discardedMessage(latest, predecessors, { now })}. Restore a backup by its key, or make a new one`;
}

/** Points out an {@link unusablePredecessor}. Without its manifests it is not known whether a person has decided against it, so `latest` only warns. */
export function unusablePredecessorNote(
  history: Pick<Catalogue, 'backups' | 'unusable'>,
  latest: ListedBackup,
  accepted: string | undefined,
): string | undefined {
  const found = unusablePredecessor(history, latest, accepted);
  return (
    found &&
    `${latest.key} may lack the data of an earlier cluster with this name, whose backups cannot be used: ` +
      `${found.failure.message}. If that data is no longer needed, set --accepted-backup to ${latest.key}`
  );
}
