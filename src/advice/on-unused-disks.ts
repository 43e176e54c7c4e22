/** Names the unused disks of a cluster before a person gives up data, and for a while afterwards. */
import { type DiskCheck, isKnownBehind } from '../api/cluster/disk-check.ts';
import { isInitProgressing } from '../api/cluster/init-from.ts';
import { isExternal } from '../api/cluster/resource.ts';
import { findCondition } from '../api/condition.ts';
import { type Alternative, type Disk, laterDisks, startableDisks } from '../model/disks.ts';
import { action } from './actions.ts';
import type { Advice } from './advice.ts';
import { pendingInit } from './on-init.ts';
import { stalledBySealKey } from './on-seal-keys.ts';
import { conditionOf, millisecondsSince, type ObservedCluster, type Subject } from './subject.ts';

type Observed = Pick<ObservedCluster, 'cluster' | 'now'>;

/** Milliseconds for which a new cluster notes the disks of its predecessor. A missing write is often noticed late. */
const NOTE_MS = 30 * 24 * 3_600_000;

/** What a person is about to go on with, if the cluster waits for a decision about its data. */
function pendingAlternative({ cluster }: Pick<Observed, 'cluster'>): Alternative | undefined {
  const { conditions, initFrom, backup } = cluster.status ?? {};
  const init = pendingInit({ cluster });
  if (init !== undefined) return isInitProgressing(init) ? undefined : { backup: initFrom?.backup };
  const isUndecided = findCondition(conditions, 'PredecessorBackups')?.status === 'True';
  return alternativeInStall({ cluster }) ?? (isUndecided ? { backup: backup?.predecessor?.backup } : undefined);
}

function alternativeInStall({ cluster }: Pick<Observed, 'cluster'>): Alternative | undefined {
  const { diskCheck: check } = cluster.status ?? {};
  const reason = conditionOf({ cluster }, 'Stalled', 'True')?.reason;
  const backup = knownBackup({ cluster });
  if (reason === 'DataMissing') return { backup, usedData: 'lacking' };
  if (reason === 'QuorumLost' || reason === 'OtherData' || isLockedOut({ cluster }))
    return { backup, usedData: 'surviving' };
  return reason === 'BackupAhead' && check ? alternativeToDisks(check) : undefined;
}

function knownBackup({ cluster: { status } }: Pick<Observed, 'cluster'>): string | undefined {
  return (status?.backup?.lastSuccess ?? status?.diskCheck?.backup)?.key;
}

/** Whether no member serves for lack of a seal key. A start from a backup is then on offer. */
function isLockedOut({ cluster }: Pick<Observed, 'cluster'>): boolean {
  return stalledBySealKey({ cluster }) !== undefined && cluster.status?.leader === undefined;
}

function alternativeToDisks(check: DiskCheck): Alternative {
  return { backup: check.backup?.key, usedData: isKnownBehind(check) ? 'lacking' : undefined };
}

/** Whether advice on a cluster depends on its PersistentVolumes. */
export function needsDisks(observed: Observed): boolean {
  return !isExternal(observed.cluster) && (pendingAlternative(observed) !== undefined || isNew(observed));
}

function isNew(observed: Observed): boolean {
  return millisecondsSince(observed.cluster.metadata.creationTimestamp, observed) < NOTE_MS;
}

/** The unused disks, and the way to each set of them that may have later writes. It comes before the other choices. */
export function adviceOnUnusedDisks(subject: Subject): Advice[] {
  const { disks, names } = subject;
  const alternative = pendingAlternative(subject);
  if (alternative === undefined || disks === undefined) return [];
  if (disks === 'forbidden') return [{ says: NOT_LISTED, actions: [action('get', { kind: 'pv' })] }];
  if (disks.unused.length === 0) return [];
  // A cluster that waits for its first data tries freed disks by itself.
  const isTriedAnyway = (chosen: readonly Disk[]): boolean =>
    pendingInit(subject) !== undefined && chosen.every(({ state }) => state === 'freed');
  const choices = startableDisks(disks, alternative)
    .filter((chosen) => !isTriedAnyway(chosen))
    .map((chosen) => ({
      says: describeStartFrom(chosen),
      actions: [action('startFromDisks', { cluster: names.cluster, disks: chosen })],
    }));
  const [first = { says: 'Check the unused disks before you choose. They are kept.', actions: [] }, ...others] =
    choices;
  return [{ ...first, unusedDisks: disks.unused }, ...others];
}

const NOT_LISTED =
  'You may not list PersistentVolumes, so an unused disk of this cluster may exist, with later writes. ' +
  'Before you give up data, have an administrator look:';

/** What a start from these disks offers, and what it costs. */
export function describeStartFrom(disks: readonly Disk[]): string {
  const names = disks.map(({ volume, member }) => `${volume} of ${member}`).join(', ');
  return (
    `${names} may have later writes than any other choice. The command starts the cluster from there, ` +
    'without the writes that only other disks or a backup have. It keeps all disks.'
  );
}

/** A hint on disks of an earlier cluster that may have writes which this one lacks. */
export function hintOnUnusedDisks(subject: Subject): Advice[] {
  const { disks, status } = subject;
  if (typeof disks !== 'object' || pendingAlternative(subject) !== undefined || !isNew(subject)) return [];
  const later = laterDisks(disks, { backup: status.diskCheck?.backup?.key ?? status.initFrom?.backup });
  const says =
    'Disks of an earlier cluster with this name may have writes that this cluster lacks. ' +
    'Keep them until you have read a recent secret. The manual has the way to them under "Kept disks".';
  return later.length === 0 ? [] : [{ says, unusedDisks: disks.unused, actions: [] }];
}
