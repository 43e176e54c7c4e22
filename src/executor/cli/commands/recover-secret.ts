import type { RecoveredSecret } from '../../../api/recovered.ts';
import { writePrivateFile } from '../../../base/new-file.ts';
import { doubtAboutSecret } from '../../../recovery/doubts.ts';
import { describeWriteBack } from '../../../recovery/kv-commands.ts';
import { chooseVersion, describeSecret, warningsAbout } from '../../../recovery/versions.ts';
import type { CommandResult } from '../command.ts';
import type { RecoverRun } from './recover-run.ts';

/** Shows the versions of a secret, and writes one to `--file`. A doubt about the value is the failure of the result. */
export function runRecoverSecret(
  { input: { options }, commandFor }: RecoverRun,
  secret: RecoveredSecret,
): CommandResult {
  const { file } = options;
  const version = chooseVersion(secret, options.secretVersion);
  const notes = warningsAbout(secret);
  const data = { recovered: { key: secret.backup }, ...(notes.length > 0 && { notes }) };
  const shown = describeSecret(secret);
  const failure = doubtAboutSecret(secret, options, commandFor);
  if (failure !== undefined) return { data, text: shown, failure };
  if (typeof file !== 'string') return { data, text: `${shown}\n\nTo get the values, add --file=NEW-FILE.` };
  writePrivateFile(file, version.data);
  return { data, text: `${shown}\n\n${file}: written.\n${describeWriteBack(secret, file)}` };
}
