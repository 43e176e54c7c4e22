/** Counts what lasts: user data that the server never removes by itself. Only a fall of these counts is a loss. */
import type { EngineKind } from './engine-kinds.ts';
import { IDENTITY_BUCKETS, type Layout, LAYOUTS, OIDC_DATA, ONE_TIME_PASSWORD, WAL_ENTRY } from './engine-layouts.ts';
import { SALT, STORED } from './engine-storage.ts';
import { IdentityCounter, type IdentityCounts } from './identities.ts';
import { digestOfKeyName, MAX_KEY_DIGESTS } from './key-digests.ts';
import { KeyPatterns } from './key-patterns.ts';

/** What lasts of one secrets engine. */
export interface LastingContents {
  /** The kind of the engine; absent if the keys do not show it. */
  readonly kind?: EngineKind;
  /** Entries that last, or keys of transit; 0 without user data. */
  readonly lasting: number;
  /** The private keys of a transit, PKI or SSH engine; absent if there are none. */
  readonly keys?: number;
  /**
   * The sorted digests of those keys that have names of their own, in one string. Absent without keys, and with more
   * than {@link MAX_KEY_DIGESTS}.
   */
  readonly keyDigests?: string;
  /** Only for an identity store with user data. */
  readonly identities?: IdentityCounts;
}

/** What a manifest lists of an engine. */
export interface Listable extends LastingContents {
  readonly id: string;
  readonly secrets?: number;
  readonly versions?: number;
}

/**
 * The length of the second UUID, below which KV version 2 stores everything. It is also the index of the slash after
 * that UUID.
 */
export const UUID_LENGTH = 36;

const patternsOf = ({ data, settings, uncounted }: Layout): string[] => [...data, ...settings, ...uncounted];
const ENGINE_KEYS = new KeyPatterns([WAL_ENTRY, ...LAYOUTS.flatMap(patternsOf)]);

/** The patterns of private keys with a name or UUID. The one key at a fixed place gets those in a migration. */
const NAMED_KEYS = new Set(LAYOUTS.flatMap(({ privateKeys = [] }) => privateKeys.filter((each) => each.includes('<'))));

const KV2_EVIDENCE = ['/upgrading', '/policy/metadata'];
/** What KV version 2 stores after its UUID, besides secrets. */
const KV2_OWN = [...KV2_EVIDENCE, '/archive/metadata', '/config', '/salt'];
const KV2_KEYS = new KeyPatterns(KV2_OWN);

/** The most names of `archive/` and `policy/` that are compared, which bounds memory. */
const SAMPLED_NAMES = 64;

/** Infers the kind of one engine from its keys, and counts what lasts of them. */
export class LastingCounter {
  readonly #matches = new Map<string, number>();
  readonly #archives: string[] = [];
  readonly #digests = new Map<string, string[]>();
  readonly #identities = new IdentityCounter();
  #pairs = 0;

