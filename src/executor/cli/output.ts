import type { ExecutorReport } from '../../api/report.ts';
import type { Settings } from '../../api/settings.ts';
import { highlight } from '../../base/colour.ts';
import { Failure, labelOf, Notice } from '../../base/failure.ts';
import { causesOf, isWarning } from '../../base/verbose.ts';
import { KUBERNETES, render, type Words } from '../../base/words.ts';
import type { CommandResult } from './command.ts';
import { withFlagWording } from './flag-wording.ts';
import { Progress } from './progress.ts';

/** Commands that print names and values of secrets, which must stay as they are. */
const PRINTS_DATA: ReadonlySet<string> = new Set(['recover', 'compare']);

/** What a run prints, as `--output`, `--quiet` and `--verbose` set it. */
export class Output {
  readonly #stdout: NodeJS.WriteStream;
  readonly #progress: Progress;
  readonly #settings: Settings;
  readonly #isQuiet: boolean;

  /** @param mayAsk whether the command may ask a question, whose facts `--quiet` must not hide */
  constructor(
    { stdout, stderr }: Pick<NodeJS.Process, 'stdout' | 'stderr'>,
    settings: Settings,
    mayAsk = false,
  ) {
    this.#stdout = stdout;
    this.#progress = new Progress(stderr);
    this.#settings = settings;
    this.#isQuiet = settings.quiet === true && settings.verbose !== true && !mayAsk;
  }

  /** Shows a line; with `--quiet` only a warning. */
  readonly log = (line: Words): void => {
    if (!this.#isQuiet || isWarning(String(line))) this.#progress.line(this.#reword(line));
  };

  /** Shows a line only with `--verbose`. */
  readonly debug = (line: string): void => {
    if (this.#settings.verbose === true) this.#progress.line(`debug: ${line}`);
  };

  /** Shows the transferred bytes on a terminal. */
  readonly progress = (bytes: number, total?: number): void => {
    if (!this.#isQuiet) this.#progress.bytes(bytes, total);
  };

  /** The failure in the words that fit this run. */
  reworded(failure: Failure): Failure {
    const { code, words: message, hintWords: hint, cause } = failure;
    const Kind = failure instanceof Notice ? Notice : Failure;
    return new Kind(code, this.#reword(message), { cause, ...(hint && { hint: this.#reword(hint) }) });
  }

  /** Prints the result on stdout, and the failure on stderr. */
  finish(report: ExecutorReport, result: CommandResult | undefined, failure: Failure | undefined): void {
    this.#progress.end();
    if (this.#settings.output === 'json') this.#stdout.write(`${JSON.stringify(report, undefined, 2)}\n`);
    else if (result !== undefined && (report.ok || result.text !== ''))
      this.#printText(report.command, result);
    if (failure === undefined) return;
    const { code, message, hint, cause } = failure;
    const stack = code === 'internal' && cause instanceof Error ? cause.stack : undefined;
    this.#progress.line(
      [`${labelOf(failure)} (${code}): ${message}`, hint, stack].filter(Boolean).join('\n'),
    );
    for (const line of causesOf(failure)) this.debug(line);
  }

  #printText(command: string, { text, brief = text }: CommandResult): void {
    if (this.#isQuiet && brief === '') return;
    const chosen = this.#isQuiet ? brief : text;
    const shown = PRINTS_DATA.has(command) ? String(chosen) : highlight(this.#reword(chosen), this.#stdout);
    this.#stdout.write(`${shown}\n`);
  }

  /** Only the Jobs of the operator have a name. */
  #reword(text: Words): string {
    if (this.#settings.jobName !== undefined) return String(text);
    return withFlagWording(render(text, { ...KUBERNETES, place: 'machine' }));
  }
}
