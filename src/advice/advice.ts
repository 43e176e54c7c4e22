import { type Candidate, describeChoice } from '../api/candidates.ts';
import { describeLostData, type LossList } from '../api/losses.ts';
import { withoutStop } from '../base/failure.ts';
import type { Words } from '../base/words.ts';
import { type Disk } from '../model/disks.ts';
import { type Action, commandOf } from './actions.ts';

/** Backups of which a person chooses one. */
export interface Offer {
  /** Each with the action that chooses it, if there is one. */
  readonly candidates: readonly (Candidate & { readonly action?: Action })[];
  readonly moreCandidates?: number | undefined;
  /** Shows all candidates. */
  readonly list?: Action | undefined;
}

/** A problem, and what a person can do about it. */
export interface Advice {
  /** Description of the problem. */
  readonly says: string;
  /** A list below the description. */
  readonly items?: readonly string[];
  /** Backups to choose from, which are shown before the actions. */
  readonly offer?: Offer;
  /** Disks of the cluster that no member runs on. */
  readonly unusedDisks?: readonly Disk[];
  /** All that the last action gives up, which accepts a backup. */
  readonly givenUp?: LossList | undefined;
  /** The fix, or a way to see more. */
  readonly actions: readonly Action[];
  /** Set if the last action is an alternative to those before it: the line that sets it apart. */
  readonly alternative?: string | undefined;
  /** Opens the shell of an administrator of OpenBao, if the actions need one. */
  readonly login?: Action;
  /** For a hint that must not be taken for the answer to what needs attention: it is shown after that. */
  readonly comesLast?: true;
  /** Set if it comes from a status that the operator no longer updates. */
  readonly isStale?: true;
}

/** Whether advice has nothing to add to the result of `doctor`. */
export function onlySuggestsDoctor({ actions }: Advice): boolean {
  return actions.length > 0 && actions.every(({ action }) => action === 'doctor');
}

/** An {@link Offer} with commands. */
export interface WordedOffer {
  readonly candidates: (Candidate & { readonly command?: string | undefined })[];
  readonly moreCandidates?: number | undefined;
  readonly listCommand?: string | undefined;
}

/** {@link Advice} as the plugin prints it. The fields are in its JSON output. */
export interface WordedAdvice extends Pick<
  Advice,
  'says' | 'items' | 'alternative' | 'givenUp' | 'unusedDisks' | 'comesLast' | 'isStale'
> {
  /** The commands to run. Those of `choice` come first, and only one of them is to be run. */
  readonly commands: readonly string[];
  readonly choice?: WordedOffer;
}

/**
 * Words an offer.
 * @param flags of kubectl that lead to the cluster, already quoted
 */
export function wordOffer({ candidates, moreCandidates, list }: Offer, flags: readonly string[]): WordedOffer {
  return {
    candidates: candidates.map(({ action, ...rest }) => ({
      ...rest,
      command: action && commandOf(action, flags),
    })),
    moreCandidates,
    listCommand: list && commandOf(list, flags),
  };
}

/**
 * A block of lines for each candidate of an offer.
 * @param now absent for a text that is stored
 */
export function describeOffer(offer: WordedOffer, now?: Date): Words {
  const { candidates, listCommand } = offer;
  const commandFor = (candidate: Candidate) => candidates.find((each) => each === candidate)?.command;
  return describeChoice(offer, { now, listCommand, commandFor });
}

/**
 * Words advice for a user of the plugin.
 * @param flags of kubectl that lead to the cluster, already quoted
 */
export function wordAdvice({ offer, actions, login, ...rest }: Advice, flags: readonly string[]): WordedAdvice {
  const choice = offer && wordOffer(offer, flags);
  const commands = [
    ...(choice?.candidates.flatMap(({ command }) => command ?? []) ?? []),
    ...commandsInTurn(actions, flags),
  ];
  const worded = { ...rest, commands, ...(choice && { choice }) };
  if (login === undefined) return worded;
  const where =
    `Run these commands in the shell of \`${commandOf(login, flags)}\`; if no administrator can log in, ` +
    'add --emergency';
  return { ...worded, says: `${withoutStop(rest.says)}. ${where}` };
}

/** The commands of actions. A restore that another command follows waits, so that the other cannot overtake it. */
function commandsInTurn(actions: readonly Action[], flags: readonly string[]): string[] {
  return actions.map((each, index) => {
    const mustWait = each.action === 'restore' && index < actions.length - 1;
    return commandOf(mustWait ? { ...each, arguments: { ...each.arguments, wait: true } } : each, flags);
  });
}

/** The lines of some commands, with the line that sets an alternative apart before the last. */
export function withAlternative(commands: readonly string[], heading: string | undefined): string[] {
  return heading === undefined || commands.length < 2 ? [...commands] : commands.toSpliced(-1, 0, heading);
}

/** The heading of {@link lossItems} in an offer to accept. */
export const GIVES_UP = 'The acceptance gives up:';

/** One item for each loss, and one for those that did not fit. */
export function lossItems({ losses = [], moreLosses = 0 }: LossList): string[] {
  const more = `${moreLosses}${losses.length > 0 ? ' more' : ' losses'}, which the command list shows`;
  return [...losses.map(describeLostData), ...(moreLosses > 0 ? [more] : [])];
}

/** Words advice as the message of a condition, which ends with each command on a line of its own. */
export function conditionMessage(advice: Advice, namespace: string): string {
  const { says, items = [], offer, givenUp, actions, alternative } = advice;
  const flags = [`--namespace=${namespace}`];
  const lines = [
    ...items.map((item) => `- ${oneLine(item)}`),
    ...(offer ? [String(describeOffer(wordOffer(offer, flags)))] : []),
    ...(givenUp ? [GIVES_UP, ...lossItems(givenUp).map((item) => `- ${item}`)] : []),
    ...withAlternative(commandsInTurn(actions, flags), alternative),
  ];
  return lines.length === 0 ? says : [`${oneLine(says)}${givenUp ? '.' : ':'}`, ...lines].join('\n');
}

/** Joins a text into one line, since a description may quote a server, whose lines must not look like commands. */
export function oneLine(text: string): string {
  return text.replace(/\s*\p{Cc}+\s*/gu, ' ');
}
