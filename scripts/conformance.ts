/**
 * Checks every promise of docs/promises.yaml against its tests: `node scripts/conformance.ts`. It runs all tests, and fails if one fails or
 * a promise is not kept. With `--results FILE` it reads the results of scripts/run-tests.ts instead, and fails only on broken promises. It
 * prints a table, and writes promises.json and promises.xml (JUnit) into `--output`. `--chart` and `--version` run the cluster tests
 * against a release instead of this checkout. For a candidate of `make release`, the JSON is also written next to the chart, as the verdict
 * that publishing requires.
 */
import { mkdir, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { IMAGES } from '../emulators/images.ts';
import { CURRENT_OPENBAO } from '../emulators/openbao.ts';
import packageJson from '../package.json' with { type: 'json' };
import { gapsIn, judge } from './conformance/judge.ts';
import { readPromises, testFiles } from './conformance/promises.ts';
import { failuresIn, isGreen, parseResults, type TestResult } from './conformance/results.ts';
import { asJson, asJunit, asTable } from './conformance/show.ts';
import { CandidateRun } from './release/candidate-run.ts';
import { readCheckout } from './release/checkout.ts';
import { watchTree } from './release/watch-tree.ts';
import { run } from './run.ts';
import { script } from './script.ts';

/** The tiers of jest.config.js. Those that disturb all others come last. */
const TIERS = ['unit', 'simulation', 'integration', 'e2e', 'disruption', 'nodes'];

/**
 * Runs all tests: one without a promise may show a fault too.
 * @throws if the run was interrupted
 */
async function runTests(env: Readonly<Record<string, string>>): Promise<TestResult[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'conformance-'));
  const file = join(folder.path, 'results');
  const args = [join(import.meta.dirname, 'run-tests.ts'), ...TIERS];
  const onLine = (line: string): boolean => process.stderr.write(`${line}\n`);
  const hasPassed = await run(process.execPath, args, { env: { ...env, TEST_RESULTS: file }, onLine }).then(
    () => true,
    () => false,
  );
  const results = parseResults(await readFile(file, 'utf8').catch(() => ''));
  if (hasPassed || !isGreen(results)) return results;
  throw new Error('The tests were interrupted, so there is no verdict.');
}

/** As {@link runTests}. A candidate is tested with the usual upgrade, and in a tree that stays as it is. */
async function runFor(
  candidate: CandidateRun | undefined,
  env: Readonly<Record<string, string>>,
): Promise<TestResult[]> {
  if (candidate === undefined) return runTests(env);
  if (IMAGES.nextOpenbao !== CURRENT_OPENBAO.nextOpenbao) {
    throw new Error(
      `A candidate is tested with upgrades to ${CURRENT_OPENBAO.nextOpenbao}. Unset OPENBAO_NEXT_IMAGE.`,
    );
  }
  const requireUnchanged = await watchTree();
  await candidate.discardVerdict();
  const results = await runTests(env);
  await requireUnchanged();
  return results;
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
  const { results: made, output, chart } = values;
  const candidate = made === undefined ? await CandidateRun.begin(chart, values.version) : undefined;
  // Without a version, the tests would build images over those of the candidate.
  const { version, tested } = candidate ?? {
    version: values.version,
    tested: { full: made === undefined, ...(await readCheckout()) },
  };
  const files = testFiles();
  const results =
    made === undefined
      ? await runFor(candidate, { RELEASE_CHART: chart, RELEASE_VERSION: version })
      : parseResults(await readFile(made, 'utf8'));
  const rows = judge(readPromises(), files, results);
  const gaps = gapsIn(rows, made !== undefined);
  await mkdir(output, { recursive: true });
  const failures = failuresIn(results);
  const subject = { version: version || packageJson.version, ...(chart !== '' && { chart }) };
  const about = { ...subject, ...tested, openbao: IMAGES.openbao, failures };
  await writeFile(join(output, 'promises.json'), asJson(rows, about));
  await writeFile(join(output, 'promises.xml'), asJunit(rows, gaps));
  process.stdout.write(`${asTable(rows)}\n`);
  await candidate?.end(asJson(rows, about));
  // With --results, the run that made them has reported its failures.
  const own = made === undefined ? failures : [];
  for (const failure of own) process.stdout.write(`failed: ${failure}\n`);
  if (gaps.length + own.length > 0) process.exitCode = 1;
});
