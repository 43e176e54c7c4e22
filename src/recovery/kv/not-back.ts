import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { Failure, Notice } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { ANY_SECRET, BAO } from '../../printed/bao.ts';
import { countSecrets, leadingNames, type MaySee } from '../common/names.ts';
import { whyUnaddressable, WITHOUT_KEYS } from '../common/odd-names.ts';
import { backupFlags, folderWarnings, unreadableByReason } from './describe-folder.ts';
import type { UnrecoverableSecrets } from './folder-plan.ts';
import type { ReplacedSecrets } from './replaced.ts';

const AGAIN = 'run the command again, without --overwrite, with';

/** Fails if the chosen backup or a newer one has values only as deleted. */
export function notBackFailure(
  { path, program }: Pick<RecoveredFolder, 'path' | 'program'>,
  onlyDeleted: UnrecoverableSecrets['onlyDeleted'],
  maySee: MaySee,
): Failure | undefined {
  if (onlyDeleted.length === 0) return undefined;
  return new Failure(
    'object-missing',
    `${path}: not all is back: ` +
      `the backups have ${countSecrets(onlyDeleted.length)} only as deleted${leadingNames(onlyDeleted, maySee)}`,
    {
      hint:
        `Try ${BAO.undelete({ ...ANY_SECRET, program })}. Otherwise recover each of them without --recursive. ` +
        'If they were deleted on purpose, nothing is left to do.',
    },
  );
}

/**
 * Fails if entries of the backup were passed over.
 * @param isFile whether the secrets went to a file, which can have more than a server
 */
export function unreadableFailure(
  folder: RecoveredFolder,
  { isFile }: { readonly isFile: boolean },
  maySee: MaySee,
): Failure | undefined {
  const groups = unreadableByReason(folder).filter(({ isInFile }) => !(isFile && isInFile));
  if (groups.length === 0) return undefined;
  const reasons = groups.map(
    ({ reason, names }) => `${countSecrets(names.length)}${leadingNames(names, maySee)} (${reason})`,
  );
  const hints = groups.map(({ reason, isInFile, names }) => {
    if (reason === WITHOUT_KEYS) return 'For secrets without keys, give --to an engine of version 2.';
    if (isInFile) return 'To get their values, add --file.';
    return names.some(whyUnaddressable)
      ? 'A sandbox cannot read such names: use --file without --sandbox, with the latest executor.'
      : 'Recover each unreadable secret without --recursive, which searches older backups for it.';
  });
  return new Failure('server-failed', `${folder.path}: not all is back: passed over ${reasons.join('; ')}`, {
    hint: [...new Set(hints)].join(' '),
  });
}

/**
 * Whether values or settings came back that a restore has discarded. Only the user knows whether they were its cause,
 * or were lost by it.
 * @param names the secrets that now have the values of the backup
 */
export function discardedNotice(
  { path, rolledBackTo, discarded }: Pick<RecoveredFolder, 'path' | 'rolledBackTo' | 'discarded'>,
  names: readonly string[],
  maySee: MaySee,
): Notice | undefined {
  if (rolledBackTo === undefined || discarded === undefined || names.length === 0) return undefined;
  const all = new Set(discarded);
  const back = names.filter((name) => all.has(name));
  const flag = `--backup=${shellWord(rolledBackTo)}`;
  if (back.length === 0) {
    return new Notice(
      'object-missing',
      `${path}: a restore had discarded this backup, so settings and the list of secrets may differ`,
      {
        hint: `Check them. For secrets that only the restored backup has, ${AGAIN} ${flag}`,
      },
    );
  }
  return new Notice(
    'object-missing',
    `${path}: ${countSecrets(back.length)} may have values that a restore had discarded${leadingNames(back, maySee)}`,
    {
      hint:
        'If you want these values, nothing is left to do. ' +
        `Otherwise recover each of them without --recursive, with ${flag}`,
    },
  );
}

/**
 * For a run with nothing to write: whether an older or a pre-restore backup has, or may have, a missing secret. Either
 * the loss is not in the chosen backup, or an earlier run has recovered it. Only the user knows which, so the text must
 * fit both.
 */
export function elsewhereNotice(
  { path, unchecked, replaced }: Pick<RecoveredFolder, 'path' | 'unchecked' | 'replaced'>,
  { older, olderDeleted, recreated }: Pick<UnrecoverableSecrets, 'older' | 'olderDeleted' | 'recreated'>,
  inReplaced: ReplacedSecrets,
): Notice | undefined {
  const notice = (message: string, how: string): Notice =>
    new Notice('object-missing', `${path}: no secret of this backup is missing, but ${message}`, {
      hint: `If you have the secrets that you need, nothing is left to do. Otherwise ${how}`,
    });
  if (replaced !== undefined && inReplaced !== 0) {
    const more = inReplaced === 'unknown' ? 'may have more' : `has ${countSecrets(inReplaced)} more`;
    return notice(`the backup from before a restore ${more}`, `${AGAIN} ${backupFlags(older, replaced)}`);
  }
  if (older.length > 0) {
    const count = countSecrets(older.flatMap(({ names }) => names).length);
    return notice(`older backups have ${count} more`, `${AGAIN} ${backupFlags(older)}`);
  }
  if (olderDeleted.length > 0) {
    return notice(
      `older backups have ${countSecrets(olderDeleted.length)} more, as deleted`,
      'recover each of them without --recursive.',
    );
  }
  if (recreated[0] !== undefined) {
    const count = countSecrets(recreated.flatMap(({ names }) => names).length);
    return notice(
      `older backups have the values from before ${count} had been created again`,
      `recover each of them without --recursive, with --backup=${shellWord(recreated[0].backup)}`,
    );
  }
  if (unchecked[0] === undefined) return undefined;
  return notice(
    'older backups may have more, and were not read',
    `add --before with a time before the loss, or --backup=${shellWord(unchecked[0])}. ` +
      'If the engine was moved, write the path as it was in that backup.',
  );
}

type Outdated = Pick<RecoveredFolder, 'path' | 'outdated'>;

const HOW = 'Recover each of them without --recursive';

function among({ outdated }: Outdated, names: readonly string[]): Outdated['outdated'] {
  const wanted = new Set(names);
  return outdated.filter(({ name }) => wanted.has(name));
}

/** Names the backups that have later, deleted versions of these secrets. */
function outdatedWarnings(folder: Outdated, names: readonly string[], maySee: MaySee): string[] {
  return [...Map.groupBy(among(folder, names), ({ backup }) => backup)].map(([backup, group]) => {
    const shown = leadingNames(
      group.map(({ name }) => name),
      maySee,
    );
    return (
      `a later, deleted version exists of ${countSecrets(group.length)}${shown}. ` +
      `For those values: ${HOW.toLowerCase()}, with --backup=${shellWord(backup)}`
    );
  });
}

/** Why other backups may have more, or later values of `names` and of the secrets in older backups. */
export function allWarnings(
  folder: RecoveredFolder,
  gaps: UnrecoverableSecrets,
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
    `${folder.path}: not all is back: a newer backup has a later, deleted version of ${countSecrets(length)}`,
    {
      hint:
        `${HOW}, with the --backup in the warning. ` +
        'If those versions were deleted on purpose, nothing is left to do.',
    },
  );
}
