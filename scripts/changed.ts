/**
 * Checks what differs from a commit: `node scripts/changed.ts --since HEAD`. That is types, lint, format, generated
 * files, and the tests without servers that the change concerns. `--long` is the Makefile's LONG. The last line says
 * what has failed.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Changes, readChanges, readersOf } from './changed/changes.ts';
import { checksFor, testsFor } from './changed/concerned.ts';
import { ProgramFailure, run } from './run.ts';
import { script } from './script.ts';
import { listTests } from './testing/jest.ts';
import { type Long, parseLong, selectFiles } from './testing/selection.ts';
import { IN_MEMORY } from './testing/tier.ts';

const ROOT = join(import.meta.dirname, '..');

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/**
 * Runs a program, and returns its name if it fails.
 * @param onLine gets its output as it comes; without it, the output is printed only after a failure
 */
async function failureOf(
  name: string,
  [program, ...args]: readonly [string, ...string[]],
  onLine?: (line: string) => void,
): Promise<string[]> {
  const lines: string[] = [];
  try {
    await run(program, args, { onLine: onLine ?? ((line) => lines.push(line)) });
    return [];
  } catch (error) {
    if (!(error instanceof ProgramFailure)) throw error;
    print([`FAILED: ${name}`, ...(error.output === '' ? [error.message] : lines)].join('\n'));
    return [name];
  }
}

async function runChecks(changes: Changes): Promise<string[]> {
  const failed = [];
  for (const [name, command] of Object.entries(checksFor(changes))) failed.push(...(await failureOf(name, command)));
  return failed;
}

async function runTests(changes: Changes, long: Long): Promise<string[]> {
  const projects = [...IN_MEMORY].map((tier) => `--selectProjects=${tier}`);
  const sources = [...changes.present, ...(await readersOf(ROOT, changes))].map((file) => `./${file}`);
  const related = sources.length === 0 ? [] : await listTests([...projects, '--findRelatedTests', ...sources]);
  const files = selectFiles(testsFor(changes, await listTests(projects), related), { long, files: [] });
  const args = ['scripts/run-tests.ts', ...IN_MEMORY, `--files=${files.join(' ')}`];
  // Tests take minutes, so their progress is shown.
  return failureOf('tests', [process.execPath, ...args], print);
}

/** The target of the Makefile that runs a test with servers. */
function targetOf(file: string): string {
  if (file.includes('/e2e/nodes/')) return 'e2e-nodes';
  return file.includes('/e2e/') ? 'e2e' : 'integration';
}

await script(async () => {
  const { values } = parseArgs({
    options: { since: { type: 'string', default: 'HEAD' }, long: { type: 'string', default: 'all' } },
  });
  const long = await parseLong(values.long);
  const changes = await readChanges(ROOT, values.since);
  const count = changes.present.length + changes.deleted.length;
  if (count === 0) {
    print(`Nothing differs from ${values.since}, so nothing was checked. SINCE=HEAD~1 checks the last commit.`);
    return;
  }
  const subject = `${count} changed file(s) since ${values.since}`;
  print(`Checking ${subject}`);
  const failed = (await Promise.all([runChecks(changes), runTests(changes, long)])).flat();
  for (const file of changes.present.filter((one) => /^integration\/.*\.test\.ts$/.test(one)))
    print(`Not run, since it needs servers: make ${targetOf(file)} FILES=${file}`);
  print(`${subject}: ${failed.length === 0 ? 'all checks passed' : `FAILED ${failed.join(', ')}`}`);
  if (failed.length > 0) process.exitCode = 1;
});
