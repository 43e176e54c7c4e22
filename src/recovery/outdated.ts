import type { RecoveredFolder } from '../api/recovered-folder.ts';
import { Failure } from '../base/failure.ts';
import { shellWord } from '../base/shell.ts';
import { countOf, folderWarnings, listNames, type MaySee } from './describe-folder.ts';
import type { Gaps } from './live/folder-plan.ts';

type Outdated = Pick<RecoveredFolder, 'path' | 'outdated'>;

const HOW = 'Recover each of them without --recursive';

function among({ outdated = [] }: Outdated, names: readonly string[]): NonNullable<Outdated['outdated']> {
  const wanted = new Set(names);
  return outdated.filter(({ name }) => wanted.has(name));
}

/** Names the backups that have later, deleted versions of these secrets. */
function outdatedWarnings(folder: Outdated, names: readonly string[], maySee: MaySee): string[] {
  return [...Map.groupBy(among(folder, names), ({ backup }) => backup)].map(([backup, group]) => {
    const shown = listNames(
      group.map(({ name }) => name),
      maySee,
    );
    return `a later, deleted version exists of ${countOf(group.length)}${shown}. For those values: ${HOW.toLowerCase()}, with --backup=${shellWord(backup)}`;
  });
}

/** Why other backups may have more, or later values of `names` and of the secrets in older backups. */
export function allWarnings(
  folder: RecoveredFolder,
  gaps: Gaps,
  names: readonly string[],
  maySee: MaySee,
): string[] {
  const all = [...names, ...gaps.older.flatMap((each) => each.names)];
  return [...folderWarnings(folder, gaps, maySee), ...outdatedWarnings(folder, all, maySee)];
}

/** @param names the secrets that now have the values of the backup */
export function outdatedFailure(folder: Outdated, names: readonly string[]): Failure | undefined {
  const { length } = among(folder, names);
  if (length === 0) return undefined;
  return new Failure(
    'object-missing',
    `${folder.path}: not all is back: a newer backup has a later, deleted version of ${countOf(length)}`,
    {
      hint: `${HOW}, with the --backup in the warning. If those versions were deleted on purpose, nothing is left to do.`,
    },
  );
}
