import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { importsIn, pathBetween } from './import-cycles.ts';

test('finds the shortest import path, or none', () => {
  const imports = new Map(Object.entries({ a: ['b'], b: ['c', 'd'], c: ['e'], d: ['a'], e: ['d'] }));
  expect(pathBetween('b', 'a', imports)).toEqual(['b', 'd', 'a']);
  expect(pathBetween('a', 'b', new Map([['a', ['c']]]))).toBeUndefined();
});

test('imports of the sources are known by their files', () => {
  const imports = importsIn(join(import.meta.dirname, '../src'), '**/*.ts');
  expect(imports.get('controller/cluster/reconcile.ts')).toContain('controller/model/context.ts');
});
