/**
 * Matches storage keys against patterns. A backup does this for each key, so a key that does not match allocates
 * nothing.
 */

/** Whether `key` has these bytes at an index. Unlike `subarray`, it allocates nothing. */
export function hasAt(key: Buffer, part: Buffer, at = 0): boolean {
  if (key.length < at + part.length) return false;
  for (let index = part.length - 1; index >= 0; index -= 1) {
    if (key[at + index] !== part[index]) return false;
  }
  return true;
}

/** What a pattern may end with, besides `*`. */
const PLACEHOLDERS: Readonly<Record<string, RegExp>> = {
  '<uuid>': /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/,
  '<hash>': /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/,
  '<number>': /^\d{1,3}$/,
  '<name>': /^[^/]+$/,
};

interface Matcher {
  readonly pattern: string;
  readonly prefix: Buffer;
  readonly rest: RegExp | 'any' | 'none';
}

/**
 * A set of patterns. Each is a whole key, or a prefix and then `*`, `<uuid>`, `<hash>` (SHA-1 or SHA-256 in hex),
 * `<number>` or `<name>`.
 */
export class KeyPatterns {
  readonly #byStart: ReadonlyMap<number, readonly Matcher[]>;

  constructor(patterns: readonly string[]) {
    const matchers = [...new Set(patterns)].map(matcherOf).sort((a, b) => b.prefix.length - a.prefix.length);
    this.#byStart = Map.groupBy(matchers, ({ prefix }) => startOf(prefix, 0));
  }

  /** The pattern that matches `key` from an index on. Of several, the one with the longest prefix. */
  match(key: Buffer, at: number): string | undefined {
    const matchers = this.#byStart.get(startOf(key, at));
    if (matchers === undefined) return undefined;
    for (const { pattern, prefix, rest } of matchers) {
      const end = at + prefix.length;
      if ((rest === 'none' && key.length !== end) || !hasAt(key, prefix, at)) continue;
      if (typeof rest === 'string' || rest.test(key.toString('latin1', end))) return pattern;
    }
    return undefined;
  }
}

/**
 * The two bytes of a key at an index, as one number. Two bytes rule out most keys: many patterns share their first with
 * common names. Every prefix has at least two.
 */
function startOf(key: Buffer, at: number): number {
  return (key[at] ?? 0) * 256 + (key[at + 1] ?? 0);
}

function matcherOf(pattern: string): Matcher {
  const [prefix = '', ending = ''] = pattern.split(/(?=[*<])/);
  return {
    pattern,
    prefix: Buffer.from(prefix),
    rest: PLACEHOLDERS[ending] ?? (ending === '*' ? 'any' : 'none'),
  };
}
