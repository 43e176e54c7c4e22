import type { Usage } from './measure.ts';

/** Headings of {@link usageCells}. */
export const USAGE_COLUMNS = ['s', 'CPU s', 'peak MiB'];

/** Prints a row of a Markdown table. */
export function printRow(...cells: readonly string[]): void {
  process.stdout.write(`| ${cells.join(' | ')} |\n`);
}

/** Starts a Markdown table. */
export function printHeader(...columns: readonly string[]): void {
  process.stdout.write('\n');
  printRow(...columns);
  printRow(...columns.map(() => '---'));
}

/** The median of each figure over several rounds. */
export function usageCells(rounds: readonly Usage[]): string[] {
  const median = (figure: keyof Usage): number =>
    rounds.map((usage) => usage[figure]).sort((a, b) => a - b)[Math.floor(rounds.length / 2)] ?? Number.NaN;
  return [
    median('seconds').toFixed(2),
    median('cpuSeconds').toFixed(2),
    (median('peakBytes') / 2 ** 20).toFixed(0),
  ];
}
