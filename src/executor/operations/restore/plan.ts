import type { RestoreStep } from '../../../api/restore.ts';
import { formatBytes, formatDuration } from '../../../base/units.ts';
import type { VerifiedArchive } from '../../../archive/archive.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import { isOfOperator } from '../../../history/backup.ts';
import { isFromElsewhere } from '../../../history/addresses.ts';
import type { SelectedBackup } from '../../repository/select.ts';
import { words, flag, type Words } from '../../../base/words.ts';
import { nameOf } from '../../../archive/backup-names.ts';

/** The active server of the cluster whose data is replaced. */
export interface RestoreTarget {
  readonly address: string;
  readonly version: string;
  readonly clusterId: string | undefined;
  /** Its address as a member of Raft, if it reports one. */
  readonly raftAddress?: string | undefined;
}

/** A restore that is ready to be sent: the backup is verified, and the server may take it. */
export interface RestorePlan {
  readonly target: RestoreTarget;
  /** What a person has to do on each server afterwards, and the same in words. */
  readonly steps: { readonly kinds: readonly RestoreStep[]; readonly lines: readonly string[] };
  readonly backup: SelectedBackup;
  /** Stands in for a missing manifest. */
  readonly facts?: BackupFacts | undefined;
  readonly archive: VerifiedArchive;
  /** Milliseconds that reading the backup took. */
  readonly readingTook: number;
}

/**
 * What a restore would do, to read before agreeing.
 * @param undo how to get the current data back
 */
export function describePlan(
  { target, steps, backup, facts, archive }: RestorePlan,
  undo: string,
  now: Date,
): string {
  const { key, manifest } = backup;
  const size = `${formatBytes(archive.bytes)}, verified`;
  const started = (manifest ?? facts)?.started;
  const age = started && `made ${formatDuration(Math.max(0, now.getTime() - started.getTime()))} ago, `;
  return [
    'This replaces ALL data of the cluster: secrets, policies, auth methods, tokens.',
    '',
    `Server  ${target.address} (version ${target.version}, cluster ${target.clusterId ?? 'unknown'})`,
    `Backup  ${key}`,
    `        ${age ?? ''}${manifest?.kind ?? 'without a manifest'}, ${size}`,
    ...(manifest?.source === undefined ? [] : [`        read from ${manifest.source.address}`]),
    `Lost    ${lossOf(target, backup)}`,
    `Undo    ${undo}`,
    ...steps.lines.map((line, index) => `${index === 0 ? 'Then' : '    '}    ${index + 1}. ${line}`),
  ].join('\n');
}

/** Warns if a backup with the target's cluster ID may be of a clone. Only the address shows that here. */
export function cloneWarning(
  { target, backup }: RestorePlan,
  addresses: readonly string[],
): Words | undefined {
  const { key, manifest } = backup;
  if (manifest === undefined || isOfOperator(manifest) || manifest.cluster.id !== target.clusterId)
    return undefined;
  if (!isFromElsewhere(manifest, addresses)) return undefined;
  return words`backup ${nameOf(key)} was read from ${manifest.source?.address ?? ''}, which ${flag('address')} does not name. If that is a clone of this cluster, more is lost than its age suggests`;
}

function lossOf({ clusterId }: RestoreTarget, { manifest }: SelectedBackup): string {
  if (manifest === undefined) return 'everything that is not in the backup';
  return manifest.cluster.id === clusterId
    ? `everything written since ${manifest.started.toISOString()}`
    : `everything that this cluster has: the backup is of a different one (${manifest.cluster.id})`;
}
