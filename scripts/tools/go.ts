import { retry } from '../../src/base/time.ts';
import { ProgramFailure, run, type RunOptions } from '../run.ts';

/** What Go prints when a download broke off. It never retries by itself. */
const BROKEN_OFF = /stream error|unexpected EOF|connection (reset|refused)|timeout|\b50[0-4] /i;

/**
 * The flag of `go build` for a quick build. Without inlining the compiler takes half the time, and the program runs
 * slightly slower.
 */
export const QUICK_BUILD = '-gcflags=all=-l -dwarf=false';

/** Runs `go` for static programs, and retries after network errors. Go's own caches keep the progress. */
export function go(args: readonly string[], options: Omit<RunOptions, 'signal'> = {}): Promise<string> {
  const env = {
    CGO_ENABLED: '0',
    GOFLAGS: '',
    // Let an older Go fetch the one that go.mod asks for; Debian's default forbids that.
    GOTOOLCHAIN: process.env.GOTOOLCHAIN ?? 'auto',
    // The compiler otherwise spends a quarter of its time collecting garbage.
    GOGC: '400',
    GOMEMLIMIT: '2GiB',
    ...options.env,
  };
  const isRetryable = (error: unknown): boolean => error instanceof ProgramFailure && BROKEN_OFF.test(error.output);
  return retry(() => run('go', args, { ...options, env }), {
    attempts: 4,
    firstDelay: 5_000,
    shouldRetry: isRetryable,
  });
}

/** Turns the output of `go build -v` into progress. */
export function countPackages(at: (text: string) => void): (line: string) => void {
  let compiled = 0;
  return (line) => at(line.startsWith('go: ') ? line.slice(4) : `${++compiled} packages compiled: ${line}`);
}
