import { createHash } from 'node:crypto';
import { CHECKERS } from '../checkers/all.ts';
import type { Checks } from '../checkers/checker.ts';
import { type SimulatedHistory, STEP_KINDS } from '../history/history.ts';
import type { HistoryStep, StepKind } from '../history/step.ts';
import { KILLED } from '../machine/process.ts';
import { Model } from '../model/model.ts';
import { Probes } from '../model/probes.ts';
import type { Scene } from '../model/scene.ts';
import { calmInKubernetes, calmOnServers, endFaults } from '../people/calm.ts';
import type { Programs } from '../programs/programs.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Observation, Run } from '../world/observations.ts';
import type { ServerSite } from '../world/server-site.ts';
import { HOUR, World } from '../world/world.ts';
import { createSite, firstDay } from './set-up.ts';
import { shortened, Story } from './story.ts';

/** A broken invariant. */
export interface Violation {
  /** The checker and the kind: `latest/discarded-data`. */
  readonly id: string;
  readonly says: string;
  /** How many steps of the history had begun, and how many of them were events. */
  readonly steps: number;
  readonly events: number;
  /** The kinds of those steps, without the ones that could do nothing. */
  readonly kinds: readonly string[];
  /** Whether nothing but ordinary life had happened. */
  readonly isOrdinary: boolean;
}

/** What a history has shown. */
export interface Outcome {
  /** The first of each ID. */
  readonly violations: readonly Violation[];
  /** The steps that did something. */
  readonly events: number;
  readonly story: readonly string[];
  /** How often each step and situation occurred. */
  readonly counts: ReadonlyMap<string, number>;
  /** A hash of every run, write and restore with its time. Two runs of one history have the same. */
  readonly fingerprint: string;
}

/** How a history is played. */
export interface PlayOptions {
  /** Ends the history at the violation with this ID. */
  readonly until?: string;
  /** Puts all that the programs print into the story. */
  readonly isVerbose?: boolean;
}

/**
 * Timers that one step, or the calm phase, may run; each request is one. The longest steps that end, such as a
 * rotation, have about 3,000. It is a count and no time, so that a replay ends at the same point.
 */
const MAX_TIMERS = 20_000;
/**
 * Timers that a step may run beyond {@link MAX_TIMERS} for each simulated hour. While a store is down, the hourly
 * retries of an operator take about 300.
 */
const TIMERS_PER_HOUR = 500;

/** Ends a step that has run {@link MAX_TIMERS}. */
class Endless extends Error {}

/**
 * Runs a history in a new world, and then its calm phase.
 * @param onTimer is called as long as the simulated clock runs
 */
export async function play(
  programs: Programs,
  history: SimulatedHistory,
  options: PlayOptions,
  onTimer: () => void,
): Promise<Outcome> {
  const world = new World(programs, history.seed);
  try {
    return await new Play(world, history, options).run(onTimer);
  } finally {
    await world.end();
  }
}

class Play {
  readonly #history: SimulatedHistory;
  readonly #scene: Scene<ServerSite | KubernetesSite>;
  readonly #checks: readonly Checks[];
  readonly #story: Story;
  readonly #until: string | undefined;
  readonly #violations: Violation[] = [];
  readonly #counts = new Map<string, number>();
  readonly #hash = createHash('sha256');
  readonly #kinds: string[] = [];
  #steps = 0;
  #events = 0;
  #timersOfStep = 0;
  #stepBegan = 0;
  #isOver = false;
  #lastBackupEnd = 0;

