import { styleText } from 'node:util';
import type { Reader } from './words.ts';

const COLOURS = { good: 'green', warning: 'yellow', bad: ['red', 'bold'], heading: 'bold' } as const;

/** The `style` of a reader of this stream: colours, if it is a terminal. Node obeys `NO_COLOR` and `TERM=dumb`. */
export function styleFor(stream: NodeJS.WriteStream): Reader['style'] {
  return stream.isTTY ? (tone, text) => styleText(COLOURS[tone] as never, text, { stream }) : undefined;
}

/** The beginnings of lines that stand out. */
const STYLES = [
  [/^(error\b[^:\n]*:|FAILED\b|What needs attention)/gm, ['red', 'bold']],
  [/^ *(warning:|warn {2}|note:|Retention is held:|Unchecked:)/gm, 'yellow'],
  [/^(ok {2}|Backed up and verified:|Verified:|Restored:?)/gm, 'green'],
  [/^(ID|NAME|NAMESPACE) {2}.*/gm, 'bold'],
] as const;

/** Colours the verdicts in a text, if the stream is a terminal. Node obeys `NO_COLOR` and `TERM=dumb`. */
export function highlight(text: string, stream: NodeJS.WriteStream): string {
  if (!stream.isTTY) return text;
  return STYLES.reduce(
    (styled, [start, style]) =>
      styled.replace(start, (found) => styleText(style as never, found, { stream })),
    text,
  );
}
