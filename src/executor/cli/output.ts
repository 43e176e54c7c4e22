import type { ExecutorReport } from '../../api/report.ts';
import type { Settings } from '../../api/settings.ts';
import { type Failure, tonedLabel } from '../../base/failure.ts';
import type { OnBytes } from '../../base/long-step.ts';
import { renderFor } from '../../base/terminal.ts';
import { causesOf, debugLine } from '../../base/verbose.ts';
import { type Audience, isAlarming, joinWords, type Words, words } from '../../base/words.ts';
import type { CommandResult } from './command.ts';
import { Progress } from './progress.ts';

/** How a run prints. */
export interface OutputOptions {
  readonly settings: Settings;
  readonly reader: Audience;
  /** Whether the command may ask a question, whose facts `--quiet` must not hide. */
  readonly mayAsk: boolean;
}

/** What a run prints, as `--output`, `--quiet` and `--verbose` set it. All its texts are worded here. */
export class Output {
  readonly #stdout: NodeJS.WriteStream;
  readonly #stderr: NodeJS.WriteStream;
  readonly #progress: Progress;
  readonly #settings: Settings;
  readonly #reader: Audience;
  readonly #isQuiet: boolean;

  constructor(
    { stdout, stderr }: Pick<NodeJS.Process, 'stdout' | 'stderr'>,
    { settings, reader, mayAsk }: OutputOptions,
  ) {
    this.#stdout = stdout;
    this.#stderr = stderr;
    this.#progress = new Progress(stderr);
    this.#settings = settings;
    this.#reader = reader;
    this.#isQuiet = settings.quiet === true && settings.verbose !== true && !mayAsk;
  }

  /** Shows a line; with `--quiet` only a warning. */
  readonly log = (line: Words): void => {
    if (!this.#isQuiet || isAlarming(line)) this.#progress.line(renderFor(this.#stderr, line, this.#reader));
  };

  /** Shows a line only with `--verbose`. */
  readonly debug = (line: string): void => {
    if (this.#settings.verbose === true) this.#progress.line(debugLine(line));
  };

  /** Shows how far a step is. */
  readonly progress: OnBytes = (bytes, total, step) => {
    if (!this.#isQuiet) this.#progress.bytes(bytes, total, step);
  };

  /** Prints the result on stdout, and the failure on stderr. */
  finish(report: ExecutorReport, result: CommandResult | undefined, failure: Failure | undefined): void {
    this.#progress.end();
    if (this.#settings.output === 'json') this.#stdout.write(`${JSON.stringify(report, undefined, 2)}\n`);
    else if (result !== undefined && (report.ok || result.text !== '')) this.#printText(result);
    if (failure !== undefined) this.#printFailure(failure);
  }

  #printText({ text, brief = text }: CommandResult): void {
    if (this.#isQuiet && brief === '') return;
    this.#stdout.write(`${renderFor(this.#stdout, this.#isQuiet ? brief : text, this.#reader)}\n`);
  }

  #printFailure(failure: Failure): void {
    const { code, hintWords = '', cause } = failure;
    const first = words`${tonedLabel(failure, ` (${code})`)} ${failure.words}`;
    const stack = code === 'internal' && cause instanceof Error ? (cause.stack ?? '') : '';
    const lines = [first, hintWords, stack].filter((line) => line !== '');
    this.#progress.line(renderFor(this.#stderr, joinWords(lines, '\n'), this.#reader));
    for (const line of causesOf(failure)) this.debug(line);
  }
}
