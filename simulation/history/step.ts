import * as fc from 'fast-check';
import type { Scene } from '../model/scene.ts';
import type { Site } from '../world/site.ts';

/** One event of a history, as plain data: its kind, and its parameters. */
export interface HistoryStep {
  readonly do: string;
  readonly [parameter: string]: unknown;
}

/** What a step has done, as a sentence; undefined if it could do nothing in this state. */
type Told = string | undefined;

/** A kind of event. */
export interface StepKind<S extends Site = Site> {
  readonly name: string;
  /** Whether it is part of ordinary life, which must raise no alarm. */
  readonly isOrdinary: boolean;
  /** Whether it does nothing unless another step has given it a cause. Every history may have it. */
  readonly isReaction: boolean;
  /** How often it comes, relative to others. */
  readonly weight: number;
  readonly arbitrary: fc.Arbitrary<HistoryStep>;
  readonly run: (scene: Scene<S>, step: HistoryStep) => Promise<Told> | Told;
}

interface Definition<S extends Site, P> {
  readonly isOrdinary?: boolean;
  readonly isReaction?: boolean;
  readonly weight?: number;
  readonly parameters?: { readonly [Name in keyof P]: fc.Arbitrary<P[Name]> };
  readonly run: (scene: Scene<S>, parameters: P) => Promise<Told> | Told;
}

/** Returns a function that defines kinds of steps for a site. */
export function stepsFor<S extends Site>(): <P>(name: string, definition: Definition<S, P>) => StepKind<S> {
  return (name, { isOrdinary = false, isReaction = false, weight = 2, parameters, run }) => ({
    name,
    isOrdinary,
    isReaction,
    weight,
    arbitrary: fc.record({ do: fc.constant(name), ...parameters }, { noNullPrototype: true }),
    run: run as StepKind<S>['run'],
  });
}

/** One of these values. A failure is shrunk towards the first. */
export function oneOf<const T>(...values: T[]): fc.Arbitrary<T> {
  return fc.constantFrom(...values);
}

/** `3 secrets`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
