/** Guesses which name a user has meant. */

/** The flags and settings that make a program check less, keep less, or ask less. No guess leads to one of them. */
const WEAKENING =
  /^(?:--)?(?:allow-|skip-|without-|ignore-|insecure-|delete-)|^(?:--)?(?:force|yes|overwrite|reset|test|take-over|emergency|accepted-backup|keep-lost-for|abandoned-after)$/;

/** Whether a flag or a setting, with or without its dashes, weakens a guard. */
export function weakensGuard(name: string): boolean {
  return WEAKENING.test(name);
}

/** A name without its case and its separators, which are no part of a guess. */
export function lettersOf(text: string): string {
  return text.toLowerCase().replace(/[^a-z0-9]/g, '');
}

/** The share of all pairs of neighbouring letters that two texts have in common, from 0 to 1. */
export function likeness(one: string, other: string): number {
  const pairsOf = (text: string): Set<string> => {
    const letters = lettersOf(text);
    return new Set(Array.from({ length: Math.max(0, letters.length - 1) }, (_, at) => letters.slice(at, at + 2)));
  };
  const a = pairsOf(one);
  const b = pairsOf(other);
  return (2 * a.intersection(b).size) / Math.max(1, a.size + b.size);
}

/** An error of commander without its guess, if that has a flag which weakens a guard. */
export function withoutWeakeningGuess(error: string): string {
  return error.replace(/\n\(Did you mean .*\?\)/, (guess) =>
    guess.match(/--[\w-]+/g)?.some(weakensGuard) ? '' : guess,
  );
}
