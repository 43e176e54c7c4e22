import process from 'node:process';
import type { RecoveredFolder } from '../../../api/recovered-folder.ts';
import { isInPlace } from '../../../recovery/common/run.ts';
import { describeFolder } from '../../../recovery/kv/describe-folder.ts';
import { FULL_ACCESS } from '../../../recovery/kv/folder-access.ts';
import { recoverFolder, saveFolder } from '../../../recovery/kv/recover-folder.ts';
import { stepAfterRecovery } from '../after-recovery.ts';
import type { CommandResult } from '../command.ts';
import { type RecoverRun, resultOfWrites } from './recover-run.ts';

/** `recover --recursive`: writes a folder to the live server, or else to `--file`. */
export async function runRecoverFolder(
  { input, withLive, searchIn, commandFor }: RecoverRun,
  folder: RecoveredFolder,
): Promise<CommandResult> {
  const { options, log, signal } = input;
  if (withLive === undefined) {
    log(`\n${describeFolder(folder, FULL_ACCESS.maySee)}`);
    return resultOfWrites('folder', saveFolder(folder, String(options.file), { ...FULL_ACCESS, commandFor }, log));
  }
  return withLive(async (session) => {
    const recovery = { ...session, hasKeys: true, searchIn, commandFor };
    const outcome = await recoverFolder(recovery, folder, options, { process, log, signal });
    const isBack = outcome.failure === undefined && isInPlace(outcome.report);
    return resultOfWrites(
      'folder',
      outcome,
      isBack ? await stepAfterRecovery(input, session.live, folder, outcome.report) : undefined,
    );
  });
}
