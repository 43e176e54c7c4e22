import { RETENTION_SETTINGS } from '../../api/retention-settings.ts';
import { type Setting, SETTINGS } from '../../api/settings.ts';

/**
 * Whether a flag or a key of the configuration file is a retention rule, or was meant as one.
 * @param key without dashes in front
 */
export function isMeantAsRule(key: string): boolean {
  const nearest = nearestTo(key);
  return (
    /^(keep|pin(s|ned)?|max|min|retain|retention)([-_A-Z]|$)/.test(key) ||
    Object.values(RETENTION_SETTINGS).some(({ flag }) => flag === nearest)
  );
}

/** Similarity, from 0 to 1, from which a key counts as a typo of another. */
const MIN_SIMILARITY = 0.5;

/** The known key that is most similar to an unknown one, by its own name or that of its variable. */
export function nearestTo(given: string): string | undefined {
  const scores = Object.values<Setting<unknown>>(SETTINGS)
    .filter((setting) => setting !== SETTINGS.config)
    .map(({ flag, env }) => ({
      key: flag,
      score: Math.max(similarity(given, flag), similarity(given, env)),
    }));
  const [best] = scores.sort((a, b) => b.score - a.score);
  return best !== undefined && best.score >= MIN_SIMILARITY ? best.key : undefined;
}

/** The share of all pairs of neighbouring letters that two texts have in common. */
function similarity(one: string, other: string): number {
  const pairsOf = (text: string): Set<string> => {
    const letters = text.toLowerCase().replace(/[^a-z]/g, '');
    return new Set(Array.from({ length: Math.max(0, letters.length - 1) }, (_, at) => letters.slice(at, at + 2)));
  };
  const [a, b] = [pairsOf(one), pairsOf(other)];
  return (2 * a.intersection(b).size) / Math.max(1, a.size + b.size);
}
