/** Runs scripts/run-tests.ts, and with it a real Jest, on a small project in a temporary folder. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { XMLParser } from 'fast-xml-parser';
import { gapsIn, judge } from '../conformance/judge.ts';
import { parseResults } from '../conformance/results.ts';
import { asJson, asJunit, asTable, describeSecondTry } from '../conformance/show.ts';
import { readTries, secondTriesIn } from './journal.ts';
import { longFiles } from './selection.ts';
import { requireShard } from './tier.ts';

// Not written out before a colon: that would be read as a promise of this project.
const ID = 'X-1';
const PASSING = `test('passes', () => {});`;
const FIRST_TIME = `const fs = require('node:fs');
const isFirst = !fs.existsSync(__filename + '.tried');
fs.writeFileSync(__filename + '.tried', '');`;
const FLAKY = `${FIRST_TIME}
test('${ID}: a backup is restored', () => { if (isFirst) throw new Error('timeout <\\0>'); });
${PASSING}`;

const { default: realConfig } = (await import(join(import.meta.dirname, '../../jest.config.js'))) as {
  default: object;
};

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'run-tests-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const read = (path: string): string => readFileSync(join(folder, path), 'utf8');

/** Writes a project in which each folder is a tier. */
function writeProject(files: Readonly<Record<string, string>>, settings: object = {}, overall: object = {}): void {
  const projects = [...new Set(Object.keys(files).map(dirname))].map((tier) => ({
    displayName: tier,
    roots: [`<rootDir>/${tier}`],
    ...settings,
  }));
  const config = {
    ...realConfig,
    projects,
    maxWorkers: 1,
    cacheDirectory: join(folder, 'cache'),
    ...overall,
  };
  for (const [path, text] of Object.entries({ ...files, 'jest.config.json': JSON.stringify(config) })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

function runTests(...args: readonly string[]): {
  status: number | null;
  stdout: string;
  count: string | undefined;
} {
  const { status, stdout } = spawnSync(process.execPath, [join(import.meta.dirname, '../run-tests.ts'), ...args], {
    cwd: folder,
    encoding: 'utf8',
    env: { ...process.env, TEST_RESULTS: join(folder, 'shared.jsonl') },
  });
  return { status, stdout, count: stdout.trimEnd().split('\n').at(-1) };
}

test('a flaky file passes CI with its first failure on record, and blocks a release', () => {
  writeProject({ 'integration/flaky.test.js': FLAKY });
  const { stdout, ...end } = runTests('integration');
  expect(end).toEqual({ status: 0, count: '2 passed, 0 failed' });
  expect(stdout).toMatch(/FLAKY: integration\/flaky.test.js .*\n.*a backup is restored\n.*Error: timeout/);
  expect(stdout).toMatch(/Slowest files:\n +\d+\.\d s {2}integration\/flaky.test.js/);
  expect(stdout).toMatch(/^integration: .* with \S+:\S+ \(/m);
  expect(read('test-results/summary.txt')).toBe(stdout);
  expect(read('test-results/integration/results.jsonl')).toBe(read('shared.jsonl'));
  const junit = read('test-results/integration/junit.xml');
  expect(junit).not.toContain('\0');
  expect(new XMLParser().parse(junit)).toHaveProperty(
    'testsuites.testsuite.testcase.0.flakyFailure',
    expect.stringContaining('Error: timeout <'),
  );

  const files = new Map([['integration/flaky.test.js', [ID]]]);
  const rows = judge({ [ID]: 'Backups can be restored.' }, files, parseResults(read('shared.jsonl')));
  expect(gapsIn(rows, true)).toEqual([]);
  expect(gapsIn(rows, false)).toEqual(rows);
  expect(asTable(rows)).toMatch(/^~ flaky .*\n.*\n.*failed at the first try.*\n\n1 promises: 0 kept, 1 flaky/);
  expect(JSON.parse(asJson(rows, {}))).toMatchObject({
    promises: [{ verdict: 'flaky', firstFailures: [{ message: expect.stringContaining('timeout') }] }],
  });
  expect(asJunit(rows, gapsIn(rows, true))).toContain('<skipped message="flaky; ');
  expect(asJunit(rows, gapsIn(rows, false))).toContain('<failure message="flaky; ');

  // As at the end of .ci/run, where a tier has not even started.
  expect(runTests('--summary', 'integration')).toMatchObject({ status: 0, stdout });
  expect(runTests('--summary', 'integration', 'e2e')).toMatchObject({
    status: 1,
    count: '2 passed, 1 failed',
  });
});

test('a killed run is resumed: files that passed keep their results, and the others run', async () => {
  const counted = `require('node:fs').appendFileSync('started', require('node:path').basename(__filename)[0]);`;
  // Jest starts with the largest file.
  const padded = (size: number, text: string): string => `${counted}\n${text}\n//`.padEnd(size * 1_000, '.');
  writeProject(
    {
      'unit/a.test.js': padded(1, PASSING),
      'disruption/b.test.js': padded(3, PASSING),
      'disruption/c.test.js': padded(2, FLAKY),
      'disruption/d.test.js': padded(
        1,
        `${FIRST_TIME} test('kills', () => { if (isFirst) process.kill(process.pid, 'SIGKILL'); });`,
      ),
    },
    {},
    { workerIdleMemoryLimit: undefined },
  );
  const journal = join(folder, 'journal');
  const resume = () => {
    rmSync(join(folder, 'shared.jsonl'), { force: true });
    writeFileSync(join(folder, 'started'), '');
    return {
      ...runTests('unit', 'disruption', `--journal=${journal}`),
      started: read('started').split('').sort().join(''),
    };
  };
  writeFileSync(journal, '');
  expect(resume()).toMatchObject({ status: 1, started: 'abcd' });
  appendFileSync(journal, '\n{"file":"disruption/d.test.js","resu');
  expect(resume()).toMatchObject({ status: 0, started: 'cd', count: '5 passed, 0 failed' });
  expect(resume()).toMatchObject({ status: 0, started: '', count: '5 passed, 0 failed' });
  expect(secondTriesIn(await readTries(journal), parseResults(read('shared.jsonl'))).map(describeSecondTry)).toEqual([
    `passed only at a second try: disruption/c.test.js (failed once, first in: ${ID}: a backup is restored)`,
    'passed only at a second try: jest.config.js (failed once, first in: the disruption tier)',
  ]);
});

test('a file that is flaky, skips a test or fails after its tests runs again when the run is resumed', () => {
  writeProject({
    'e2e/flaky.test.js': FLAKY,
    'e2e/skips.test.js': `${PASSING} test.skip('skipped', () => {});`,
    'e2e/after.test.js': `${PASSING} afterAll(() => { throw new Error('no'); });`,
  });
  writeFileSync(join(folder, 'journal'), '');
  expect(runTests('e2e', '--journal=journal').stdout).toContain('FLAKY: e2e/flaky.test.js');
  const { stdout } = runTests('e2e', '--journal=journal');
  expect(stdout).not.toContain('FLAKY');
  expect(stdout.match(/^FAILED: .*/gm)?.sort()).toEqual(['FAILED: e2e/after.test.js', 'FAILED: e2e/skips.test.js']);
  expect(read('journal').match(/^{"file":"e2e\/flaky/gm)).toHaveLength(3);
});

test('a file that crashes its worker once is flaky, and fails the unit tier', () => {
  const crash = `${FIRST_TIME}
test('crashes', () => { if (isFirst) process.exit(1); });`;
  writeProject({ 'unit/crash.test.js': crash, 'integration/crash.test.js': crash });
  expect(runTests('integration').stdout).toMatch(/FLAKY: integration\/crash.test.js [^]*worker crashed/);
  expect(runTests('unit')).toMatchObject({
    status: 1,
    stdout: expect.stringContaining('unit/crash.test.js'),
  });
});

test('a worker that Jest restarts for its memory, when it has begun the next file, has not crashed', () => {
  // As on a busy machine: Jest reads the worker's size only when that worker is in the next file.
  const busy = `module.exports = class {
    onTestStart() { setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1500)); }
  };`;
  const waiting = `test('waits', () => new Promise((resolve) => setTimeout(resolve, 2500)));`;
  writeProject(
    { 'unit/a.test.js': waiting, 'unit/b.test.js': waiting, 'unit/busy.js': busy },
    {},
    { workerIdleMemoryLimit: '1MB', reporters: ['<rootDir>/unit/busy.js'] },
  );
  expect(runTests('unit')).toMatchObject({ status: 0, count: '2 passed, 0 failed' });
});

test('the coverage of the unit tier counts source files that no test loads', () => {
  const source = 'exports.one = 1;\n';
  const files = {
    'src/a.test.js': `require('./loaded.ts'); ${PASSING}`,
    'src/loaded.ts': source,
    'src/unloaded.ts': source,
  };
  writeProject(files, { displayName: 'unit' });
  expect(runTests('unit').stdout).toContain('Coverage of the unit tier: 50% of lines (1 of 2)');
  expect(read('test-results/unit/coverage/coverage.txt')).toContain('unloaded.ts');
});

test('a failed global set-up counts as a failure, also for whoever counts later', () => {
  const files = {
    'e2e/a.test.js': PASSING,
    'e2e/setup.js': `module.exports = () => { throw new Error('no'); };`,
  };
  writeProject(files, { globalSetup: '<rootDir>/e2e/setup.js' });
  expect(runTests('e2e')).toMatchObject({ status: 1, count: '0 passed, 1 failed' });
  expect(runTests()).toMatchObject({ status: 1, count: '0 passed, 1 failed' });
});

test('a crash at the second try leaves the first failure standing', () => {
  writeProject({
    'e2e/a.test.js': `${FIRST_TIME}
      test('fails', () => { if (isFirst) throw new Error('first'); process.kill(process.pid, 'SIGKILL'); });`,
  });
  const { stdout, ...end } = runTests('e2e');
  expect(end).toEqual({ status: 1, count: '0 passed, 2 failed' });
  expect(stdout).toMatch(/Error: first[^]*Jest exited with SIGKILL/);
});

test('shards together run each file once, and one may have no file of a tier', () => {
  const files = ['disruption/a.test.js', 'e2e/b.test.js', 'e2e/c.test.js'];
  writeProject(Object.fromEntries(files.map((file) => [file, PASSING])));
  const runs = ['1/2', '2/2'].map((shard) => runTests('e2e', 'disruption', '--shard', shard));
  expect(runs.map(({ status }) => status)).toEqual([0, 0]);
  expect(runs[1]?.stdout).toContain('disruption: no file in shard 2/2');
  expect(
    parseResults(read('shared.jsonl'))
      .map(({ file }) => file)
      .sort(),
  ).toEqual(files);
});

test('a promise with a test in a long file is kept only when that file runs', () => {
  const long = longFiles(1).find((file) => file.startsWith('integration/')) ?? '';
  const paths = [join(dirname(long), 'short.test.js'), long];
  writeProject(Object.fromEntries(paths.map((path) => [path, `test('${ID}: holds', () => {});`])), {
    displayName: 'integration',
  });
  const verdictWith = (...flags: readonly string[]) => {
    expect(runTests('integration', ...flags).status).toBe(0);
    const results = parseResults(read('test-results/integration/results.jsonl'));
    return judge({ [ID]: 'It holds.' }, new Map(paths.map((path) => [path, [ID]])), results)[0]?.verdict;
  };
  expect(verdictWith('--long=2')).toBe('not run');
  expect(verdictWith('--long=1')).toBe('kept');
  // As the release gate calls it.
  expect(verdictWith()).toBe('kept');
});

test('FILES need a match in one of the tiers, and nothing runs if one has none', () => {
  writeProject({ 'unit/a.test.js': PASSING, 'e2e/b.test.js': PASSING, 'e2e/c.test.js': PASSING });
  expect(runTests('unit', 'e2e', '--files=e2e/b e2e/x')).toMatchObject({ status: 1, stdout: '' });
  expect(runTests('unit', 'e2e', '--files=e2e/b')).toMatchObject({ status: 0, count: '1 passed, 0 failed' });
});

test.each(['1', '0/4', '5/4', '1/0', 'a/b'])('%s is refused as a shard', (shard) => {
  expect(() => requireShard(shard)).toThrow(`SHARD is ${shard}`);
});

test("Jest's own ways to hide a failure count as failures", () => {
  writeProject({
    'unit/a.test.js': `jest.retryTimes(1); let tries = 0;
      test('retried', () => expect(++tries).toBe(2));
      test.failing('failing', () => expect(1).toBe(2));`,
  });
  expect(runTests('unit')).toMatchObject({ status: 1, count: '0 passed, 2 failed' });
});

test('the unit tests of a worker share their modules, except for a file that uses the object jest', () => {
  const counting = (name: string, imported: string): string => `
    import { ${imported} } from '@jest/globals';
    import { count } from './counter.mjs';
    test('${name} ' + count(), () => expect(new Error('a')).toEqual(expect.any(Error)));`;
  // There is one file more than there are workers.
  const numbers = Array.from({ length: availableParallelism() + 1 }, (_none, index) => index);
  const files = numbers.flatMap((number): [string, string][] => [
    [`unit/shared-${number}.test.mjs`, counting('shared', 'expect, test')],
    [`unit/own-${number}.test.mjs`, counting('own', 'expect, jest, test')],
  ]);
  const counter = 'let files = 0; export const count = () => (files += 1);';
  writeProject(
    { ...Object.fromEntries(files), 'unit/counter.mjs': counter, 'unit/left-out.test.mjs': '' },
    { testMatch: ['**/*.test.mjs'], transform: {} },
  );
  expect(runTests('unit', '--files=shared- own-').stdout).toContain(`\n${files.length} passed, 0 failed`);
  const names = read('test-results/unit/results.jsonl');
  expect(names).toContain('shared 2');
  expect(new Set(names.match(/own \d+/g))).toEqual(new Set(['own 1']));
});
