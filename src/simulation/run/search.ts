import { createHash } from 'node:crypto';
import { type History, historyOf } from '../history/history.ts';
import type { Programs } from '../programs/programs.ts';
import { play, type Violation } from './play.ts';

/** Which histories a search plays. It ends at the first of its limits. */
export interface SearchOptions {
  readonly firstSeed: number;
  readonly histories: number;
  readonly milliseconds: number;
  /** The default is both. */
  readonly site?: History['site'] | undefined;
}

/** A violation that a search has found. */
export interface Finding {
  /** Its first occurrence, and the history up to there. */
  readonly violation: Violation;
  readonly history: History;
  /** Events of the search until then. */
  readonly events: number;
  /** How many histories had it. */
  count: number;
}

/** What a search has played and found. */
export interface SearchResult {
  histories: number;
  events: number;
  readonly findings: Map<string, Finding>;
  /** How often each step and situation occurred. */
  readonly counts: Map<string, number>;
  /** Of all histories together. The same seeds give the same. */
  fingerprint: string;
}

/** Plays the histories of consecutive seeds. */
export async function search(programs: Programs, options: SearchOptions): Promise<SearchResult> {
  const result: SearchResult = {
    histories: 0,
    events: 0,
    findings: new Map(),
    counts: new Map(),
    fingerprint: '',
  };
  const hash = createHash('sha256');
  const end = performance.now() + options.milliseconds;
  while (result.histories < options.histories && performance.now() < end) {
    const history = await historyOf(options.firstSeed + result.histories, options.site);
    const { violations, events, counts, fingerprint } = await play(programs, history).catch(
      (cause: unknown) => {
        throw new Error(`the simulation itself has failed with the seed ${history.seed}`, { cause });
      },
    );
    for (const violation of violations) note(result, violation, history);
    for (const [name, count] of counts) result.counts.set(name, (result.counts.get(name) ?? 0) + count);
    result.histories += 1;
    result.events += events;
    hash.update(fingerprint);
  }
  return { ...result, fingerprint: hash.digest('hex').slice(0, 16) };
}

function note({ findings, events }: SearchResult, violation: Violation, whole: History): void {
  const history = { ...whole, steps: whole.steps.slice(0, violation.steps) };
  const finding = findings.get(violation.id) ?? {
    violation,
    history,
    events: events + violation.events,
    count: 0,
  };
  finding.count += 1;
  findings.set(violation.id, finding);
}
