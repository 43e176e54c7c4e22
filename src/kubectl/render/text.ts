/** Columns that every terminal has. */
export const WIDTH = 80;

const UNITS: readonly (readonly [name: string, milliseconds: number])[] = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
];

/** How long ago a time is, in one unit: `3 h`, `12 min`, `5 s`. */
export function ageOf(time: string, now: Date): string {
  const age = Math.max(0, now.getTime() - Date.parse(time));
  // Use a unit only from two on: `1 h` could mean almost two.
  const [name, length] = UNITS.find(([, unit]) => age >= 2 * unit) ?? ['s', 1_000];
  return `${Math.floor(age / length)} ${name}`;
}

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

/** Rows in columns of equal width. */
export function table(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_head, column) =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0)),
  );
  return rows
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

/** Replaces control characters: messages quote servers, which must not control the terminal. */
export function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, ' ');
}
