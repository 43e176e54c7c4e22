import { expect, test } from '@jest/globals';
import { printableName } from './names.ts';
import { addressable, whyFileOnly, whyUnaddressable } from './odd-names.ts';

test.each([
  ['a\tb', 'unprintable', 'a%b'],
  ['app/a\u202Eb/', 'unprintable', 'app/a%b/'],
  ['app/../hr', '. or ..', 'app/%/hr'],
  ['app/.', '. or ..', 'app/%'],
  ['a//b', 'empty segment', 'a/%/b'],
  ['/lead', 'empty segment', '%/lead'],
  ['/', 'empty segment', '%/'],
])('the name %j has its own reason, and a stand-in in the same folder', (name, reason, standIn) => {
  expect(whyUnaddressable(name)).toContain(reason);
  expect(addressable(name)).toBe(standIn);
  expect(whyUnaddressable(standIn)).toBeUndefined();
});

test.each(['a b ', 'app/', '..a/b..', '...', 'ü/🔑'])('the name %j is ordinary', (name) => {
  expect([whyUnaddressable(name), addressable(name)]).toEqual([undefined, name]);
});

test('only in KV version 1, and only as its one key, does "error" keep a secret from being written', () => {
  expect(whyFileOnly(1, 'a', { error: 'x' })).toContain('only key is "error"');
  expect(whyFileOnly(1, 'a', { error: 'x', at: 1 })).toBeUndefined();
  expect(whyFileOnly(2, 'a', { error: 'x' })).toBeUndefined();
});

test('a name can neither control a terminal nor reverse its line', () => {
  expect(printableName('a\u001B[2J\t\u202E\u2028 ü\uD800')).toBe('a%1B[2J%09%E2%80%AE%E2%80%A8 ü\uFFFD');
});
