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

/** The median of one figure over several rounds. */
export function median(rounds: readonly Usage[], figure: keyof Usage): number {
  return rounds.map((usage) => usage[figure]).sort((a, b) => a - b)[Math.floor(rounds.length / 2)] ?? Number.NaN;
}

/** The median of each figure. */
export function usageCells(rounds: readonly Usage[]): string[] {
  return [
    median(rounds, 'seconds').toFixed(2),
    median(rounds, 'cpuSeconds').toFixed(2),
    (median(rounds, 'peakBytes') / 2 ** 20).toFixed(0),
  ];
}
