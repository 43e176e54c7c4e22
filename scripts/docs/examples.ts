/** Reads the commands of the manual with the output that it shows, so that tests can type them. */
import { globSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parse } from 'yaml';

const ROOT = join(import.meta.dirname, '../..');

/** The pages that users read. Those for contributors are left out. */
export const USER_PAGES: readonly string[] = globSync(['README.md', 'CHANGELOG.md', 'docs/**/*.md'], {
  cwd: ROOT,
  exclude: ['docs/contributing/**', 'docs/decisions/**'],
}).sort();

/** The test that types a block, as a path in `integration/`, or the reason why none does. */
type Assignment = string | { readonly notTyped: string };

/** The assignments of one page, by heading: one for all blocks under that heading, or a list with one for each. */
export type PageAssignments = Readonly<Record<string, Assignment | Assignment[]>>;

/** The list of which test types which block, by its path in the project. */
export const ASSIGNMENTS_FILE = 'integration/manual-blocks.yaml';

/** The content of {@link ASSIGNMENTS_FILE}, by page. */
export const ASSIGNMENTS = parse(readFileSync(join(ROOT, ASSIGNMENTS_FILE), 'utf8')) as Readonly<
  Record<string, PageAssignments>
>;

/** A block of commands: a `console` block, or an `sh` block together with the next `text` block of its section. */
export interface Example {
  /** The path of its page in the project. */
  readonly page: string;
  /** The nearest heading above it. */
  readonly section: string;
  /** The commands, without prompts. */
  readonly script: string;
  /** The lines that the page shows as their output. */
  readonly shown: readonly string[];
  /** The test file or folder that types it, by its path in the project. */
  readonly typedBy: string | undefined;
  /** Why no test types it. */
  readonly notTyped: string | undefined;
}

/** The parts of a page that matter here. A code block is matched as a whole, so that its comments are no headings. */
const PARTS = new RegExp(
  [/^(?<indent> *)```(?<language>\w*)\n(?<body>[^]*?)^\k<indent>```$/, /^#+ (?<heading>.+)$/]
    .map(({ source }) => source)
    .join('|'),
  'gm',
);

type Commands = Pick<Example, 'script' | 'shown'>;

/** Separates the commands of a `console` block from their output. A command continues after `\`, `|` or `&&`. */
function splitTranscript(lines: readonly string[]): Commands {
  const typed: string[] = [];
  const shown: string[] = [];
  let continues = false;
  for (const line of lines) {
    const isTyped: boolean = continues || line.startsWith('$ ');
    (isTyped ? typed : shown).push(line.replace(/^\$ /, ''));
    continues = isTyped && /(\\|\||&&)$/.test(line);
  }
  return { script: `${typed.join('\n')}\n`, shown };
}

function commandsOf(language: string | undefined, lines: readonly string[]): Commands | undefined {
  if (language === 'console') return splitTranscript(lines);
  return language === 'sh' ? { script: `${lines.join('\n')}\n`, shown: [] } : undefined;
}

const linesOf = ({ body = '', indent = '' }: Partial<Record<string, string>>): string[] =>
  body
    .split('\n')
    .slice(0, -1)
    .map((line) => line.slice(indent.length));

/** The examples in the Markdown of a page, in their order. */
export function parseExamples(page: string, markdown: string, assignments: PageAssignments = {}): Example[] {
  const examples: Example[] = [];
  let section = '';
  for (const { groups: part = {} } of markdown.matchAll(PARTS)) {
    section = part.heading ?? section;
    const commands = commandsOf(part.language, linesOf(part));
    if (commands !== undefined) {
      const position = examples.filter((other) => other.section === section).length;
      examples.push({ page, section, ...commands, ...assignmentAt(assignments[section], position) });
    } else if (part.language === 'text') addOutput(examples, section, linesOf(part));
  }
  return examples;
}

/** Returns the test of the block at a position under its heading, or its excuse, if the list has either. */
function assignmentAt(
  ofSection: Assignment | Assignment[] | undefined,
  position: number,
): Pick<Example, 'typedBy' | 'notTyped'> {
  const assignment = Array.isArray(ofSection) ? ofSection[position] : ofSection;
  return typeof assignment === 'string'
    ? { typedBy: `integration/${assignment}`, notTyped: undefined }
    : { typedBy: undefined, notTyped: assignment?.notTyped };
}

/** Gives the last example its output, unless it has one or is in another section. */
function addOutput(examples: Example[], section: string, shown: readonly string[]): void {
  const last = examples.at(-1);
  if (last?.section === section && last.shown.length === 0) examples.splice(-1, 1, { ...last, shown });
}

/** The text of a page, given by its path in the project. */
export const readPage = (page: string): string => readFileSync(join(ROOT, page), 'utf8');

/** What a link to a heading has after its `#`, as GitHub names it. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/** The examples of a page, given by its path in the project. */
export function examplesIn(page: string): Example[] {
  return parseExamples(page, readPage(page), ASSIGNMENTS[page]);
}

/** The text of each code block of a page in one language, such as `yaml`, without the indentation of a list. */
export function codeBlocksIn(page: string, language: string): string[] {
  return [...readPage(page).matchAll(PARTS)].flatMap(({ groups: part = {} }) =>
    part.language === language ? `${linesOf(part).join('\n')}\n` : [],
  );
}

/** The examples that {@link ASSIGNMENTS_FILE} assigns to one test file. */
export interface AssignedExamples {
  /** Returns the next example under a heading that was not taken yet, and throws if there is none. */
  take(page: string, section: string): Example;
  /** Names the examples that were not taken. */
  left(): string[];
}

/** @param testFile the absolute path of the test that types the examples */
export function examplesFor(testFile: string): AssignedExamples {
  const path = relative(ROOT, testFile);
  const left = new Set(USER_PAGES.flatMap(examplesIn).filter(({ typedBy }) => typedBy === path));
  return {
    take(page, section) {
      const example = [...left].find((other) => other.page === page && other.section === section);
      if (example === undefined) throw new Error(`${page} has no further block under "${section}" for ${path}`);
      left.delete(example);
      return example;
    },
    left: () => [...left].map(({ page, section }) => `${page}: ${section}`),
  };
}

/**
 * A word that differs between runs: it has a digit, or it has no vowels, as backup IDs and the suffixes of pods. The
 * punctuation after it is no part of it, so that it can follow a `…`.
 */
const VARYING = /[\w.:+-]*(?:\d|\b[b-df-hj-np-tv-xz]{5,8}\b)(?:[\w.:+-]*\w)?/g;

/** A number with its unit, or several, as in `1 min 5 s`. */
const QUANTITY = /#(?: (?:#|(?:ms|s|min|h|d|[kMG]?i?B|(?:second|minute|hour|day)s?)(?:\/s)?\b))+/g;

const masked = (text: string): string =>
  text.replaceAll(/\s+/g, ' ').replaceAll(VARYING, '#').replaceAll(QUANTITY, '#');

/**
 * The lines of an example's output that a real run has not printed, or not in that order. Numbers, times, IDs and
 * spacing may differ, and `…` stands for any text.
 */
export function linesNotPrinted({ shown }: Pick<Example, 'shown'>, output: string): string[] {
  const printed = masked(output);
  let position = 0;
  const isNext = (piece: string): boolean => {
    const found = printed.indexOf(piece, position);
    // The numbers at the end of one line and at the start of the next are masked as one.
    if (found >= 0) position = found + piece.replace(/#$/, '').length;
    return found >= 0;
  };
  return shown.filter((line) => !line.split('…').every((piece) => isNext(masked(piece).trim())));
}
