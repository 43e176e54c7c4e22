import { createHash } from 'node:crypto';
import { historyOf, type SimulatedHistory } from '../history/history.ts';
import { type Case, isKnown } from './cases.ts';
import type { Outcome, Violation } from './play.ts';
import type { Player } from './threads.ts';

/** Which histories a search plays. It starts none after the first of its limits. */
export interface SearchOptions {
  readonly firstSeed: number;
  readonly histories: number;
  readonly milliseconds: number;
  /** The default is both. */
  readonly site?: SimulatedHistory['site'] | undefined;
  readonly known: readonly Case[];
}

/** A violation that a search has found. */
export interface Finding {
  /** Its first occurrence, and the history up to there. */
  readonly violation: Violation;
  readonly history: SimulatedHistory;
  readonly isKnown: boolean;
  /** Events of the search until then. */
  readonly events: number;
  /** How many histories had it. */
  count: number;
}

/** What a search has played and found. */
export interface SearchResult {
  histories: number;
  events: number;
  /** The findings by the IDs of their violations. An ID that no known case excuses has NEW after it. */
  readonly findings: Map<string, Finding>;
  /** How often each step and situation occurred. */
  readonly counts: Map<string, number>;
  /** A hash of all histories together. The same seeds give the same hash. */
  fingerprint: string;
}

/**
 * Plays the histories of consecutive seeds. They count in that order, so the result does not depend on the number of
 * cores.
 */
export async function search(player: Player, options: SearchOptions): Promise<SearchResult> {
  const result: SearchResult = {
    histories: 0,
    events: 0,
    findings: new Map(),
    counts: new Map(),
    fingerprint: '',
  };
  const hash = createHash('sha256');
  const end = performance.now() + options.milliseconds;
  const uncounted = new Map<number, readonly [SimulatedHistory, Outcome]>();
  let started = 0;
  const playOneAfterAnother = async (): Promise<void> => {
    while (started < options.histories && performance.now() < end) {
      const index = started++;
      const history = await historyOf(options.firstSeed + index, options.site);
      uncounted.set(index, [history, await player.play(history)]);
      for (let next; (next = uncounted.get(result.histories));) {
        uncounted.delete(result.histories);
        for (const violation of next[1].violations) note(result, violation, next[0], options.known);
        count(result, next[1]);
        hash.update(next[1].fingerprint);
      }
    }
  };
  await Promise.all(Array.from({ length: player.size }, playOneAfterAnother));
  return { ...result, fingerprint: hash.digest('hex').slice(0, 16) };
}

function count(result: SearchResult, { events, counts }: Outcome): void {
  for (const [name, times] of counts) result.counts.set(name, (result.counts.get(name) ?? 0) + times);
  result.histories += 1;
  result.events += events;
}

function note(result: SearchResult, violation: Violation, whole: SimulatedHistory, known: readonly Case[]): void {
  const history = { ...whole, steps: whole.steps.slice(0, violation.steps) };
  const first = {
    violation,
    history,
    isKnown: isKnown(violation, known),
    events: result.events + violation.events,
    count: 0,
  };
  const name = first.isKnown ? violation.id : `${violation.id}  NEW`;
  const finding = result.findings.get(name) ?? first;
  finding.count += 1;
  result.findings.set(name, finding);
}
