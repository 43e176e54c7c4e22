/**
 * A thread of `Threads`. It plays each history that it is sent, and reports that its clock runs until it sends the
 * outcome.
 */
import { parentPort, workerData } from 'node:worker_threads';
import type { SimulatedHistory } from '../history/history.ts';
import { type Bundles, loadPrograms } from '../programs/programs.ts';
import { type Outcome, play, type PlayOptions } from './play.ts';

/** What the thread is sent. */
export interface Task {
  readonly history: SimulatedHistory;
  readonly options: PlayOptions;
}

/** What it sends back. */
export type Reply = 'running' | Outcome;

/** Milliseconds between two reports, at least. */
const REPORT_INTERVAL_MS = 100;

const programs = loadPrograms(workerData as Bundles);
let lastReport = 0;

function reply(message: Reply): void {
  parentPort?.postMessage(message);
}

function reportRunning(): void {
  if (performance.now() - lastReport < REPORT_INTERVAL_MS) return;
  lastReport = performance.now();
  reply('running');
}

// A rejection ends the thread, and reaches its parent as an error.
parentPort?.on(
  'message',
  ({ history, options }: Task) => void play(programs, history, options, reportRunning).then(reply),
);
