import { describeKeyChanges, type KeyChanges } from '../../../api/key-changes.ts';
import { programName } from '../../../api/product.ts';
import type { RestoreStep } from '../../../api/restore.ts';
import type { VerifiedArchive } from '../../../archive/archive.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import type { Misfit, ServerSide } from '../../../archive/fit.ts';
import { section } from '../../../base/layout.ts';
import { formatBytes, formatDuration } from '../../../base/units.ts';
import { flag, joinWords, type Words, words } from '../../../base/words.ts';
import { isFromElsewhere } from '../../../history/addresses.ts';
import { hasOperatorOrigin } from '../../../history/backup.ts';
import type { Absentees } from '../../../openbao/membership.ts';
import { outsideOfWhole } from '../../../recovery/views/outside-effects.ts';
import type { CoreEntries } from '../../inspect/snapshot-facts.ts';
import type { ResolvedBackup } from '../../repository/select.ts';
import { describeFollowUp, type FollowUp } from './follow-up.ts';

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
  /** The misfits that `--force` waives, and in words all that it gives up. */
  readonly waived: { readonly kinds: readonly Misfit[]; readonly lines: readonly string[] };
  readonly keys: KeyChanges;
  /** The keys and audit devices of the live data, encrypted, if they were read. */
  readonly liveEntries: CoreEntries | undefined;
  readonly servers: ServerSide;
  readonly absentees: Absentees;
  /** What a person has to do on each server afterwards. `lines` words these steps, and adds the steps for the keys. */
  readonly steps: { readonly kinds: readonly RestoreStep[]; readonly lines: readonly string[] };
  readonly followUp: FollowUp;
  readonly backup: ResolvedBackup;
  /** The backup's manifest, or what stands in for that. */
  readonly facts: BackupFacts;
  readonly archive: VerifiedArchive;
  /** Milliseconds that reading the backup took. */
  readonly readingTook: number;
}

/**
 * What a restore would do, to read before agreeing.
 * @param undo how to get the current data back
 * @param tried what became of the user's keys
 * @param audit what is known of the backup's audit devices
 * @param plugins what is known of its mounts that need a plugin
 */
export function describeRestorePlan(
  plan: RestorePlan,
  {
    undo,
    tried,
    audit,
    plugins,
  }: { readonly undo: string; readonly tried: Words } & Record<'audit' | 'plugins', readonly Words[]>,
  now: Date,
): Words {
  const { target, waived, keys, steps, backup } = plan;
  const then = [...steps.lines, ...describeFollowUp(plan.followUp, { isOfJob: false })];
  const ofKeys = describeKeyChanges(keys);
  const lines = [
    'This replaces ALL data of the cluster: secrets, policies, auth methods, tokens.',
    '',
    ...describeSides(plan, now),
    `Lost    ${lossOf(target, backup)}`,
    ...section('Keys', [...(ofKeys.length === 0 ? ['No key changes.'] : ofKeys), tried]),
    ...section('Audit', audit),
    ...section('Plugins', plugins),
    ...section('Forced', waived.lines),
    ...section('Outside', outsideOfWhole(plan.archive)),
    `Undo    ${undo}`,
    ...then.map((line, index) => `${index === 0 ? 'Then' : '    '}    ${index + 1}. ${line}`),
  ];
  return joinWords(lines, '\n');
}

/** The lines of a plan that name the server and the backup. */
export function describeSides(
  { target, backup: { key, manifest }, facts, archive }: Pick<RestorePlan, 'target' | 'backup' | 'facts' | 'archive'>,
  now: Date,
): string[] {
  const age = formatDuration(Math.max(0, now.getTime() - facts.started.getTime()));
  const origin = [
    ...(facts.openbao.version === undefined ? [] : [`made by ${programName(facts.product, facts.openbao.version)}`]),
    ...(manifest?.source === undefined ? [] : [`read from ${manifest.source.address}`]),
  ];
  return [
    `Server  ${target.address} (version ${target.version}, cluster ${target.clusterId ?? 'unknown'})`,
    `Backup  ${key}`,
    `        made ${age} ago, ${manifest?.kind ?? 'without a manifest'}, ${formatBytes(archive.bytes)}, verified`,
    ...(origin.length === 0 ? [] : [`        ${origin.join(', ')}`]),
  ];
}

/** The steps of a plan, for a run that has replaced the data. */
export function listSteps(lines: readonly string[], indent = ''): string {
  return ['The servers need these steps:', ...lines.map((line, index) => `  ${index + 1}. ${line}`)]
    .map((line) => indent + line)
    .join('\n');
}

/** Warns if a backup with the target's cluster ID may be of a clone. Only the address shows that here. */
export function cloneWarning({ target, backup }: RestorePlan, addresses: readonly string[]): Words | undefined {
  const { key, manifest } = backup;
  if (manifest === undefined || hasOperatorOrigin(manifest) || manifest.cluster.id !== target.clusterId)
    return undefined;
  if (!isFromElsewhere(manifest, addresses)) return undefined;
  return joinWords([
    words`backup ${nameOf(key)} was read from ${manifest.source?.address ?? ''}, which ${flag('address')} does not `,
    'name. If that is a clone of this cluster, more is lost than its age suggests',
  ]);
}

function lossOf({ clusterId }: RestoreTarget, { manifest }: ResolvedBackup): string {
  if (manifest === undefined) return 'everything that is not in the backup';
  return manifest.cluster.id === clusterId
    ? `everything written since ${manifest.started.toISOString()}`
    : `everything that this cluster has: the backup is of a different one (${manifest.cluster.id})`;
}
