/** How one test ended. */
export interface TestResult {
  /** Path in the project. */
  readonly file: string;
  /** The names of its groups and its own; none for a file whose tests could not begin. */
  readonly names: readonly string[];
  /** `retried` is a failure at the first try. It is not counted: the second try has results of its own. */
  readonly status: 'passed' | 'failed' | 'skipped' | 'retried';
  readonly seconds: number;
  /** Why it failed. */
  readonly message?: string;
}

/** The name of a test, after those of its groups. */
export function nameOf({ names }: TestResult): string {
  return names.length === 0 ? 'its tests could not begin' : names.join(' › ');
}

/** The files that failed at their first try and passed at their second. */
export function flakyFiles(results: readonly TestResult[]): string[] {
  const filesWith = (wanted: TestResult['status']): Set<string> =>
    new Set(results.filter(({ status }) => status === wanted).map(({ file }) => file));
  return [...filesWith('retried').difference(filesWith('failed'))];
}

/** Passed and failed tests, as every run ends with them. */
export function countOf(results: readonly TestResult[]): string {
  const count = (wanted: TestResult['status']): number => results.filter(({ status }) => status === wanted).length;
  return `${count('passed')} passed, ${count('failed')} failed`;
}

/** Whether tests were run, and none failed. */
export function isGreen(results: readonly TestResult[]): boolean {
  return results.some(({ status }) => status === 'passed') && results.every(({ status }) => status !== 'failed');
}

/** Results as {@link formatResults} has written them. */
export function parseResults(text: string): TestResult[] {
  const lines = text.split('\n').filter((line) => line !== '');
  return lines.map((line) => JSON.parse(line) as TestResult);
}

/** A line for each result, so that several runs can write into one file. */
export function formatResults(results: readonly TestResult[]): string {
  return results.map((result) => `${JSON.stringify(result)}\n`).join('');
}

/** The tests that failed at any try, each once, as `file: name`. */
export function failuresIn(results: readonly TestResult[]): string[] {
  const failed = results.filter(({ status }) => status === 'failed' || status === 'retried');
  return [...new Set(failed.map(({ file, names }) => `${file}: ${names.join(' › ') || 'the file as a whole'}`))];
}
