import { firstNames } from '../../src/base/first-names.ts';
import type { CalmEnd, Scene } from '../model/scene.ts';
import type { Observation } from '../world/observations.ts';

/**
 * Reports that an invariant is broken.
 * @param kind with the checker's name, it identifies the violation in the list of known ones
 * @param says one sentence for the story
 */
export type Violated = (kind: string, says: string) => void;

/** What a checker does during one history. */
export interface Checks {
  /** Sees each event before the model does. */
  readonly observe?: (observation: Observation) => void;
  /** Runs when the programs have finished what a step began. */
  readonly afterStep?: () => Promise<void> | void;
  /** Runs after the calm phase. */
  readonly atEnd?: (end: CalmEnd) => Promise<void> | void;
}

/**
 * One invariant. It judges by the model and the fakes, and reads only fields, exit codes and keys of what programs
 * print.
 */
export interface Checker {
  readonly name: string;
  /** Whether a violation ends the history, since all that follows would only be its consequence. */
  readonly isFinal?: boolean;
  readonly start: (scene: Scene, violated: Violated) => Checks;
}

/** A few names for a sentence. */
export function some(names: Iterable<string>): string {
  return firstNames([...names], 3);
}