  /**
   * Takes the next key, in sorted order. Secrets of KV version 2 and certificates may be left out.
   * @param at where the engine's own part of the key begins
   * @param bytes the size of its encrypted value
   */
  add(key: Buffer, at: number, bytes: number): void {
    const pattern = ENGINE_KEYS.match(key, at) ?? KV2_KEYS.match(key, at + UUID_LENGTH);
    if (pattern === undefined) return;
    if (IDENTITY_BUCKETS.includes(pattern)) this.#identities.add(pattern, bytes);
    const earlier = this.#count(pattern);
    this.#matches.set(pattern, earlier + 1);
    if (NAMED_KEYS.has(pattern)) this.#addDigest(pattern, key, at);
    if (earlier >= SAMPLED_NAMES || (pattern !== STORED.transit.archive && pattern !== STORED.transit.key)) return;
    const name = key.toString('latin1', at + pattern.indexOf('<'));
    if (pattern === STORED.transit.archive) this.#archives.push(name);
    else if (this.#archives.includes(name)) this.#pairs += 1;
  }

  /**
   * What lasts of the keys so far.
   * @param entries all keys of the engine, also those that were left out
   */
  contents(entries: number): LastingContents {
    if (this.#count(...KV2_EVIDENCE) > 0)
      return { kind: 'kv2', lasting: entries > this.#count(...KV2_OWN) ? entries : 0 };
    const settled = entries - this.#count(WAL_ENTRY);
    const layout = LAYOUTS.find((each) => this.#isOf(each, settled));
    if (layout === undefined)
      return { lasting: settled - (this.#matches.has(SALT) ? this.#count(ONE_TIME_PASSWORD) : 0) };
    return this.#contentsOf(layout);
  }

  #addDigest(pattern: string, key: Buffer, at: number): void {
    const digests = this.#digests.get(pattern) ?? [];
    if (digests.length < MAX_KEY_DIGESTS) digests.push(digestOfKeyName(key, at));
    this.#digests.set(pattern, digests);
  }

  #contentsOf({ kind, data, settings, privateKeys = [] }: Layout): LastingContents {
    if (this.#count(...data) === 0) return { kind, lasting: 0 };
    const keys = Math.max(0, ...privateKeys.map((pattern) => this.#count(pattern)));
    const digests = privateKeys.flatMap((pattern) => this.#digests.get(pattern) ?? []);
    return {
      kind,
      lasting: this.#count(...data, ...settings),
      ...(keys > 0 && { keys }),
      ...(keys > 0 && keys <= MAX_KEY_DIGESTS && { keyDigests: digests.sort().join('') }),
      ...(kind === 'identity' && {
        identities: { ...this.#identities.counts, oidcEntries: this.#count(...OIDC_DATA) },
      }),
    };
  }

  #isOf(layout: Layout, entries: number): boolean {
    const names = Math.min(
      SAMPLED_NAMES,
      Math.max(this.#count(STORED.transit.archive), this.#count(STORED.transit.key)),
    );
    return layout.isShown({
      has: (pattern) => this.#matches.has(pattern),
      hasNoOthers: this.#count(...patternsOf(layout)) === entries,
      // Half is enough: a snapshot can fall between the two writes of a key, and must not double the count then.
      hasKeyPairs: this.#pairs > 0 && this.#pairs * 2 >= names,
    });
  }

  #count(...patterns: readonly string[]): number {
    return patterns.reduce((sum, pattern) => sum + (this.#matches.get(pattern) ?? 0), 0);
  }
}

/** Whether a key lasts, by its part from an index on. */
export type LastingTest = (key: Buffer, at: number) => boolean;

const BUILT_IN_POLICIES = new KeyPatterns(['control-group', 'default', 'default-ceiling', 'response-wrapping']);
/** The keys of the user data of auth methods. `struct/map/` has the teams and users of GitHub. */
const AUTH_DATA = new KeyPatterns(['role/*', 'roles/*', 'cel/role/*', 'user/*', 'group/*', 'cert/*', 'struct/map/*']);

const isAuthData: LastingTest = (key, at) => AUTH_DATA.match(key, at) !== undefined;
const SYSTEM_FOLDERS = new Map<string, LastingTest>([
  ['policy', (key, at) => BUILT_IN_POLICIES.match(key, at) === undefined],
  ['password_policy', () => true],
  ['token', isAuthData],
]);

/** The first two segments of a key within its namespace. */
interface Place {
  readonly area: string | undefined;
  readonly name: string;
  /** Whether more segments follow. */
  readonly isFolder: boolean;
}

/** The test for the keys of a folder outside of secrets engines; undefined if none of them counts. */
export function lastingTestOf({ area, name, isFolder }: Place): LastingTest | undefined {
  if (!isFolder) return undefined;
  if (area === 'auth') return isAuthData;
  return area === 'sys' ? SYSTEM_FOLDERS.get(name) : undefined;
}
