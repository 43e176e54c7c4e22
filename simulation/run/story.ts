import { KILLED } from '../machine/process.ts';
import { PROBE } from '../model/probes.ts';
import type { Run } from '../world/observations.ts';
import { START } from '../world/world.ts';

/** The most lines of detail that are shown for a step. Of more, only the first and the last few are. */
const SHOWN_RUNS = 6;

/** What happens in a history, for a person to follow: each step, and below it what the programs did. */
export class Story {
  readonly lines: string[] = [];
  readonly #isVerbose: boolean;
  #details: string[] = [];

  /** @param isVerbose whether it has every run, with all that was printed */
  constructor(isVerbose: boolean) {
    this.#isVerbose = isVerbose;
  }

  /** Notes a run of the present step. */
  addRun(run: Run): void {
    const { program, process, args } = run;
    if (isRoutine(run) && !this.#isVerbose) return;
    const command = args.slice(0, this.#isVerbose ? undefined : 1).join(' ');
    this.add(`${program} ${command} (${process.launch.owner}): ${resultOf(run)}`);
    if (this.#isVerbose)
      for (const line of (process.stderr + process.stdout).trimEnd().split('\n')) this.add(`| ${line}`);
  }

  /** Notes something else that has happened in the present step. */
  add(detail: string): void {
    this.#details.push(detail);
  }

  /** Ends a step with its sentence. `time` is in milliseconds since the epoch. */
  tell(time: number, sentence: string): void {
    const all = this.#details;
    const half = SHOWN_RUNS / 2;
    const details =
      this.#isVerbose || all.length <= SHOWN_RUNS ? all : [...all.slice(0, half), '…', ...all.slice(-half)];
    const day = Math.floor((time - START + (START % 86_400_000)) / 86_400_000) + 1;
    const lines = [
      `day ${day}, ${new Date(time).toISOString().slice(11, 16)}  ${sentence}`,
      ...details.map((line) => `      ${line}`),
    ];
    this.lines.push(...(this.#isVerbose ? lines : lines.map(shortened)));
    this.#details = [];
  }
}

function isRoutine({ program, process, args: [command = ''], exitCode }: Run): boolean {
  const isEssential = program === 'executor' ? ['backup', 'restore', 'prune'].includes(command) : command === 'restore';
  return process.launch.owner === PROBE || (exitCode === 0 && !isEssential);
}

function resultOf({ exitCode, report = {}, notified }: Run): string {
  const facts = [
    report.failure?.code,
    report.backup?.key,
    report.held && 'retention held',
    ...notified.map((url) => `${url} URL`),
  ];
  return [exitCode === KILLED ? 'killed' : `exit ${exitCode}`, ...facts.filter(Boolean)].join(', ');
}

/** A key by its date and kind: `0104T090015-scheduled`. */
export function shortened(text: string): string {
  return text.replaceAll(/[\w/-]+\/\d{4}(\d{4}T\d{6})\.\d+Z(-[a-z-]+)-[\da-f]{8}\.snap/g, '$1$2');
}
