/** Seeded property tests: a reproducible random source, and a runner that names the seed of a failing case. */

/** A reproducible source of test input. Not for secrets. */
export class Random {
  #state: number;

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  /** A number in [0, 1), by Mulberry32. */
  float(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), this.#state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }

  /** An integer from `min` to `max`, both included. */
  int(min: number, max: number): number {
    return min + Math.floor(this.float() * (max - min + 1));
  }

  /** True with the given probability. */
  chance(probability = 0.5): boolean {
    return this.float() < probability;
  }

  /** One of `items`, which must not be empty. */
  pick<T>(items: readonly T[]): T {
    if (items.length === 0) throw new RangeError('cannot pick from an empty list');
    return items[this.int(0, items.length - 1)] as T;
  }

  /** From `min` to `max` results of `make`. */
  list<T>(min: number, max: number, make: (index: number) => T): T[] {
    return Array.from({ length: this.int(min, max) }, (_, index) => make(index));
  }

  /** From `min` to `max` code points of `alphabet`, or pieces of it if it is a list. */
  text(alphabet: string | readonly string[], min: number, max: number): string {
    const pieces = Array.from(alphabet);
    return this.list(min, max, () => this.pick(pieces)).join('');
  }

  /** `length` random bytes. */
  bytes(length: number): Buffer {
    const bytes = Buffer.alloc(length);
    for (let at = 0; at < length; at++) bytes[at] = this.int(0, 255);
    return bytes;
  }

  /** `data` cut into non-empty chunks: tiny ones, large ones or a single one. Each is a copy. */
  chunks(data: Uint8Array): Buffer[] {
    // The lower bound keeps the number of chunks in the hundreds.
    const largest = Math.max(this.pick([1, 7, 64, 700, data.length * 2]), Math.ceil(data.length / 256));
    const chunks: Buffer[] = [];
    for (let at = 0; at < data.length;) {
      const end = at + this.int(1, largest);
      chunks.push(Buffer.from(data.subarray(at, end)));
      at = end;
    }
    return chunks;
  }

  /**
   * A copy of `data` with one random edit: a bit flipped, a byte replaced, a range removed, repeated or inserted, or
   * the end cut off. By chance the result can equal `data`.
   * @param data The valid input.
   * @param tokens Text that is meaningful in the format, to be inserted as well as random bytes.
   */
  mutate(data: Uint8Array, tokens: readonly string[] = []): Buffer {
    const at = this.int(0, Math.max(0, data.length - 1));
    const length = this.int(1, this.pick([1, 4, 32]));
    const splice = (removed: number, inserted: Uint8Array): Buffer =>
      Buffer.concat([data.subarray(0, at), inserted, data.subarray(at + removed)]);
    const filler = (): Buffer =>
      tokens.length > 0 && this.chance(0.7) ? Buffer.from(this.pick(tokens), 'latin1') : this.bytes(length);
    return this.pick([
      () => splice(1, Buffer.of((data[at] ?? 0) ^ (1 << this.int(0, 7)))),
      () => splice(1, this.bytes(1)),
      () => splice(length, Buffer.alloc(0)),
      () => splice(0, data.subarray(at, at + length)),
      () => splice(0, filler()),
      () => splice(length, filler()),
      () => Buffer.concat([data, filler()]),
      () => Buffer.from(data.subarray(0, at)),
    ])();
  }
}

/** Reads a non-negative number from the environment. */
function numberFrom(environment: NodeJS.ProcessEnv, name: string): number | undefined {
  const text = environment[name];
  if (text === undefined || text === '') return undefined;
  if (!/^\d+$/.test(text)) throw new Error(`${name} must be a whole number, not ${JSON.stringify(text)}`);
  return Number(text);
}

/**
 * The Jest timeout, in milliseconds, for a test that calls `forAll`. Pass it as the third argument of `test`, or a long
 * run ends at Jest's own timeout.
 */
export function oracleTimeout(environment = process.env): number {
  return ((numberFrom(environment, 'ORACLE_SECONDS') ?? 0) + 400) * 1000;
}

/**
 * Runs `check` on `cases` random sources with the seeds 1, 2, 3 and so on. `ORACLE_SEED` sets the first seed.
 * With `ORACLE_SECONDS` it runs for that long instead, from `ORACLE_SEED` or else from a seed taken from the clock.
 * @returns The number of cases that ran.
 * @throws Error with the seed of the first failing case. With that `ORACLE_SEED`, the case runs first.
 */
export async function forAll(
  cases: number,
  check: (random: Random) => void | Promise<void>,
  environment = process.env,
): Promise<number> {
  const seconds = numberFrom(environment, 'ORACLE_SECONDS');
  const first = numberFrom(environment, 'ORACLE_SEED') ?? (seconds === undefined ? 1 : Date.now() % 2 ** 32);
  const deadline = performance.now() + (seconds ?? 0) * 1000;
  let done = 0;
  do {
    try {
      await check(new Random(first + done));
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw new Error(`Failed with ORACLE_SEED=${first + done}: ${reason}`, { cause: error });
    }
    done++;
  } while (seconds === undefined ? done < cases : performance.now() < deadline);
  if (seconds !== undefined) process.stderr.write(`${done} cases passed from ORACLE_SEED=${first}\n`);
  return done;
}
