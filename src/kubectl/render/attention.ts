import type { Unchecked } from '../diagnosis/overview.ts';
import type { Advice } from '../diagnosis/subject.ts';
import { breakCommand, printable, wrap } from './text.ts';

/** The section "What needs attention": numbered problems, each with commands to copy. Empty without any. */
export function describeAttention(attention: readonly Advice[]): string[] {
  const items = attention.flatMap(({ says, commands }, index) => [
    '',
    wrap(printable(says), 3, `${index + 1}.`),
    ...commands.map((command) => breakCommand(command, '     ')),
  ]);
  return items.length === 0 ? [] : ['', 'What needs attention', ...items];
}

/** Hints as rows of the status, whose labels have this width. */
export function describeHints(hints: readonly Advice[], indent: number): string[] {
  return hints.flatMap(({ says, commands }) => [
    wrap(printable(says), indent, 'Note'),
    ...commands.map((command) => breakCommand(command, ' '.repeat(indent + 2))),
  ]);
}

/** Names a check that was skipped, and why. */
export function describeUnchecked(what: Unchecked): string {
  return {
    operator:
      'whether the operator runs, and so whether the status is current: you may not list its Deployment, or it is not in --operator-namespace',
    sealKey: 'the seal key: you may not read its Secret',
  }[what];
}
