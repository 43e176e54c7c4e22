import { STEP_KINDS } from '../history/history.ts';
import { SITUATIONS } from '../model/scene.ts';
import type { SearchResult } from '../run/search.ts';

const row = (figures: readonly (number | string)[], name: string): string =>
  `${figures.map((figure) => String(figure).padStart(9)).join('')}  ${name}`;

/** How often each kind of step and situation occurred, the rarest first. A zero shows where the generator is blind. */
export function describeReach({ counts }: SearchResult): string[] {
  const steps = Object.entries(STEP_KINDS).map(([site, kinds]) => kinds.map(({ name }) => `${site}: ${name}`));
  return [...steps, SITUATIONS].flatMap((names) => {
    const counted = names.map((name) => [counts.get(name) ?? 0, name] as const).sort(([a], [b]) => a - b);
    return [...counted.map(([count, name]) => row([count], name)), ''];
  });
}

/** The violations in the order in which they were found. */
export function describeFindings({ findings }: SearchResult): string[] {
  const rows = [...findings].map(([id, { count, events, history }]) => row([count, events, history.seed], id));
  return rows.length === 0 ? [] : [row(['histories', 'first at', 'seed'], 'violation'), ...rows, ''];
}

/** The last line of a search. */
export function describeTotals(result: SearchResult, firstSeed: number, processorSeconds: number): string {
  const { histories, events, fingerprint } = result;
  const speed = `${Math.round(events / processorSeconds)} events per processor second`;
  return `${events} events in ${histories} histories from the seed ${firstSeed}, ${speed}, fingerprint ${fingerprint}`;
}
