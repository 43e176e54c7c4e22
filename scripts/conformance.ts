/**
 * Checks every promise of docs/promises.yaml against its tests: `node scripts/conformance.ts`. It runs all tests, and
 * fails if one fails or a promise is not kept. With `--results FILE` it reads the results of scripts/run-tests.ts
 * instead, and fails only on broken promises. It prints a table, and writes promises.json and promises.xml (JUnit) into
 * `--output`. `--chart` and `--version` run the cluster tests against a release instead of this checkout. For a
 * candidate of `make release`, the JSON is also written next to the chart, as the verdict that publishing requires, and
 * a later run resumes this one.
 */
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { IMAGES } from '../emulators/images.ts';
import packageJson from '../package.json' with { type: 'json' };
import { gapsIn, judge } from './conformance/judge.ts';
import { readPromises, testFiles } from './conformance/promises.ts';
import { failuresIn, parseResults, type TestResult } from './conformance/results.ts';
import { runAllTests } from './conformance/run.ts';
import { asJson, asJunit, asTable, describeSecondTry } from './conformance/show.ts';
import { CandidateRun } from './release/candidate-run.ts';
import { readCheckout } from './release/checkout.ts';
import { describeStandIns } from './release/stand-ins.ts';
import { watchTree } from './release/watch-tree.ts';
import { script } from './script.ts';
import { keptTries, readTries, secondTriesIn, type SecondTry } from './testing/journal.ts';

interface Outcome {
  readonly results: readonly TestResult[];
  /** The files that have passed, but not at once, over all runs on a candidate. */
  readonly secondTries?: readonly SecondTry[];
}

/** The variables by which tests find a release. They run Helm in folders of their own. */
function releaseVariables(chart: string, version: string): Record<string, string> {
  return { RELEASE_CHART: existsSync(chart) ? resolve(chart) : chart, RELEASE_VERSION: version };
}

function standInLines(candidate: CandidateRun | undefined): string[] {
  const { standIns = [] } = candidate?.tested ?? {};
  return standIns.length === 0 ? [] : [`Good for a local registry only: the tests run ${describeStandIns(standIns)}.`];
}

const print = (lines: readonly string[]): void => void process.stdout.write(lines.map((line) => `${line}\n`).join(''));

/** Runs the files that have not passed on a candidate yet, in a tree that stays as it is. */
async function testCandidate(candidate: CandidateRun, chart: string): Promise<Outcome> {
  const tree = await watchTree();
  const { journal, changed } = await candidate.start(tree.stamp);
  const kept = keptTries(await readTries(journal)).length;
  print([
    ...standInLines(candidate),
    ...(changed.length > 0 ? [`All tests start again. Changed since their last run: ${changed.join(', ')}.`] : []),
    ...(kept > 0 ? [`Resuming: ${kept} files have passed on this candidate.`] : []),
  ]);
  // Without a version, the tests would build images over those of the candidate.
  const results = await runAllTests(releaseVariables(chart, candidate.version), journal);
  await tree.requireUnchanged();
  return { results, secondTries: secondTriesIn(await readTries(journal), results) };
}

async function outcomeOf(
  candidate: CandidateRun | undefined,
  values: { readonly results?: string; readonly chart: string; readonly version: string },
): Promise<Outcome> {
  if (values.results !== undefined) return { results: parseResults(await readFile(values.results, 'utf8')) };
  if (candidate !== undefined) return testCandidate(candidate, values.chart);
  return { results: await runAllTests(releaseVariables(values.chart, values.version)) };
}

await script(async () => {
  const { values } = parseArgs({
    options: {
      results: { type: 'string' },
      output: { type: 'string', default: 'dist/conformance' },
      chart: { type: 'string', default: '' },
      version: { type: 'string', default: '' },
    },
  });
  const { output, chart } = values;
  const full = values.results === undefined;
  const candidate = full ? await CandidateRun.begin(chart, values.version) : undefined;
  const { version, tested } = candidate ?? {
    version: values.version,
    tested: { full, ...(await readCheckout()) },
  };
  const files = testFiles();
  const { results, secondTries = [] } = await outcomeOf(candidate, values);
  const rows = judge(readPromises(), files, results);
  const gaps = gapsIn(rows, !full);
  const failures = failuresIn(results);
  const subject = { version: version || packageJson.version, ...(chart !== '' && { chart }) };
  const json = asJson(rows, { ...subject, ...tested, openbao: IMAGES.openbao, failures, secondTries });
  await mkdir(output, { recursive: true });
  await writeFile(join(output, 'promises.json'), json);
  await writeFile(join(output, 'promises.xml'), asJunit(rows, gaps));
  // With --results, the run that made them has reported its failures.
  const own = full ? failures : [];
  print([
    asTable(rows),
    ...own.map((failure) => `failed: ${failure}`),
    ...secondTries.map(describeSecondTry),
    ...standInLines(candidate),
  ]);
  await candidate?.end(json);
  if (gaps.length + own.length > 0) process.exitCode = 1;
});
