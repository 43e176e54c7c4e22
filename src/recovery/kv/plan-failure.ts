import { cliOf } from '../../api/product.ts';
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { Failure } from '../../base/failure.ts';
import { ANY_SECRET, BAO } from '../../printed/bao.ts';
import { countSecrets, leadingNames, type MaySee } from '../common/names.ts';
import { inFolder } from '../common/paths.ts';
import { forbiddenTuningFailure } from '../live/tuning.ts';
import type { Destination } from './destination.ts';
import { type FolderPlan, type FolderSession, leftAs, namesFromBackup, secretNames } from './folder-plan.ts';
import { discardedNotice, notBackFailure, outdatedFailure, unreadableFailure } from './not-back.ts';

/** A destination, with the program for printed commands. */
type LiveFolder = Destination & Pick<RecoveredFolder, 'program'>;

/** Why secrets may be missing or wrong although all that was planned is written. */
export function planFailure(
  { live, folder, destination: place, access: { maySee } }: FolderSession,
  plan: FolderPlan,
): Failure | undefined {
  const destination = { ...place, program: cliOf(live.product) };
  return (
    forbiddenFailure(folder, plan.secrets.filter(({ state }) => state === 'forbidden').length) ??
    forbiddenTuningFailure(plan.tuning) ??
    unreadableFailure(folder, { isFile: false }, maySee) ??
    stillDamaged(destination, plan, maySee) ??
    stillDeleted(destination, plan, maySee) ??
    outdatedFailure(folder, namesFromBackup(plan)) ??
    notBackFailure(folder, plan.onlyDeleted, maySee) ??
    discardedNotice(folder, namesFromBackup(plan), maySee)
  );
}

/** Fails if the token may not recover some secrets of the backup. */
export function forbiddenFailure({ path }: RecoveredFolder, count: number): Failure | undefined {
  if (count === 0) return undefined;
  return new Failure('server-forbidden', `${path}: ${countSecrets(count)} not recovered: your token is not permitted`, {
    hint:
      'It needs read, create and update on each secret, or read and list for --file. ' +
      'With --to, the plugin also needs read on the original. Run the command again with such a token.',
  });
}

function stillDamaged({ path, program }: LiveFolder, plan: FolderPlan, maySee: MaySee): Failure | undefined {
  const left = leftAs(plan, 'damaged');
  if (left.length === 0) return undefined;
  const names = leadingNames(secretNames(left), maySee);
  return new Failure(
    'server-failed',
    `${path}: not all is back: the running OpenBao fails to read ${countSecrets(left.length)}${names}`,
    {
      hint:
        `${BAO.readSecret({ ...ANY_SECRET, program })} shows the reason. ` +
        'To write the values of the backup as a new version, add --overwrite.',
    },
  );
}

/**
 * The failure for secrets that were left out as `changedThenDeleted`. The live server has later values of these than
 * the backup, so `--overwrite` is the second choice.
 */
function stillDeleted(folder: LiveFolder, plan: FolderPlan, maySee: MaySee): Failure | undefined {
  const left = leftAs(plan, 'changedThenDeleted');
  if (left.length === 0) return undefined;
  const names = leadingNames(secretNames(left), maySee);
  if (folder.isUnrelated) {
    return new Failure(
      'object-missing',
      `${folder.path}: not all is back: ${countSecrets(left.length)} left out, ` +
        `because a deleted secret has the same path${names}`,
      { hint: 'To write a new version there, add --overwrite. That can drop old versions, by max_versions.' },
    );
  }
  const undeletable = left.filter(({ current }) => current.isDestroyed !== true);
  const first = undeletable.find(({ secret }) => maySee(secret.name));
  const any = { ...ANY_SECRET, program: folder.program };
  const command = BAO.undelete(
    first === undefined ? any : { ...any, ...inFolder(folder, first.secret.name), version: first.current.version },
  );
  const later = [
    undeletable.length > 0 && `OpenBao still has the latest ones: undelete each, as in ${command}`,
    undeletable.length < left.length &&
      'Where the latest version is destroyed, OpenBao may have an earlier one: ' +
        `${BAO.readMetadata(any)} lists them, and ${BAO.rollBack(any)} takes one`,
  ];
  return new Failure(
    'object-missing',
    `${folder.path}: not all is back: ${countSecrets(left.length)} changed since the backup, and then deleted${names}`,
    {
      hint: `For the older values of the backup, add --overwrite. ${later.filter(Boolean).toReversed().join('. ')}`,
    },
  );
}
