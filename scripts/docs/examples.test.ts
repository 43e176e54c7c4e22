import { describe, expect, test } from '@jest/globals';
import { examplesFor, linesNotPrinted, parseExamples } from './examples.ts';

const block = (language: string, ...lines: string[]): string => ['```' + language, ...lines, '```', ''].join('\n');
const parse = (...parts: string[]) => parseExamples('page.md', parts.join('\n'));

describe('reading a page', () => {
  test('a transcript is split into commands and output', () => {
    const page = ['# Back up', block('console', '$ one \\', '  --two |', '  three', 'printed |', 'too', '$ four')];
    expect(parse(...page)).toMatchObject([
      { section: 'Back up', script: 'one \\\n  --two |\n  three\nfour\n', shown: ['printed |', 'too'] },
    ]);
  });

  test('a script has the next text block of its section as its output', () => {
    const page = [
      ...['# One', block('sh', '# a comment', 'one'), 'It prints:', block('text', 'first'), block('text', 'other')],
      ...[block('sh', 'two'), '## Two', block('text', 'other'), block('yaml', 'a: b')],
    ];
    expect(parse(...page)).toMatchObject([
      { section: 'One', script: '# a comment\none\n', shown: ['first'] },
      { section: 'One', script: 'two\n', shown: [] },
    ]);
  });

  test('a block in a list loses its indentation', () => {
    expect(parse('1. Run:', '   ```sh', '   one', '     two', '   ```')).toMatchObject([{ script: 'one\n  two\n' }]);
  });

  test('one assignment covers all blocks under its heading, and a list has one for each block', () => {
    const sh = block('sh', 'one');
    const page = ['# None', sh, '# All', sh, sh, '# Each', sh, sh, sh].join('\n');
    const examples = parseExamples('page.md', page, { All: 'a.test.ts', Each: [{ notTyped: 'it needs AWS' }, 'b'] });
    expect(examples.map(({ typedBy, notTyped }) => [typedBy, notTyped])).toEqual([
      [undefined, undefined],
      ['integration/a.test.ts', undefined],
      ['integration/a.test.ts', undefined],
      [undefined, 'it needs AWS'],
      ['integration/b', undefined],
      [undefined, undefined],
    ]);
  });

  test('a test cannot take a block that is not assigned to it', () => {
    expect(() => examplesFor(import.meta.filename).take('README.md', 'openbao-operator')).toThrow(
      'README.md has no further block under "openbao-operator" for scripts/docs/examples.test.ts',
    );
  });
});

describe('comparing output', () => {
  test.each([
    ['verified, 29.7 kB in 669 ms, ID xqzhxwrd', 'verified, 1.2 MB in 1 min 5 s, ID hxjmkhkk'],
    ['made 2026-12-31T19:05:12.036Z', 'made 2027-01-01T03:00:00.000Z'],
    ['ID   KIND', 'ID \r\n KIND'],
    ['Backed up … to the bucket', 'Backed up and verified, and sent to the bucket'],
  ])('"%s" may be printed as "%s"', (line, output) => {
    expect(linesNotPrinted({ shown: ['…', line] }, `before\n${output}\nafter`)).toEqual([]);
  });

  test('rows may begin and end with a number', () => {
    expect(linesNotPrinted({ shown: ['1 one 2 kB', '3 two 4 kB'] }, '5 one 6 kB\n7 two 8 kB')).toEqual([]);
  });

  test('other words and another order are noticed', () => {
    expect(linesNotPrinted({ shown: ['bao: healthy'] }, 'bao: needs attention')).toEqual(['bao: healthy']);
    expect(linesNotPrinted({ shown: ['one', 'two'] }, 'two\none')).toEqual(['two']);
    expect(linesNotPrinted({ shown: ['one', 'one'] }, 'one')).toEqual(['one']);
  });
});
