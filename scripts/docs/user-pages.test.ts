import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { commandNames } from './command-names.ts';
import { ASSIGNMENTS, ASSIGNMENTS_FILE, type Example, examplesIn, readPage, USER_PAGES } from './examples.ts';

const ROOT = join(import.meta.dirname, '../..');
const examples = USER_PAGES.flatMap(examplesIn);

test(`${ASSIGNMENTS_FILE} names the test that types each block of commands, or says why none does`, () => {
  const unassigned = examples.filter(
    ({ typedBy, notTyped }) => notTyped === undefined && (typedBy === undefined || !existsSync(join(ROOT, typedBy))),
  );
  expect(examples.length).toBeGreaterThan(100);
  expect(unassigned.map(({ page, section }) => `${page}: ${section}`)).toEqual([]);
});

test('that list has no entry without a block', () => {
  const surplus = Object.entries(ASSIGNMENTS).flatMap(([page, sections]) =>
    Object.entries(sections).flatMap(([heading, entries]) => {
      const blocks = examples.filter((example) => example.page === page && example.section === heading);
      return blocks.length < [entries].flat().length ? `${page}: ${heading}` : [];
    }),
  );
  expect(surplus).toEqual([]);
});

test('no page names a file of the tests, or has a comment except to say that it is generated', () => {
  const furniture = /<!--(?! Made by )|\.test\.ts/;
  expect(USER_PAGES.filter((page) => furniture.test(readPage(page)))).toEqual([]);
});

/** A call of one of our programs, up to the end of the command or to a `--` that starts another. */
const CALL = /(?<=^|[(|&;] *|sudo |-- |=\S+ )(backup-executor|kubectl openbao) ([^\n|&;#)]*?)(?= -- |[\n|&;#)])/gm;

/** The commands and flags in a script that our programs do not have. */
function unknownIn(script: string, known: ReadonlySet<string>): string[] {
  const joined = script.replaceAll('\\\n', ' ').replaceAll(/^ +/gm, '');
  return [...joined.matchAll(CALL)].flatMap(([, program = '', line = '']) => {
    const [, first = '', second = ''] = /^(\S+)(?: +(\w\S*))?/.exec(line) ?? [];
    // Commander and the completion add these themselves.
    if (/^(help|complete|--help|--version)$/.test(first)) return [];
    const command = [`${program} ${first} ${second}`, `${program} ${first}`].find((name) => known.has(name));
    if (command === undefined) return [`${program} ${first}`];
    const flags = line.match(/(?<= )--?[a-z][\w-]*/g) ?? [];
    return flags
      .filter((flag) => flag !== '--help' && ![command, program].some((owner) => known.has(`${owner} ${flag}`)))
      .map((flag) => `${command} ${flag}`);
  });
}

test('our programs have each command and flag in the blocks, also in those that no test types', async () => {
  const known = new Set(await commandNames());
  expect(unknownIn('kubectl openbao seal-key save \\\n --flie x\nbackup-executor bakup\n', known)).toEqual([
    'kubectl openbao seal-key save --flie',
    'backup-executor bakup',
  ]);
  const unknown = examples.flatMap(({ page, script }) => unknownIn(script, known).map((name) => `${page}: ${name}`));
  expect(unknown).toEqual([]);
});

const linesWhere = (matches: (line: string) => boolean, lines: (example: Example) => readonly string[]): string[] =>
  examples.flatMap((example) =>
    lines(example)
      .filter(matches)
      .map((line) => `${example.page}: ${line}`),
  );

test('no output shows a date or a version of OpenBao, since those of the run were not those of the reader', () => {
  const dateOrVersion = /20\d\d-\d\d-\d\d|20\d{6}T|(?<![\d.])[12]\.\d+\.\d+(?![\d.]\d)/;
  expect(
    linesWhere(
      (line) => dateOrVersion.test(line),
      ({ shown }) => shown,
    ),
  ).toEqual([]);
});

/** Files that a block generates each time, and that users do not edit. */
const GENERATED = /placeholder\.pem|openbao-card\.txt|raft\/peers\.json|openbao-tutorial\/bin/;

test('no block overwrites a file by a redirection, or a file in /etc by a copy', () => {
  const redirects = (line: string): boolean => / > \S/.test(line) && !GENERATED.test(line);
  const copies = (line: string): boolean => /^ *(cp|install) (?!--directory).* \/etc\//.test(line);
  const linesOf = ({ script }: Example): string[] => script.replaceAll('||\n', '||').split('\n');
  expect(linesWhere(redirects, (example) => (/set -e?C/.test(example.script) ? [] : linesOf(example)))).toEqual([]);
  expect(linesWhere(copies, linesOf)).toEqual([]);
});
