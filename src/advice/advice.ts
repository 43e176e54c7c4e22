import { withoutStop } from '../base/failure.ts';
import { commandOf, type Action } from './actions.ts';

/** A problem, and what a person can do about it. */
export interface Advice {
  /** Description of the problem. */
  readonly says: string;
  /** The fix, or a way to see more. */
  readonly actions: readonly Action[];
  /** Opens the shell of an administrator of OpenBao, if the actions need one. */
  readonly login?: Action;
}

/** Whether advice has nothing to add to the result of `doctor`. */
export function onlySuggestsDoctor({ actions }: Advice): boolean {
  return actions.length > 0 && actions.every(({ action }) => action === 'doctor');
}

/** {@link Advice} as the plugin prints it. The fields are in its JSON output. */
export interface WordedAdvice {
  readonly says: string;
  readonly commands: readonly string[];
}

/**
 * Words advice for a user of the plugin.
 * @param flags of kubectl that lead to the cluster, already quoted
 */
export function wordAdvice({ says, actions, login }: Advice, flags: readonly string[]): WordedAdvice {
  const commands = actions.map((each) => commandOf(each, flags));
  if (login === undefined) return { says, commands };
  const where = `Run these commands in the shell of \`${commandOf(login, flags)}\`; if no administrator can log in, add --emergency`;
  return { says: `${withoutStop(says)}. ${where}`, commands };
}

/** Words advice as the message of a condition, which ends with each command on a line of its own. */
export function conditionMessage({ says, actions }: Advice, namespace: string): string {
  const commands = actions.map((each) => commandOf(each, [`--namespace=${namespace}`]));
  return commands.length === 0 ? says : [`${oneLine(says)}:`, ...commands].join('\n');
}

/** A description may quote a server, whose lines must not look like commands. */
export function oneLine(text: string): string {
  return text.replace(/\s*\p{Cc}+\s*/gu, ' ');
}
