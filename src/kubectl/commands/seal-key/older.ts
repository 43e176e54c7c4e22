import { backupTable } from '../../../api/backup-rows.ts';
import { choiceAnnotation } from '../../../api/cluster/init-from.ts';
import { Failure } from '../../../base/failure.ts';
import { shellWord } from '../../../base/shell.ts';
import { kubectlCommand, type Access } from '../../connection/access.ts';
import { idsIn, type FoundKeys } from '../../diagnosis/seal-key-sources.ts';
import { listBackups } from '../../jobs/list.ts';
import type { Progress } from '../../jobs/wait-for-job.ts';
import type { SealKeyState } from '../../state/seal-key-state.ts';

/** Backups that are shown. */
const SHOWN = 5;

/** Shows the backups that a key file opens, to a user whose file lacks the key of the latest one. A failure is only noted. */
export async function showOlderBackups(
  access: Access,
  { cluster, hasData }: SealKeyState,
  { keys, source }: FoundKeys,
  progress: Progress,
): Promise<void> {
  if (cluster === undefined || hasData) return;
  const { log } = progress;
  const { backups = [] } =
    (await listBackups(access, cluster, progress).catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      log(`warning: cannot look for older backups that ${source} opens: ${error.message}`);
    })) ?? {};
  const opened = backups.filter(({ sealKeyId = '' }) => idsIn(keys).includes(sealKeyId));
  const newest = opened.findLast(({ kind }) => kind !== 'pre-restore');
  if (newest === undefined) return;
  const { metadata } = cluster;
  const choice = shellWord(`${choiceAnnotation(metadata)}=${newest.key}`);
  log(`${source} opens ${opened.length} older backup(s). The newest:\n${backupTable(opened.slice(-SHOWN))}`);
  log(
    'If the newer file is lost, start with one of them, without what was written since. Choose it, and then load this file again:',
  );
  log(`  ${kubectlCommand(access, `annotate openbaocluster ${metadata.name} --overwrite ${choice}`)}`);
}
