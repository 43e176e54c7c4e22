import { NOTIFY_VARIABLES, type NotifyingCommand } from '../../../api/notify.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { byPlace, joinWords, words } from '../../../base/words.ts';
import { type CheckFinding, findingOf, runCheck } from '../../operations/check/finding.ts';
import { type NotifiedRun, testFailure } from './message.ts';
import { deliver, urlFailure, urlsOf } from './notify.ts';

const COMMANDS = Object.keys(NOTIFY_VARIABLES) as NotifyingCommand[];
const TEST = { side: 'notification', check: 'test', optional: false } as const;

/**
 * The findings of `check` about the URLs of all commands.
 * @param sendsTest whether each URL for failures gets a made-up one
 */
export async function checkUrls(
  { settings, env }: Pick<NotifiedRun, 'settings' | 'env'>,
  sendsTest: boolean,
): Promise<CheckFinding[]> {
  const findings = COMMANDS.flatMap((command) =>
    (['success', 'failure'] as const).flatMap((status) => {
      const { failure, isDoubt = false } = urlFailure(command, status, env) ?? {};
      return findingOf({ side: 'notification', check: 'url', optional: isDoubt }, failure);
    }),
  );
  if (!sendsTest) return findings;
  const tested = COMMANDS.filter((command) => urlsOf(command, env).failure !== '');
  if (tested.length === 0) {
    const hint = joinWords([
      'Set ',
      words`${byPlace({ kubernetes: 'failureUrl in spec.backup.notifySecretRef', machine: 'BACKUP_FAILURE_URL' })}.`,
    ]);
    findings.push(...findingOf(TEST, new Failure('config', 'no URL for failures is set', { hint })));
  }
  for (const command of tested) {
    const variable = NOTIFY_VARIABLES[command].failure;
    const test = async (): Promise<string> => {
      await deliver(command, testFailure(command, settings), env).catch((error: unknown) => {
        const { words: cause, hintWords: hint } = asFailure(error);
        throw new Failure('config', words`${variable} did not take it: ${cause}`, { hint });
      });
      return `${variable} has taken a test failure: see that it has reached a person`;
    };
    findings.push(await runCheck(TEST, test));
  }
  return findings;
}
