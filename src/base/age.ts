const UNITS: readonly (readonly [name: string, milliseconds: number])[] = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
];

/** How long ago a time is, in one unit: `3 h`, `12 min`, `5 s`. */
export function ageOf(time: string, now: Date): string {
  const age = Math.max(0, now.getTime() - Date.parse(time));
  // Use a unit only from two on: `1 h` could mean almost two.
  const [name, length] = UNITS.find(([, unit]) => age >= 2 * unit) ?? ['s', 1_000];
  return `${Math.floor(age / length)} ${name}`;
}
