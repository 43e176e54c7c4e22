import {
  type Advice,
  describeOffer,
  GIVES_UP,
  lossItems,
  withAlternative,
  wordAdvice,
  type WordedAdvice,
} from '../../advice/advice.ts';
import { breakCommand, itemList, printable, wrap } from '../../base/layout.ts';
import { joinWords, paragraph, toned, type Words, words } from '../../base/words.ts';
import { describeUnusedDisks } from '../../model/disks.ts';
import type { Access } from '../connection/access.ts';
import type { Unchecked } from '../diagnosis/overview.ts';

/** The section "What needs attention": numbered problems, each with commands to copy. Empty without any. */
export function describeAttention(attention: readonly WordedAdvice[], now: Date): Words[] {
  const current = attention.filter(({ isStale }) => !isStale);
  const stale = attention.filter(({ isStale }) => isStale);
  const section = (heading: Words, all: readonly WordedAdvice[], first: number): Words[] => {
    const items = all.flatMap((advice, index) => ['', ...describeAdvice(advice, 3, `${first + index}.`, now)]);
    return items.length === 0 ? [] : ['', heading, ...items];
  };
  return [
    ...section(toned('bad', 'What needs attention'), current, 1),
    ...section(
      toned('warning', 'Last reported by the operator, and perhaps no longer true'),
      stale,
      current.length + 1,
    ),
  ];
}

/** {@link describeAttention} for the log of a command that has done its work. */
export function logAttention(
  advice: readonly Advice[],
  { typed }: Pick<Access, 'typed'>,
  log: (line: Words) => void,
): void {
  const worded = advice.map((each) => wordAdvice(each, typed));
  if (worded.length > 0) log(joinWords(describeAttention(worded, new Date()), '\n'));
}

/** Hints as rows of the status, whose labels have this width. */
export function describeHints(hints: readonly WordedAdvice[], indent: number, now: Date): Words[] {
  return hints.flatMap((hint) => describeAdvice(hint, indent, 'Note', now));
}

function describeAdvice(
  { says, items = [], choice, givenUp, unusedDisks, commands, alternative }: WordedAdvice,
  indent: number,
  label: string,
  now: Date,
): Words[] {
  const others = commands.filter((command) => !choice?.candidates.some((each) => each.command === command));
  return [
    wrap(printable(says), indent, label),
    ...items.map((item) => wrap(printable(item), indent + 2, `${' '.repeat(indent)}-`)),
    ...(choice ? ['', describeOffer(choice, now)] : []),
    ...(givenUp ? itemList(GIVES_UP, lossItems(givenUp), indent) : []),
    ...describeUnusedDisks(unusedDisks ?? [], indent, now),
    ...withAlternative(
      others.map((command) => breakCommand(command, ' '.repeat(indent + 2))),
      alternative && `\n${wrap(alternative, indent)}`,
    ),
  ];
}

/** A note on a skipped check, below a table or the findings of `doctor`. */
export function noteUnchecked(what: Unchecked): Words {
  return paragraph(words`${toned('warning', 'Unchecked:')} `, describeUnchecked(what));
}

/** Names a check that was skipped, and why. */
export function describeUnchecked(what: Unchecked): string {
  return {
    operator:
      'whether the operator runs, and so whether the status is current: you may not list its Deployment, ' +
      'or it is not in --operator-namespace',
    sealKey: 'the seal key: you may not read its Secret',
  }[what];
}
