import { type FileReport, fileRunOf } from './jest.ts';
import { addTry, JOURNAL_VARIABLE } from './journal.ts';

/** What Jest gives a reporter for a file, as far as it is read here. */
interface FileResult {
  readonly testFilePath: string;
  readonly testExecError?: unknown;
  readonly failureMessage?: string | null;
  readonly perfStats: { readonly start: number; readonly end: number };
  readonly testResults: FileReport['assertionResults'];
}

/** Writes each file into the journal as it ends. Jest's own report comes only after the last one. */
export default class JournalReporter {
  onTestFileResult(_test: unknown, result: FileResult): void {
    const { testFilePath, testExecError, failureMessage, perfStats, testResults } = result;
    const fileRun = fileRunOf({
      name: testFilePath,
      status: testExecError === undefined ? 'passed' : 'failed',
      message: failureMessage ?? '',
      startTime: perfStats.start,
      endTime: perfStats.end,
      assertionResults: testResults,
    });
    addTry(process.env[JOURNAL_VARIABLE] ?? '', {
      ...fileRun,
      isRetry: process.env.TESTS_FIRST_TRY !== 'true',
    });
  }
}
