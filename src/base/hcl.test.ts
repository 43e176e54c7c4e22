import { expect, test } from '@jest/globals';
import { parseConfiguration } from './hcl.ts';
import { SPELLINGS } from './testing/spellings.ts';

test.each(SPELLINGS)('reads %s', (_name, text, v) => {
  expect(parseConfiguration(`seal "any" {\n${text}\n}`)).toMatchObject({ seal: { any: { v } } });
});

test('labels nest a block, repeated blocks add up, and of other values the last one counts', () => {
  const text = 'plugin kms "a" { v = 1 }\nplugin "kms" "b" {}\nui = false\nui = true\nmap = { "__proto__" = 1 }';
  expect(JSON.stringify(parseConfiguration(text))).toBe(
    '{"plugin":[{"kms":{"a":{"v":1}}},{"kms":{"b":{}}}],"ui":true,"map":{"__proto__":1}}',
  );
});

test('a slot of 64 bits keeps its digits', () => {
  expect(parseConfiguration('slot = 2305843009213693953')).toEqual({ slot: '2305843009213693953' });
});

test('JSON is read as Node reads it', () => {
  const value = { seal: [{ a: { v: '${"\\\u0007/ä', n: -1.5, t: false, none: null, list: [[], {}] } }] };
  for (const indent of [0, 2])
    expect(parseConfiguration(` ${JSON.stringify(value, undefined, indent)}`)).toEqual(value);
});

test('JSON may repeat a block, and have comments and trailing commas', () => {
  const text = '{ "seal": { "a": {}, }, // old\n "seal": [{ "b": {} },] }';
  expect(parseConfiguration(text)).toEqual({ seal: [{ a: {} }, { b: {} }] });
});

test.each([
  ['key = "planted', 'line 2: a string is not closed'],
  [String.raw`key = "planted\q"`, 'line 2: a string has an invalid escape'],
  ['key = "${planted"', 'line 2: a string is not closed'],
  ["key = 'planted'", 'line 2: a string needs plain double quotes'],
  ['key = planted', 'line 2: a value is expected: text needs double quotes'],
  ['key: "planted"', 'line 2: unexpected character'],
  ['key = <<EOT\nplanted', 'line 2: a heredoc is not closed'],
  ['/* planted', 'line 2: a comment is not closed'],
  ['key = ["planted" "b"]', 'line 2: a comma or ] is expected'],
  ['key = "planted"\n', 'line 3: the file ends, but a name or } is expected'],
  ['}}', 'line 2: a name is expected'],
])('%j is refused with its line, and is not quoted', (text, message) => {
  expect(() => parseConfiguration(`seal "static" {\n${text}`)).toThrow(expect.objectContaining({ message }));
});

test.each([`a = ${'['.repeat(200_000)}`, 'a { '.repeat(50_000), 'a '.repeat(100_000), '{"a":'.repeat(40_000)])(
  'deep nesting is refused before the stack overflows: %#',
  (text) => {
    expect(() => parseConfiguration(text)).toThrow('is nested more than 50 levels deep');
  },
);
