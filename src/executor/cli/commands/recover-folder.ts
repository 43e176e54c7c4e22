import process from 'node:process';
import type { RecoveredFolder } from '../../../api/recovered-folder.ts';
import { joinWords, type Words } from '../../../base/words.ts';
import { withLeader } from '../../../openbao/leader.ts';
import { login } from '../../../openbao/login.ts';
import { describeFolder } from '../../../recovery/describe-folder.ts';
import { namespaceIn } from '../../../recovery/kv-path.ts';
import { readPermissions } from '../../../recovery/live/permissions.ts';
import {
  recoverFolder,
  saveFolder,
  type FolderFlags,
  type FolderOutcome,
  type FolderRecovery,
} from '../../../recovery/recover-folder.ts';
import { loginCredentials } from '../../config/server-login.ts';
import { clusterAccess } from '../../config/server.ts';
import { stepAfterRecovery } from '../after-recovery.ts';
import type { CommandInput, CommandResult } from '../command.ts';

/** Whoever has the seal can read all of a backup. */
const EVERYTHING = { may: () => true, maySee: () => true };

/**
 * `recover --recursive`: writes a folder to `--file`, or else to the server that the settings name.
 * @param find rejects if no backup has the folder
 */
export async function runRecoverFolder(
  input: CommandInput,
  flags: FolderFlags,
  find: () => Promise<RecoveredFolder>,
  { searchIn, commandFor }: Pick<FolderRecovery, 'searchIn' | 'commandFor'>,
): Promise<CommandResult> {
  const { settings, env, log, signal } = input;
  if (flags.file !== undefined) {
    const folder = await find();
    log(`\n${describeFolder(folder, EVERYTHING.maySee)}`);
    return resultOf(saveFolder(folder, flags.file, { ...EVERYTHING, commandFor }, log));
  }
  // The namespace applies to the path, so it must not be reported as ignored.
  const serverEnv = { ...env, BAO_NAMESPACE: undefined, VAULT_NAMESPACE: undefined };
  const cluster = clusterAccess(settings, { env: serverEnv, log, needsAddress: true });
  // Fail early if credentials are missing.
  loginCredentials(settings, env);
  const folder = await find();
  return withLeader(cluster, { signal, mustBeOnly: true, orStandby: true }, async (node) => {
    const session = await login(node, loginCredentials(settings, env), signal);
    try {
      const live = { node, token: session.token, namespace: namespaceIn(env), signal };
      const permissions = await readPermissions(live);
      const outcome = await recoverFolder({ live, permissions, searchIn, commandFor }, folder, flags, {
        process,
        log,
        signal,
      });
      return resultOf(
        outcome,
        outcome.failure ? undefined : await stepAfterRecovery(input, folder, outcome.report),
      );
    } finally {
      await session.end();
    }
  });
}

function resultOf({ report, failure }: FolderOutcome, next?: Words): CommandResult {
  const done = `${report.path}: ${report.written} written, from ${report.backup}, made ${report.made}`;
  const notes = next === undefined ? [] : [next];
  return {
    data: { recovered: { key: report.backup }, folder: report, ...(next !== undefined && { notes }) },
    text: joinWords([done, ...notes], '\n'),
    ...(failure && { failure }),
  };
}
