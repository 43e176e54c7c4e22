import { action, commandOf } from '../../advice/actions.ts';
import { pendingInit } from '../../advice/on-init.ts';
import { type ObservedCluster } from '../../advice/subject.ts';
import { choiceAnnotation } from '../../api/cluster/init-from.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { LIVE } from '../../api/preview.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { shortId } from '../../archive/short-id.ts';
import { ageOf } from '../../base/age.ts';
import { wrap } from '../../base/layout.ts';
import { formatBytes } from '../../base/units.ts';
import { isOfOtherCluster } from '../../health/history.ts';
import type { Stored } from '../../kube/object.ts';
import { describeUnusedDisks, laterDisks } from '../../model/disks.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { outsideOfUnread } from '../../recovery/views/outside-effects.ts';
import { warningsAbout } from '../state/candidates.ts';
import type { ChosenBackup } from '../state/choose-backup.ts';

/**
 * What the question of a restore says about keys. Only the restore itself reads the keys of both sides. Unless it
 * is forced, the servers refuse a backup with other unseal keys.
 */
const KEYS =
  'if recovery keys, the root key or the encryption key were changed after the backup, the earlier ones come back. ' +
  'The result names them';

const FORCED_KEYS =
  'forced: the servers do not check that they can open the backup, nor its version and product. ' +
  'Afterwards only the unseal keys or the seal from the time of the backup open them';

/** A backup, and how it is to be restored. */
type Planned = ChosenBackup & { readonly isForced?: boolean | undefined };

/** Describes what a restore will do, before the user confirms it. */
export function describeRestore(
  cluster: Stored<OpenBaoCluster>,
  selected: Planned,
  now: Date,
  disks?: ObservedCluster['disks'],
): string {
  const { name, namespace } = cluster.metadata;
  const hasBackups = shownSpecOf(cluster).backup !== undefined;
  const { source, known } = selected;
  return [
    wrap(
      `This replaces ALL data of the cluster ${name} in the namespace ${namespace}: secrets, policies, ` +
        'auth methods, tokens.',
      0,
    ),
    '',
    ...describeId(source.key),
    ...describeBackup(selected, now),
    ...describeCopy(cluster, source.copy),
    ...(source.asOf === undefined
      ? warningsOf(cluster, source.key).map((warning) => wrap(warning, 10, 'Warning'))
      : [wrap(`as it was before ${source.asOf}`, 10, 'Bucket')]),
    ...describeWait(cluster),
    wrap(`everything written since ${known?.time ?? 'that backup'}`, 10, 'Lost'),
    ...describeLaterDisks(disks, source.key, now),
    wrap(selected.isForced ? FORCED_KEYS : KEYS, 10, 'Keys'),
    wrap(outsideOfUnread().join(' '), 10, 'Outside'),
    wrap(
      hasBackups
        ? 'the present data is backed up first: restore that backup to return to it'
        : 'not possible: without spec.backup the present data is not backed up first',
      10,
      'Undo',
    ),
  ].join('\n');
}

/**
 * Names the command that previews a restore; nothing for a cluster without a bucket.
 * @param flags the user's flags for kubectl
 */
export function describePreviewCommand(
  cluster: Stored<OpenBaoCluster>,
  selected: Planned,
  flags: readonly string[],
): string[] {
  if (shownSpecOf(cluster).backup === undefined) return [];
  const { asOf, copy } = selected.source;
  const backup = operandFor(cluster, selected);
  // With the wrong keys, a forced restore leaves servers that nobody can unseal.
  if (selected.isForced && backup !== undefined && (asOf ?? copy) === undefined) {
    const rehearse = action('rehearse', { cluster: cluster.metadata.name, backup });
    return ['', 'To try your keys on the backup first:', `  ${commandOf(rehearse, flags)}`];
  }
  const compare = action('compare', {
    cluster: cluster.metadata.name,
    backups: [backup ?? 'ID', LIVE],
    asOf,
    copy,
  });
  const which = backup === undefined ? ', with the ID of that backup from list' : '';
  return ['', `To see which secrets, policies and keys would change${which}:`, `  ${commandOf(compare, flags)}`];
}

/**
 * What to call the chosen backup in `compare`. Undefined if only the executor can find the backup, since `compare` does
 * not take a time.
 */
function operandFor({ status }: Stored<OpenBaoCluster>, { source }: ChosenBackup): string | undefined {
  if (source.key !== undefined) return nameOf(source.key, status?.backup?.lastSuccess?.key ?? '');
  return source.before === undefined ? 'latest' : undefined;
}

/** The line with a backup's ID. Snapshots of other tools have no ID. */
function describeId(key = ''): string[] {
  return parseObjectKey(key) === undefined ? [] : [wrap(shortId(key), 10, 'ID')];
}

function describeBackup({ source: { key, before }, known }: ChosenBackup, now: Date): string[] {
  if (key === undefined) {
    const latest = before === undefined ? 'the latest in the bucket' : `the latest before ${before}`;
    return [wrap(latest, 10, 'Backup'), wrap("not known yet: the restore's own Job chooses it", 10)];
  }
  const details =
    known && `made ${ageOf(known.time, now)} ago (${known.time}), ${known.kind}, ${formatBytes(known.bytes)}`;
  return [wrap(key, 10, 'Backup'), ...(details ? [wrap(details, 10)] : [])];
}

function describeLaterDisks(disks: ObservedCluster['disks'], backup: string | undefined, now: Date): string[] {
  if (typeof disks !== 'object' || laterDisks(disks, { backup }).length === 0) return [];
  const heading = wrap('an unused disk may have later writes than this backup. It is kept', 10, 'Disks');
  return [heading, ...describeUnusedDisks(disks.unused, 10, now)];
}

/**
 * A warning if the cluster still waits for `spec.initFrom`. The restore then stays pending, and would replace the data
 * long after the command has ended.
 */
function describeWait(cluster: Stored<OpenBaoCluster>): string[] {
  if (pendingInit({ cluster }) === undefined) return [];
  const warning =
    'the cluster waits for its first data, and this restore does not end that wait: ' +
    'it replaces the data only afterwards, if that is ' +
    'within an hour. To choose the first data, ' +
    `annotate the OpenBaoCluster with ${choiceAnnotation(cluster.metadata)}=KEY instead`;
  return [wrap(warning, 10, 'Warning')];
}

function describeCopy({ status }: Stored<OpenBaoCluster>, name: string | undefined): string[] {
  if (name === undefined) return [];
  const { latest } = status?.backup?.copies?.find((copy) => copy.name === name) ?? {};
  const age = latest === undefined ? 'which may lack the latest backups' : `whose latest backup is from ${latest.time}`;
  return [wrap(`the copy ${name}, ${age}. The present data is backed up there too`, 10, 'From')];
}

function warningsOf(cluster: Stored<OpenBaoCluster>, key: string | undefined): string[] {
  if (key === undefined) return [];
  const other = isOfOtherCluster(key, cluster.status?.clusterId)
    ? ['it has another cluster ID than the present data']
    : [];
  return [...warningsAbout(key, cluster.status?.backup), ...other];
}
