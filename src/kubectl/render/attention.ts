import { words, toned, paragraph, type Words } from '../../base/words.ts';
import { describeOffer, type WordedAdvice } from '../../advice/advice.ts';
import { breakCommand, printable, wrap } from '../../base/layout.ts';
import type { Unchecked } from '../diagnosis/overview.ts';

/** The section "What needs attention": numbered problems, each with commands to copy. Empty without any. */
export function describeAttention(attention: readonly WordedAdvice[], now: Date): Words[] {
  const items = attention.flatMap((advice, index) => [
    '',
    ...describeAdvice(advice, 3, `${index + 1}.`, now),
  ]);
  return items.length === 0 ? [] : ['', toned('bad', 'What needs attention'), ...items];
}

/** Hints as rows of the status, whose labels have this width. */
export function describeHints(hints: readonly WordedAdvice[], indent: number, now: Date): Words[] {
  return hints.flatMap((hint) => describeAdvice(hint, indent, 'Note', now));
}

function describeAdvice(
  { says, choice, commands }: WordedAdvice,
  indent: number,
  label: string,
  now: Date,
): Words[] {
  const others = commands.filter((command) => !choice?.candidates.some((each) => each.command === command));
  return [
    wrap(printable(says), indent, label),
    ...(choice ? ['', describeOffer(choice, now)] : []),
    ...others.map((command) => breakCommand(command, ' '.repeat(indent + 2))),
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
      'whether the operator runs, and so whether the status is current: you may not list its Deployment, or it is not in --operator-namespace',
    sealKey: 'the seal key: you may not read its Secret',
  }[what];
}