  constructor(world: World, history: SimulatedHistory, { until, isVerbose = false }: PlayOptions) {
    this.#history = history;
    this.#until = until;
    this.#story = new Story(isVerbose);
    const site = createSite(world, history);
    const reached = (name: string): void => this.#count(name);
    this.#scene = { world, site, model: new Model(world, site), ask: new Probes(world, site), reached };
    this.#checks = CHECKERS.map(({ name, isFinal, start }) =>
      start(this.#scene, (kind, says) => this.#violated(`${name}/${kind}`, says, isFinal)),
    );
    world.observe((observation) => this.#observe(observation));
  }

  async run(onTimer: () => void): Promise<Outcome> {
    const { world } = this.#scene;
    world.clock.beforeTimer = () => {
      onTimer();
      this.#timersOfStep += 1;
      const hours = (world.clock.now() - this.#stepBegan) / HOUR;
      if (this.#timersOfStep > MAX_TIMERS + hours * TIMERS_PER_HOUR) throw new Endless();
    };
    this.#beginStep();
    try {
      this.#story.tell(world.clock.now(), await firstDay(this.#scene, this.#history.setup));
      for (const step of this.#history.steps) if (!this.#isOver) await this.#take(step);
      if (!this.#isOver) await this.#calm();
    } catch (error) {
      if (!(error instanceof Endless)) throw error;
      this.#giveUp();
    }
    const fingerprint = this.#hash.digest('hex').slice(0, 16);
    return {
      violations: this.#violations,
      events: this.#events,
      story: this.#story.lines,
      counts: this.#counts,
      fingerprint,
    };
  }

  #beginStep(): void {
    this.#timersOfStep = 0;
    this.#stepBegan = this.#scene.world.clock.now();
  }

  #violated(id: string, says: string, isFinal = false): void {
    if (this.#isOver || this.#violations.some((known) => known.id === id)) return;
    const when = { steps: this.#steps, events: this.#events + 1, kinds: [...new Set(this.#kinds)] };
    this.#violations.push({ id, says: shortened(says), ...when, isOrdinary: this.#scene.model.isOrdinary });
    this.#story.add(`VIOLATION ${id}: ${says}`);
    this.#isOver = isFinal || id === this.#until;
  }

  #giveUp(): void {
    const { world } = this.#scene;
    const [kind, who] = world.isIdle ? ['operator', 'the operator'] : ['program', 'a program'];
    this.#violated(`ends/busy-${kind}`, `${who} is still at work after ${MAX_TIMERS} timers and requests`, true);
    this.#story.tell(world.clock.now(), 'The next step, or the calm phase, does not end.');
  }

  async #take(step: HistoryStep): Promise<void> {
    const { world, model } = this.#scene;
    const kind = STEP_KINDS[this.#history.site].find(({ name }) => name === step.do) as StepKind | undefined;
    if (kind === undefined) throw new Error(`${this.#history.site} have no step ${step.do}`);
    const time = world.clock.now();
    const wasOrdinary = model.isOrdinary;
    this.#steps += 1;
    this.#beginStep();
    model.isOrdinary &&= kind.isOrdinary;
    this.#kinds.push(step.do);
    const sentence = await kind.run(this.#scene, step);
    if (sentence === undefined) {
      this.#kinds.pop();
      model.isOrdinary = wasOrdinary && world.clock.now() === time;
      return;
    }
    await this.#check();
    this.#events += 1;
    this.#count(`${this.#history.site}: ${step.do}`);
    this.#story.tell(time, sentence);
  }

  async #check(): Promise<void> {
    const { site, model, ask } = this.#scene;
    await site.settle();
    model.noteReturnedData();
    ask.forget();
    for (const checks of this.#checks) if (!this.#isOver) await checks.afterStep?.();
  }

  async #calm(): Promise<void> {
    const scene = this.#scene;
    const { world, site } = scene;
    let time = world.clock.now();
    let sentence = 'The faults stop.';
    const tell = (next: string): void => {
      this.#story.tell(time, sentence);
      time = world.clock.now();
      sentence = next;
    };
    this.#beginStep();
    endFaults(scene);
    const end = await (site instanceof KubernetesSite
      ? calmInKubernetes({ ...scene, site }, tell)
      : calmOnServers({ ...scene, site }, tell));
    if (end.outcome === 'healthy') scene.reached('the calm phase ends healthy');
    await this.#check();
    for (const checks of this.#checks) await checks.atEnd?.(end);
    tell('');
  }

  #observe(observation: Observation): void {
    const { world, model } = this.#scene;
    this.#hash.update(`${world.clock.now()} ${traceOf(observation)}\n`);
    if (observation.type === 'run') this.#noteRun(observation.run);
    for (const checks of this.#checks) checks.observe?.(observation);
    model.observe(observation);
  }

  #noteRun(run: Run): void {
    const { world, reached } = this.#scene;
    const { args, exitCode, report, process } = run;
    this.#story.addRun(run);
    if (exitCode === KILLED) reached('a process dies between two writes');
    if (args[0] !== 'backup' || run.program !== 'executor') return;
    if (process.started < this.#lastBackupEnd) reached('executors overlap');
    this.#lastBackupEnd = world.clock.now();
    if (exitCode !== 0) reached('a backup fails');
    if (report?.held !== undefined) reached('retention is held');
  }

  #count(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
  }
}

function traceOf(observation: Observation): string {
  switch (observation.type) {
    case 'run': {
      const { args, exitCode } = observation.run;
      // The plugin's key for an envelope comes from WebCrypto, which takes no seed.
      return `${args.filter((word) => !word.startsWith('--for=')).join(' ')} ${exitCode}`;
    }
    case 'object':
      return `${observation.change.key} ${observation.change.now?.bytes ?? 'deleted'}`;
    case 'request':
      return `${observation.method} ${observation.path}`;
    case 'snapshot':
    case 'restore':
    case 'crash':
      return observation.type;
  }
}
