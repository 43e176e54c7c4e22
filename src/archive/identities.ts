/**
 * Estimates the entities and groups of an identity store. They are packed into encrypted buckets by the hash of their
 * IDs, so only the number and size of the buckets that are not empty show how many there are.
 */

/** What an identity store has. */
export interface IdentityCounts {
  /** The estimated number of entities and groups. See {@link MAX_ESTIMATED_IDENTITIES}. */
  readonly count: number;
  /** The size of the buckets with entities and groups. */
  readonly kilobytes: number;
  /** The clients, keys, roles and other entries that people have made for OIDC. */
  readonly oidcEntries: number;
}

/** Up to this number, the estimate has a standard error below 7 %. Beyond it, nearly all buckets are in use. */
export const MAX_ESTIMATED_IDENTITIES = 500;

const BUCKETS = 256;
/**
 * The largest bucket that counts as empty. An empty bucket has only its own name, in some 80 bytes. One entity or group
 * adds more than 100.
 */
const MAX_EMPTY_BUCKET_BYTES = 130;

/** Counts the buckets of one identity store. */
export class IdentityCounter {
  readonly #filled = new Map<string, number>();
  #bytes = 0;

  /** @param family distinguishes the buckets of entities from those of groups */
  add(family: string, bytes: number): void {
    if (bytes <= MAX_EMPTY_BUCKET_BYTES) return;
    this.#filled.set(family, (this.#filled.get(family) ?? 0) + 1);
    this.#bytes += bytes;
  }

  /** The estimate so far, by linear counting: n random IDs leave the share exp(-n / 256) of the buckets empty. */
  get counts(): Omit<IdentityCounts, 'oidcEntries'> {
    const estimate = (filled: number): number => BUCKETS * Math.log(BUCKETS / Math.max(1, BUCKETS - filled));
    const count = this.#filled.values().reduce((sum, filled) => sum + estimate(filled), 0);
    return { count: Math.round(count), kilobytes: Math.ceil(this.#bytes / 1_000) };
  }
}
