/**
 * Holds every promise of docs/promises.yaml to its tests: `node scripts/conformance.ts`.
 *
 * It runs the tests that show one and fails on every promise that is not kept. With `--results FILE` it judges what
 * scripts/run-tests.ts has left there, and fails only on promises that are broken. The table is printed, and written
 * for programs as promises.json and promises.xml (JUnit) into `--output`.
 *
 * `--chart` and `--version` test a release in place of this checkout, as far as tests in a cluster go. If the chart is that of a
 * candidate of `make release`, the JSON is also written beside it, as the verdict that publishing requires.
 */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { VERSIONS } from '../emulators/versions.ts';
import packageJson from '../package.json' with { type: 'json' };
import { gapsIn, judge } from './conformance/judge.ts';
import { readPromises, testFiles } from './conformance/promises.ts';
import { failuresIn, parseResults, type TestResult } from './conformance/results.ts';
import { asJson, asJunit, asTable } from './conformance/show.ts';
import { CandidateRun } from './release/candidate-run.ts';
import { readCheckout } from './release/checkout.ts';
import { run } from './run.ts';
import { script } from './script.ts';

/** The tiers of jest.config.js, the narrowest folder first. */
const TIERS = {
  disruption: 'integration/e2e/disruption/',
  e2e: 'integration/e2e/',
  integration: 'integration/',
};

/** Runs whole files: tests of one file may stand on each other. */
async function runTests(
  files: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<TestResult[]> {
  const tierOf = (file: string): string =>
    Object.entries(TIERS).find(([, folder]) => file.startsWith(folder))?.[0] ?? 'unit';
  const folder = await mkdtemp(join(tmpdir(), 'conformance-'));
  const results = join(folder, 'results');
  try {
    // Those that disturb all others come last.
    for (const tier of ['unit', 'integration', 'e2e', 'disruption']) {
      const own = files.filter((file) => tierOf(file) === tier);
      if (own.length === 0) continue;
      const args = [join(import.meta.dirname, 'run-tests.ts'), tier, ...own];
      const onLine = (line: string): boolean => process.stderr.write(`${line}\n`);
      // Failures are in the results.
      await run(process.execPath, args, { env: { ...env, TEST_RESULTS: results }, onLine }).catch(
        () => undefined,
      );
    }
    return parseResults(await readFile(results, 'utf8').catch(() => ''));
  } finally {
    await rm(folder, { recursive: true });
  }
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
      ? await runTests([...files.keys()], { RELEASE_CHART: chart, RELEASE_VERSION: version })
      : parseResults(await readFile(made, 'utf8'));
  const rows = judge(readPromises(), files, results);
  const gaps = gapsIn(rows, made !== undefined);
  await mkdir(output, { recursive: true });
  const failures = failuresIn(results);
  const subject = { version: version || packageJson.version, ...(chart !== '' && { chart }) };
  const about = { ...subject, ...tested, openbao: VERSIONS.openbao, failures };
  await writeFile(join(output, 'promises.json'), asJson(rows, about));
  await writeFile(join(output, 'promises.xml'), asJunit(rows, gaps));
  process.stdout.write(`${asTable(rows)}\n`);
  await candidate?.end(asJson(rows, about));
  // With --results, the run that made them has reported its failures.
  const own = made === undefined ? failures : [];
  for (const failure of own) process.stdout.write(`failed: ${failure}\n`);
  if (gaps.length + own.length > 0) process.exitCode = 1;
});
