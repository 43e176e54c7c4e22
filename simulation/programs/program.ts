import { createRequire } from 'node:module';
import { compileFunction } from 'node:vm';
import type { Random } from '../../src/base/testing/oracle.ts';
import type { SimulatedClock } from '../machine/clock.ts';
import { following, HARMLESS, outsideModules } from './node-modules.ts';
import { Exit, nodeProcess } from './node-process.ts';
import type { Host } from './outside.ts';
import { timeGlobals, timeModules } from './time-and-chance.ts';

/** All that is passed to a program: its process, the world's clock and randomness, and what it can reach. */
export interface Run extends Host {
  readonly clock: SimulatedClock;
  readonly random: Random;
  /** Gets an error that the program did not handle. */
  readonly crashed: (error: unknown) => void;
}

const requireReal = createRequire(import.meta.url);

/** The modules of a program, loaded once. They keep no state, so one process after the other can use them. */
class Instance {
  #current: (Run & { readonly node: NodeJS.Process }) | undefined;
  readonly #load: () => () => Promise<void>;
  #main: (() => Promise<void>) | undefined;

  constructor(name: string, code: string) {
    const current = (): Run & { readonly node: NodeJS.Process } => {
      if (this.#current === undefined) throw new Error(`${name} runs outside of a process`);
      return this.#current;
    };
    const process = following(() => current().node);
    const modules: Record<string, unknown> = { process, ...timeModules(current), ...outsideModules(current) };
    const require = (id: string): unknown => {
      const bare = id.replace(/^node:/, '');
      if (bare in modules || HARMLESS.test(bare)) return modules[bare] ?? requireReal(id);
      throw new Error(`the simulation lacks the module ${id}`);
    };
    const module = { exports: {} as { main: () => Promise<void> } };
    const parameters = { ...timeGlobals(current), process, require, module, simulatedHost: current };
    this.#load = () => {
      Reflect.apply(
        compileFunction(code, Object.keys(parameters), { filename: name }),
        undefined,
        Object.values(parameters),
      );
      return module.exports.main;
    };
  }

  /** Whether a process may start on it. The code of one that has just ended may still be unwinding. */
  isFreeFor({ clock }: Run): boolean {
    const last = this.#current;
    return last?.clock !== clock || (last.process.hasEnded && clock.now() > this.#ended);
  }

  /** When the last process ended, in milliseconds since the epoch. */
  #ended = 0;

  start(run: Run): void {
    const { process, clock, crashed } = run;
    const node = nodeProcess(process);
    this.#current = { ...run, node };
    process.onEnd(() => (this.#ended = clock.now()));
    this.#main ??= this.#load();
    this.#main().then(
      () => process.end(Number(node.exitCode ?? 0)),
      (error: unknown) => {
        if (!(error instanceof Exit)) crashed(error);
        process.end(1);
      },
    );
  }
}

/**
 * One of our programs. Its bundle is a function that gets `Date`, `setTimeout`, `process`, `require` and their like as
 * parameters, so it runs unchanged, and nothing global is patched.
 */
export class Program {
  readonly #name: string;
  readonly #code: string;
  readonly #instances: Instance[] = [];

  /** @param code from `bundleProgram` */
  constructor(name: string, code: string) {
    this.#name = name;
    this.#code = code;
  }

  /** Runs it as a process, which ends when the program does. Only one world can run at a time. */
  start(run: Run): void {
    const instance = this.#instances.find((one) => one.isFreeFor(run)) ?? new Instance(this.#name, this.#code);
    if (!this.#instances.includes(instance)) this.#instances.push(instance);
    instance.start(run);
  }
}
