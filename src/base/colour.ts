import { styleText } from 'node:util';
import type { Reader } from './words.ts';

const COLOURS = { good: 'green', warning: 'yellow', bad: ['red', 'bold'], heading: 'bold' } as const;

/** The `style` of a reader of this stream: colours, if it is a terminal. Node obeys `NO_COLOR` and `TERM=dumb`. */
export function styleFor(stream: NodeJS.WriteStream): Reader['style'] {
  return stream.isTTY ? (tone, text) => styleText(COLOURS[tone] as never, text, { stream }) : undefined;
}
