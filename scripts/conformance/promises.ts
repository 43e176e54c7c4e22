import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

const ROOT = join(import.meta.dirname, '../..');

/** What the project promises, by id. */
export type Promises = Readonly<Record<string, string>>;

/** Ids at the beginning of a name, such as S3-1, SELF-5 and then a colon. */
const IDS = /^((?:[A-Z][A-Z0-9]*-\d+, )*[A-Z][A-Z0-9]*-\d+): /;
/** Matches {@link IDS} where a name begins in the source of a test. */
const IDS_IN_SOURCE = new RegExp(`['"\`]${IDS.source.slice(1)}`, 'g');

/** Reads the list of promises. */
export function readPromises(): Promises {
  return parse(readFileSync(join(ROOT, 'docs/promises.yaml'), 'utf8')) as Promises;
}

/** The ids that the name of a test, or of a group of tests, begins with. */
export function idsIn(name: string): readonly string[] {
  return IDS.exec(name)?.[1]?.split(', ') ?? [];
}

/**
 * Every test file that covers a promise, with the IDs in it.
 * @throws if a helper declares such a test: no result would show that the files that call it did not run
 */
export function testFiles(root = ROOT): ReadonlyMap<string, readonly string[]> {
  const files = globSync('{src,simulation,scripts,integration}/**/*.ts', { cwd: root }).sort();
  const found = files.map((file): [string, string[]] => {
    const names = readFileSync(join(root, file), 'utf8').matchAll(IDS_IN_SOURCE);
    return [file, [...new Set([...names].flatMap(([, ids = '']) => ids.split(', ')))]];
  });
  const covering = new Map(found.filter(([, ids]) => ids.length > 0));
  const helper = covering.keys().find((file) => !file.endsWith('.test.ts'));
  if (helper === undefined) return covering;
  throw new Error(`${helper} names a promise, but is no test file. Move that test into a .test.ts file.`);
}
