import { styleText } from 'node:util';
import { fitParagraph } from './layout.ts';
import { KUBERNETES, render, type Tone, type Words } from './words.ts';

const COLOURS = { good: 'green', warning: 'yellow', bad: ['red', 'bold'], heading: 'bold' } as const;

/** Words a text for a stream. A terminal gets colours and wrapped paragraphs; Node obeys `NO_COLOR` and `TERM=dumb`. */
export function renderFor(stream: NodeJS.WriteStream, text: Words, reader = KUBERNETES): string {
  if (!stream.isTTY) return render(text, reader);
  const style = (tone: Tone, part: string): string => styleText(COLOURS[tone], part, { stream });
  return render(text, { ...reader, style, fit: fitParagraph });
}
