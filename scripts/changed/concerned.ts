/** Which checks and tests a change concerns. */
import type { Changes } from './changes.ts';

/** A program with its arguments, by what it checks. */
export type Checks = Readonly<Record<string, readonly [string, ...string[]]>>;

const SOURCE = /^src\/(?!.*\.test\.ts$)/;

/** The tests that read a changed file, or run it as a program. Jest follows only imports. */
const BEYOND_IMPORTS: readonly { readonly changed: RegExp; readonly tests: RegExp }[] = [
  // These tests hold the manual, the workflows and the lists of promises and of slow files to the whole tree.
  { changed: /./, tests: /^scripts\/(docs\/|ci\/|conformance\/|testing\/selection\.)/ },
  // These tests scan the source as text.
  { changed: SOURCE, tests: /^scripts\/(exported-names|import-cycles)\./ },
  // The cases run the programs as bundles, with the files that no unit test imports.
  { changed: SOURCE, tests: /^simulation\/tests\/(kubernetes-)?cases\./ },
  { changed: /^simulation\/(?!.*\.test\.ts$)/, tests: /^simulation\/tests\/(?!determinism\.)/ },
  {
    changed: /^scripts\/(run-tests\.ts|testing\/(?!slow-files\.|.*\.test\.ts$))/,
    tests: /^scripts\/testing\//,
  },
  { changed: /^(jest\.config\.js|package-lock\.json)$/, tests: /./ },
];

/**
 * The checks that a change needs. Types and generated files are checked as a whole. Lint and format take minutes that
 * way, so they get the changed files.
 */
export function checksFor({ present }: Changes): Checks {
  const filesFor = (settings: readonly string[], pattern: RegExp): string[] =>
    settings.some((file) => present.includes(file))
      ? ['.']
      : present.filter((file) => pattern.test(file)).map((file) => `./${file}`);
  const linted = filesFor(['eslint.config.js'], /\.m?[jt]s$/);
  const formatted = filesFor(['.prettierrc.json', '.prettierignore', '.editorconfig'], /./);
  return {
    types: ['tsc'],
    ...(linted.length > 0 && { lint: ['eslint', ...linted] }),
    ...(formatted.length > 0 && {
      format: ['prettier', '--check', '--ignore-unknown', '--no-error-on-unmatched-pattern', ...formatted],
    }),
    'generated files': [process.execPath, 'scripts/docs.ts', '--check'],
  };
}

/**
 * The test files that a change concerns.
 * @param available all test files that need no server
 * @param related those of them that import a changed file, also through others
 */
export function testsFor(
  { present, deleted }: Changes,
  available: readonly string[],
  related: readonly string[],
): string[] {
  const rules = BEYOND_IMPORTS.filter(({ changed }) => [...present, ...deleted].some((file) => changed.test(file)));
  return available.filter((file) => related.includes(file) || rules.some(({ tests }) => tests.test(file)));
}
