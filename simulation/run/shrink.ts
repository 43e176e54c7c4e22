import * as fc from 'fast-check';
import { anyHistory, type SimulatedHistory } from '../history/history.ts';
import { type Case, isKnown } from './cases.ts';
import type { Player } from './threads.ts';

/**
 * A history with the same violation that no known case excuses, from which no step can be removed, and whose parameters
 * are as simple as they can be.
 * @param isLate once it is true, the result is the shortest history until then
 */
export async function shrink(
  player: Player,
  history: SimulatedHistory,
  { id, known }: { readonly id: string; readonly known: readonly Case[] },
  isLate: () => boolean,
): Promise<SimulatedHistory> {
  const results = new Map<string, boolean>();
  const fails = async (candidate: SimulatedHistory): Promise<boolean> => {
    if (isLate()) return false;
    const key = JSON.stringify(candidate);
    const result =
      results.get(key) ??
      (await player.play(candidate, { until: id })).violations.some((one) => one.id === id && !isKnown(one, known));
    results.set(key, result);
    return result;
  };
  return withoutSteps(await withSimplerParameters(await withoutSteps(history, fails), fails), fails);
}

type Fails = (candidate: SimulatedHistory) => Promise<boolean>;

async function withSimplerParameters(history: SimulatedHistory, fails: Fails): Promise<SimulatedHistory> {
  let best = history;
  const property = fc.property(anyHistory(history), async (candidate) => {
    if (!(await fails(candidate))) return true;
    best = candidate;
    return false;
  });
  // It rejects when it has shrunk the example as far as it can.
  await fc.assert(property, { examples: [[history]], numRuns: 1 }).catch(() => undefined);
  return best;
}

/** Removes ever smaller runs of steps. fast-check would try each parameter first, and a try takes up to seconds. */
async function withoutSteps(history: SimulatedHistory, fails: Fails): Promise<SimulatedHistory> {
  let best = history;
  for (let size = Math.ceil(best.steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let end = best.steps.length; end > 0; end -= size) {
      const candidate = {
        ...best,
        steps: best.steps.toSpliced(Math.max(0, end - size), Math.min(size, end)),
      };
      if (await fails(candidate)) best = candidate;
    }
  }
  return best;
}
