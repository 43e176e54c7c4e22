import { stripVTControlCharacters } from 'node:util';
import { joinWords, paragraph, toned, type Words } from './words.ts';

/** Columns that every terminal has. */
export const WIDTH = 80;

/** Wraps and indents a text to {@link WIDTH}, with `label` before the first line. Words are never cut. */
export function wrap(text: string, indent: number, label = ''): string {
  const lines = [''];
  for (const word of text.split(/\s+/)) {
    const line = lines.at(-1) ?? '';
    if (line !== '' && indent + line.length + 1 + word.length > WIDTH) lines.push(word);
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
  }
  return lines.map((line, index) => (index === 0 ? label : '').padEnd(indent) + line).join('\n');
}

/** The `fit` of a reader with a terminal. The label may have colours. */
export function fitParagraph(label: string, body: string): string {
  const [first = '', ...rest] = body.split('\n');
  const indent = stripVTControlCharacters(label).length;
  return [label + wrap(first, indent).slice(indent), ...rest].join('\n');
}

/** Wraps a shell command to {@link WIDTH} with line continuations. */
export function breakCommand(command: string, indent: string): string {
  const lines = [''];
  // Never break inside quotes.
  for (const word of command.match(/(?:'[^']*'|"[^"]*"|\S)+/g) ?? []) {
    const line = lines.at(-1) ?? '';
    if (line !== '' && indent.length + line.length + word.length + 5 > WIDTH) lines.push(`  ${word}`);
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
  }
  return lines.map((line) => indent + line).join(' \\\n');
}

type Rows = readonly (readonly string[])[];

/** Rows in columns of equal width. */
export function table(rows: Rows): string {
  return aligned(rows)
    .map((cells) => cells.join('  ').trimEnd())
    .join('\n');
}

/** A table whose first row is its heading. On a terminal its last column is wrapped, so that it fits {@link WIDTH}. */
export function listing(rows: Rows, isTerminal: boolean): Words {
  const [heading = '', ...lines] = aligned(rows).map((cells) => {
    if (!isTerminal) return cells.join('  ').trimEnd();
    const start = [...cells.slice(0, -1), ''].join('  ');
    return wrap(cells.at(-1)?.trim() ?? '', start.length, start).trimEnd();
  });
  return joinWords([toned('heading', heading), ...lines], '\n');
}

function aligned(rows: Rows): string[][] {
  const widths = (rows[0] ?? []).map((_head, column) =>
    rows.reduce((width, row) => Math.max(width, row[column]?.length ?? 0), 0),
  );
  return rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)));
}

/** Replaces control characters: messages quote servers, which must not control the terminal. */
export function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, ' ');
}

/** The lines of a heading with a list of items below it. */
export function itemList(heading: string, items: readonly string[], indent: number): string[] {
  return [wrap(heading, indent), ...items.map((item) => wrap(item, indent + 2, '-'.padStart(indent + 1)))];
}

/** Sentences of a plan under one label, which a terminal wraps. */
export function section(label: string, sentences: readonly Words[]): Words[] {
  return sentences.map((text, index) => paragraph((index === 0 ? label : '').padEnd(8), text));
}
