import process from 'node:process';
import type { RecoveredSecret } from '../../../api/recovered.ts';
import { writePrivateFile } from '../../../base/new-file.ts';
import { joinWords } from '../../../base/words.ts';
import { doubtAboutSecret } from '../../../recovery/common/doubts.ts';
import { namespaceIn, toFlag } from '../../../recovery/common/paths.ts';
import { isInPlace } from '../../../recovery/common/run.ts';
import { describeWriteBack } from '../../../recovery/kv/commands.ts';
import { writeVersion } from '../../../recovery/kv/recover-secret.ts';
import { chooseVersion, describeSecret, warningsAboutVersions } from '../../../recovery/kv/versions.ts';
import { stepAfterRecovery } from '../after-recovery.ts';
import type { CommandResult } from '../command.ts';
import type { RecoverRun } from './recover-run.ts';

/**
 * Shows the versions of a secret, and writes one to `--to` or `--file`. A doubt about the value is the failure of the
 * result.
 */
export async function runRecoverSecret(
  { input, withLive, commandFor }: RecoverRun,
  secret: RecoveredSecret,
): Promise<CommandResult> {
  const { options, env, log, signal } = input;
  const { file } = options;
  const version = chooseVersion(secret, options.secretVersion);
  const notes = warningsAboutVersions(secret);
  const data = { recovered: { key: secret.backup }, ...(notes.length > 0 && { notes }) };
  const shown = describeSecret(secret);
  const failure = doubtAboutSecret(secret, options, commandFor);
  if (failure !== undefined) return { data, text: shown, failure };
  if (withLive !== undefined) {
    log(`\n${shown}`);
    const given = { ...options, process, log, signal };
    const [outcome, next] = await withLive(async (session) => {
      const end = await writeVersion(session, secret, version, given);
      const isBack = end.written && isInPlace({ path: secret.path, ...end });
      return [end, isBack ? await stepAfterRecovery(input, session.live, secret, {}) : undefined] as const;
    });
    const done = `${outcome.to}: ${Number(outcome.written)} written, from ${secret.backup}, made ${secret.made}`;
    return {
      data: { ...data, secret: { path: secret.path, ...outcome } },
      text: joinWords([done, next ?? []].flat(), '\n'),
    };
  }
  if (typeof file !== 'string') {
    const next =
      `To write it to the server, add ${toFlag(namespaceIn(env), secret)}. ` +
      'To get the values, add --file=NEW-FILE.';
    return { data, text: `${shown}\n\n${next}` };
  }
  writePrivateFile(file, version.data);
  return { data, text: `${shown}\n\n${file}: written.\n${describeWriteBack(secret, file)}` };
}
