import { type Readable, Transform } from 'node:stream';

/** Gets a line that begins like a JSON object, and returns whether it was meant for it. */
export type TakeLine = (line: string) => boolean;

/**
 * A stream of text without the lines that `take` accepts. Any other text passes at once, since a prompt does not end
 * its line.
 */
export function withoutTakenLines(stream: Readable, take: TakeLine): Readable {
  let unfinished = '';
  const filter = new Transform({
    decodeStrings: false,
    transform: (chunk: string, _encoding, done) => {
      const lines = (unfinished + chunk).split(/(?<=\n)/);
      unfinished = /^\{[^\n]*$/.test(lines.at(-1) ?? '') ? (lines.pop() ?? '') : '';
      done(null, lines.filter((line) => !(line.startsWith('{') && take(line))).join(''));
    },
    flush: (done) => done(null, unfinished),
  });
  return stream.setEncoding('utf8').pipe(filter);
}
