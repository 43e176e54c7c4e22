/** What a rescue says about data that the survivors lack, and its refusal. */
import { nameOf } from '../../archive/backup-names.ts';
import { Failure } from '../../base/failure.ts';
import { printable, wrap } from '../../base/layout.ts';
import { formatTime } from '../../base/units.ts';
import { warning, type Words } from '../../base/words.ts';
import { memberNodeIds } from '../../history/candidates.ts';
import type { KnownBackup } from './bucket.ts';
import type { Difference, DiskComparison } from './compare.ts';
import type { RescuePlan } from './plan.ts';
import { retainedVolumesOf, type Survey } from './survey.ts';

/** The commands that a rescue prints, with the user's flags. */
export interface Commands {
  /** This rescue again, with one more flag. */
  readonly rescueWith: (flag: 'allowBehind' | 'assumeEmpty') => string;
  readonly restore: (key: string) => string;
}

const DIFFERENCES: Readonly<Record<Difference, string>> = {
  Ahead: '',
  WasAhead: '. The operator has found that these disks came without its data',
  OtherMembers: '. It is of other servers than the survivors, so the index does not show which is newer',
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

/** All that has data which the survivors may lack, as a clause; undefined if there is nothing. */
function describeNewer({ survivors, newer }: RescuePlan, { backup, difference }: DiskComparison): string | undefined {
  const all = [
    ...newer.map(({ name, index }) => `${name} has index ${index}`),
    ...(backup && difference ? [describeBackup(backup) + DIFFERENCES[difference]] : []),
  ];
  const last = Math.max(...survivors.map(({ index }) => index));
  return all.length === 0 ? undefined : `their data ends at index ${last}, and ${all.join(', and ')}`;
}

/**
 * Verifies that no sealed member and no backup has data that the survivors may lack.
 * @throws {Failure} `config` with the command for each choice
 */
export function requireNotBehind(
  survey: Survey,
  plan: RescuePlan,
  comparison: DiskComparison,
  commands: Commands,
): void {
  const newer = describeNewer(plan, comparison);
  if (newer === undefined) return;
  const backup = comparison.difference && comparison.backup;
  const rescue = commands.rescueWith('allowBehind');
  const choices = [
    ...(plan.newer.length > 0 ? [['Unseal the member that is ahead: its log shows why it is sealed.']] : []),
    ...(backup ? choicesOf(survey, backup, `${rescue} && ${commands.restore(backup.key)}`) : []),
    ['Continue from the survivors, and lose what they lack:', rescue],
  ];
  const blocks = choices.map(([text = '', command]) => wrap(text, 0) + (command ? `\n  ${command}` : ''));
  throw new Failure('config', `the survivors are behind: ${newer}`, {
    hint: ['Choose one:', ...blocks].join('\n\n'),
  });
}

/** The ways to the data of a backup, the one that loses least first. */
function choicesOf({ cluster, volumes, members }: Survey, backup: KnownBackup, restore: string): string[][] {
  const disks = (makersOf(backup) ?? []).flatMap((name) => {
    const claim = members.find((member) => member.name === name)?.claim;
    return retainedVolumesOf(volumes, cluster.metadata.namespace, { name, claim }).map(
      (volume) => `${volume} of ${name}`,
    );
  });
  const kept =
    `Start from the disks of the members that made the backup, which may have later writes too: ${disks.join(', ')}. ` +
    'See the manual under "The survivors are behind".';
  return [
    ...(disks.length > 0 ? [[kept]] : []),
    ['Continue from the backup, and lose what only the survivors have. A restore needs a leader first:', restore],
  ];
}

/** What the survivors were compared with, and what they were not, for the question. */
export function describeComparison(plan: RescuePlan, comparison: DiskComparison): Words[] {
  const { backup, difference, hasMembers, unknown } = comparison;
  const newer = describeNewer(plan, comparison);
  const how = hasMembers ? 'index and members' : 'index only';
  const notCompared = `the disks were not compared with the bucket, which may have newer data: ${unknown ?? ''}.`;
  return [
    ...(backup && !difference
      ? [wrap(`Compared with a backup that is not ahead (${how}): ${describeBackup(backup)}.`, 0)]
      : []),
    ...(newer === undefined ? [] : [warning(`the survivors are behind: ${newer}.`)]),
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
