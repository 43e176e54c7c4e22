import type { HelpConfiguration } from 'commander';
import { styleText } from 'node:util';
import { breakCommand, WIDTH, wrap } from './layout.ts';

/** An example in `--help`. */
export interface Example {
  /** What it does, as a short sentence without a full stop. */
  readonly comment: string;
  /** The whole command on one line; the help wraps it. */
  readonly command: string;
}

/** What `--help` prints below the flags. */
export interface HelpText {
  /** Paragraphs, one on each line. */
  readonly details?: string | undefined;
  readonly examples?: readonly Example[] | undefined;
}

/** A longer flag gets a line of its own, which leaves room for the descriptions. */
const MAX_TERM = 24;

/** Commander's help within 80 columns. Commander itself removes the styles unless it writes to a terminal with colours. */
export const HELP_LAYOUT: HelpConfiguration = {
  helpWidth: WIDTH,
  styleTitle: bold,
  formatItem: (term, longest, description) => {
    const indent = Math.min(longest, MAX_TERM) + 4;
    if (term.length <= MAX_TERM) return wrap(description, indent, `  ${term}`).trimEnd();
    return `  ${term}\n${wrap(description, indent)}`.trimEnd();
  },
};

function bold(text: string): string {
  return styleText('bold', text, { validateStream: false });
}

/** Details and examples for `addHelpText`. They are formatted only when help is shown. */
export function helpText({ details, examples = [] }: HelpText): () => string {
  return () => {
    const paragraphs = details?.split(/\n+/).map((paragraph) => wrap(paragraph, 0)) ?? [];
    const shown = examples.map(
      ({ comment, command }) => `${wrap(comment, 4, '  #')}\n${breakCommand(command, '  ')}`,
    );
    const parts = [
      ...paragraphs,
      ...(shown.length === 0 ? [] : [`${bold('Examples:')}\n${shown.join('\n\n')}`]),
    ];
    return parts.map((part) => `\n${part}`).join('\n');
  };
}
