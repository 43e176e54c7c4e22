import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';

const SOURCE = join(import.meta.dirname, '../src');

const DECLARATION = /^export (?:abstract |async )?(?:type|interface|class|function\*?|const) (\w+)/gm;

/** The executor and the plugin have some commands in common, and give them the same names on purpose. */
const COMMAND_FILE = /^(executor\/cli|kubectl)\/commands\//;

test('no two files of the product export the same name', () => {
  const files = globSync('**/*.ts', { cwd: SOURCE, exclude: ['**/*.test.ts', '**/testing/**'] });
  const exported = files.flatMap((file) => {
    const declared = [...readFileSync(join(SOURCE, file), 'utf8').matchAll(DECLARATION)];
    const names = new Set(declared.map(([, name = '']) => name));
    return [...names]
      .filter((name) => !(COMMAND_FILE.test(file) && name.endsWith('Command')))
      .map((name) => ({ name, file }));
  });
  expect(exported.length).toBeGreaterThan(1_000);
  const clashes = [...Map.groupBy(exported, ({ name }) => name).values()].filter((same) => same.length > 1);
  expect(clashes).toEqual([]);
});
