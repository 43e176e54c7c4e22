import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { readChanges, readersOf } from './changes.ts';

let root: string;

const git = (...args: readonly string[]) =>
  execFileSync('git', ['-C', root, '-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], {
    env: { PATH: process.env.PATH },
    stdio: 'pipe',
  });

function write(files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
}

function commit(files: Readonly<Record<string, string>>): void {
  write(files);
  git('add', '.');
  git('commit', '--message=Add files');
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'changes-'));
  git('init');
  commit({ '.gitignore': '*.log', 'edited.ts': '1', 'old.ts': 'moves', 'same.ts': '1' });
});
afterEach(() => rmSync(root, { recursive: true }));

test('a clean tree has no changes', async () => {
  expect(await readChanges(root, 'HEAD')).toEqual({ present: [], deleted: [] });
});

test('committed, edited, renamed and new files are changes, and ignored ones are not', async () => {
  commit({ 'committed.ts': '1' });
  git('mv', 'old.ts', 'moved.ts');
  write({ 'edited.ts': '2', 'new/größe $x.md': '1', 'run.log': '1' });
  expect(await readChanges(root, 'HEAD~1')).toEqual({
    present: ['committed.ts', 'edited.ts', 'moved.ts', 'new/größe $x.md'],
    deleted: ['old.ts'],
  });
});

test.each(['nowhere', 'HEAD~9', 'same.ts', '--all'])('SINCE=%s is refused', async (since) => {
  await expect(readChanges(root, since)).rejects.toThrow(`SINCE is ${since}, which is no commit`);
});

test('a file of data concerns the tests and helpers that name it or its folder', async () => {
  commit({
    'src/by-name.test.ts': `read('../docs/sample.yaml')`,
    'src/testing/by-folder.ts': `list(join(import.meta.dirname, 'responses'))`,
    'src/message.ts': `'See docs/sample.yaml'`,
    'src/other.test.ts': `import '../edited.ts'; test('run', ['docs'])`,
  });
  const changes = {
    present: ['docs/sample.yaml', 'edited.ts', '.ci/run'],
    deleted: ['src/testing/responses/1.json'],
  };
  expect(await readersOf(root, changes)).toEqual(['src/by-name.test.ts', 'src/testing/by-folder.ts']);
});
