/** What a rescue says about data that the survivors lack, and its refusal. */
import { describeStartFrom } from '../../advice/on-unused-disks.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { Failure } from '../../base/failure.ts';
import { printable, wrap } from '../../base/layout.ts';
import { formatTime } from '../../base/units.ts';
import { warning, type Words } from '../../base/words.ts';
import { memberNodeIds } from '../../history/candidates.ts';
import { type Alternative, describeUnusedDisks, type Disk, laterDisks, startableDisks } from '../../model/disks.ts';
import type { KnownBackup } from './bucket.ts';
import type { Difference, DiskComparison } from './compare.ts';
import type { RescuePlan } from './plan.ts';
import type { Survey } from './survey.ts';

/** The commands that a rescue prints, with the user's flags. */
export interface Commands {
  /** This rescue again, with one more flag. */
  readonly rescueWith: (flag: 'allowBehind' | 'assumeEmpty') => string;
  readonly restore: (key: string) => string;
  readonly startFrom: (disks: readonly Disk[]) => string;
}

const DIFFERENCES: Readonly<Record<Difference, string>> = {
  Ahead: '',
  WasAhead: '. The operator has found that these disks came without its data',
  OtherMembers: ". The survivors' disks list other servers as members, so the index does not show which is newer",
  OtherCluster: '. It is of another cluster than the survivors, so the index does not show which is newer',
};

const makersOf = ({ manifest, members }: KnownBackup) => (manifest ? memberNodeIds(manifest) : members);

/** Such as `the backup pdmrkwfn, made 2026-12-18 03:00:01 UTC by bao-0, has index 222`. */
function describeBackup(backup: KnownBackup): string {
  const makers = makersOf(backup) ?? [];
  const by = makers.length === 0 ? '' : ` by ${makers.join(', ')}`;
  const made = backup.finished === undefined ? 'at an unknown time' : formatTime(new Date(backup.finished));
  return printable(`the backup ${nameOf(backup.key)}, made ${made}${by}, has index ${backup.raftIndex}`);
}

/** The members and the backup with data which the survivors may lack, as a clause; undefined if there are none. */
function describeNewer({ survivors, newer }: RescuePlan, { backup, difference }: DiskComparison): string | undefined {
  const all = [
    ...newer.map(({ name, index }) => `${name} has index ${index}`),
    ...(backup && difference ? [describeBackup(backup) + DIFFERENCES[difference]] : []),
  ];
  const last = Math.max(...survivors.map(({ index }) => index));
  return all.length === 0 ? undefined : `their data ends at index ${last}, and ${all.join(', and ')}`;
}

/** What a rescue has found out before it asks. */
export interface Findings {
  readonly survey: Survey;
  readonly plan: RescuePlan;
  readonly comparison: DiskComparison;
}

/** Whether an index of the same Raft log shows that the survivors lack data. */
function isCertain({ plan, comparison: { difference } }: Findings): boolean {
  return plan.newer.length > 0 || difference === 'Ahead';
}

function alternativeOf({ comparison: { backup, difference } }: Findings): Alternative {
  return { backup: backup?.key, usedData: difference === 'Ahead' ? 'lacking' : 'surviving' };
}

/** That the survivors lack data or may, and why; undefined if nothing suggests it. */
function describeBehind(findings: Findings): string | undefined {
  const { survey, plan, comparison } = findings;
  // The disks of other members of the set were named with --lost.
  const isGivenUp = ({ member }: Disk): boolean =>
    survey.members.some(({ name }) => name === member) && !plan.survivors.some(({ name }) => name === member);
  const disks = laterDisks(survey.disks, alternativeOf(findings))
    .filter((disk) => !disk.isSetAside && !isGivenUp(disk))
    .map(({ volume, member }) => `the unused disk ${volume} of ${member} may have later writes`);
  const causes = [...disks, describeNewer(plan, comparison) ?? []].flat();
  if (causes.length === 0) return undefined;
  return `the survivors ${isCertain(findings) ? 'are' : 'may be'} behind: ${causes.join('; ')}`;
}

/**
 * Verifies that no sealed member, no unused disk and no backup has data that the survivors may lack.
 * @throws {Failure} `config` with the command for each choice, the one that is likely to lose least first
 */
export function requireNotBehind(findings: Findings, commands: Commands): void {
  const behind = describeBehind(findings);
  if (behind === undefined) return;
  const { survey, plan, comparison } = findings;
  const backup = comparison.difference && comparison.backup;
  const rescue = commands.rescueWith('allowBehind');
  const fromBackup = 'Continue from the backup, and lose what only the disks have. A restore needs a leader first:';
  const choices = [
    ...(plan.newer.length > 0 ? [['Unseal the member that is ahead: its log shows why it is sealed.']] : []),
    ...startableDisks(survey.disks, alternativeOf(findings)).map((disks) => [
      describeStartFrom(disks),
      commands.startFrom(disks),
    ]),
    ...(backup ? [[fromBackup, `${rescue} && ${commands.restore(backup.key)}`]] : []),
    ['Continue from the survivors, and lose what they lack:', rescue],
  ];
  const blocks = choices.map(([text = '', command]) => wrap(text, 0) + (command ? `\n  ${command}` : ''));
  const heading = [...describeUnusedDisks(survey.disks.unused, 0, survey.now), 'Choose one:'].join('\n');
  throw new Failure('config', behind, { hint: [heading, ...blocks].join('\n\n') });
}

/** What the survivors were compared with, and what they were not, for the question. */
export function describeComparison(findings: Findings): Words[] {
  const { backup, difference, hasMembers, unknown } = findings.comparison;
  const behind = describeBehind(findings);
  const how = hasMembers ? 'index and members' : 'index only';
  const notCompared = `the disks were not compared with the bucket, which may have newer data: ${unknown ?? ''}.`;
  return [
    ...(backup && !difference
      ? [wrap(`Compared with a backup that is not ahead (${how}): ${describeBackup(backup)}.`, 0)]
      : []),
    ...(behind === undefined ? [] : [warning(`${behind}.`)]),
    ...(unknown === undefined ? [] : [warning(printable(notCompared))]),
  ];
}

/**
 * How to restore a backup whose data the survivors may lack; empty without one. It has to be named: the next backup
 * becomes the latest.
 */
export function describeNewerBackup({ backup, difference }: DiskComparison, commands: Commands): Words {
  if (backup === undefined || difference === undefined) return '';
  return warning(
    `a backup may have newer data. To restore it when the cluster is Ready:\n  ${commands.restore(backup.key)}`,
  );
}

/** A comparison for `--output json`. */
export function comparisonData({ backup, difference, unknown }: DiskComparison): object {
  return {
    compared: unknown === undefined,
    reason: unknown,
    backup: backup && {
      key: backup.key,
      time: backup.finished,
      raftIndex: backup.raftIndex,
      members: makersOf(backup),
    },
    difference,
  };
}
