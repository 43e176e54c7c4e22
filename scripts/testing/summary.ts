import { countOf, flakyFiles, nameOf, type TestResult } from '../conformance/results.ts';
import type { Coverage } from './results-folder.ts';
import type { TierRun } from './tier.ts';

const SLOWEST_FILES = 10;
/** How much of a failure is printed. The results have all of it. */
const MESSAGE_LINES = 12;

/** The lines that end a run, before its count: slowest files, failures, flaky files, coverage, and each tier. */
export function summarize(runs: readonly TierRun[], unitCoverage: Coverage | undefined): string[] {
  const results = runs.flatMap((run) => run.results);
  const failed = results.filter(({ status }) => status === 'failed');
  const sections = [
    slowestFiles(runs),
    failed.flatMap((test) => [`FAILED: ${test.file}`, ...describeFailure(test)]),
    flakyFiles(results).flatMap((file) => [
      `FLAKY: ${file} passed only at its second try. The first failure:`,
      ...results.filter((test) => test.file === file && test.status === 'retried').flatMap(describeFailure),
    ]),
    unitCoverage === undefined ? [] : [describeCoverage(unitCoverage)],
    runs.map(describeTier),
  ];
  return sections.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines]));
}

function slowestFiles(runs: readonly TierRun[]): string[] {
  const lines = runs
    .flatMap(({ files }) => Object.entries(files))
    .sort(([, one], [, other]) => other - one)
    .slice(0, SLOWEST_FILES)
    .map(([file, seconds]) => `${seconds.toFixed(1).padStart(8)} s  ${file}`);
  return lines.length === 0 ? [] : ['Slowest files:', ...lines];
}

function describeFailure(test: TestResult): string[] {
  // Frames of Jest and Node would crowd out the message.
  const lines = (test.message ?? '')
    .split('\n')
    .filter((line) => line.trim() !== '' && !/^\s+at .*(node_modules|node:|<anonymous>\)$)/.test(line));
  return [`  ✗ ${nameOf(test)}`, ...lines.slice(0, MESSAGE_LINES).map((line) => `      ${line}`)];
}

function describeCoverage({ covered, total, pct }: Coverage): string {
  return `Coverage of the unit tier: ${pct}% of lines (${covered} of ${total})`;
}

function describeTier({ tier, results, seconds, openbao }: TierRun): string {
  const flaky = flakyFiles(results).length;
  const whole = Math.round(seconds);
  const time = `${Math.floor(whole / 60)} min ${whole % 60} s`;
  const server = openbao === undefined ? '' : `, with ${openbao}`;
  return `${tier}: ${countOf(results)}${flaky === 0 ? '' : `, ${flaky} flaky file(s)`}${server} (${time})`;
}
