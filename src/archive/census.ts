import { STORED } from './engine-storage.ts';
import { ExternalKeys } from './external-keys.ts';
import { hasAt } from './key-patterns.ts';
import {
  type LastingContents,
  LastingCounter,
  type LastingTest,
  lastingTestOf,
  type Listable,
  UUID_LENGTH,
} from './lasting.ts';

/** What one secrets engine has stored. */
export interface EngineContents extends LastingContents {
  /** The mount's `uuid` in `sys/mounts`. */
  readonly id: string;
  /** Storage ID of its namespace; absent in the root namespace. */
  readonly namespace?: string;
  /** Whether its namespace has a seal of its own. */
  readonly sealable: boolean;
  /** All its entries. */
  readonly entries: number;
  /** Entries that are certificates issued by a PKI engine. A tidy removes them. */
  readonly certificates: number;
  /** Secrets of a KV engine of version 2; 0 for other engines. */
  readonly secrets: number;
  /** Versions of these secrets that are not destroyed. */
  readonly versions: number;
}

/** Totals of `state.bin`. Tokens, leases and cubbyholes are not counted. */
export interface StateContents {
  readonly entries: number;
  /** Secrets engines that have stored something. */
  readonly mounts: number;
}

/** What has an ID besides engines and keys. */
export const ID_KINDS = ['authMethods', 'namespaces'] as const;
/** One of {@link ID_KINDS}. */
export type IdKind = (typeof ID_KINDS)[number];

/** The UUIDs of the auth methods that have stored anything, and of all namespaces. */
export type StoredIds = Readonly<Record<IdKind, readonly string[]>>;

/** The most auth methods, and namespaces, that are collected. That bounds the size of a manifest. */
export const MAX_IDS = 25_000;
/** The most engines that are listed, which bounds memory. Further engines count in the totals only. */
const MAX_ENGINES = 50_000;

const KEY = /^(?:namespaces\/([^/]+)\/)?(?:([^/]+)\/(?:([^/]+)(\/)?)?)?/;
const ENGINE_ID = /^[\w-]{1,64}$/;
/**
 * Matches the folder of a cubbyhole, which is named by 24 random letters and digits. Hex IDs of that length are user
 * data.
 */
const CUBBYHOLE = /^(?![0-9a-f]{24})[0-9A-Za-z]{24}\//;
/** A name like `CustomerDatabasesProdEU1`. Fewer than one random ID in 10,000 looks like this. */
const WORDS = /^[A-Z]{0,3}[a-z]{3,}(?:[A-Z]{1,3}[a-z]{3,})*[A-Z]{0,3}\d{0,4}\//;
/** Matches the cubbyhole of a token with a custom ID, which is named by a SHA-1. */
const HASHED_CUBBYHOLE = /^[0-9a-f]{40}\//;

const METADATA = Buffer.from('/metadata/');
const VERSIONS = Buffer.from('/versions/');
const CERTS = Buffer.from('certs/');
const REVOKED = Buffer.from('revoked/');
const ISSUERS = Buffer.from('config/issuers');
const CONNECTIONS = Buffer.from(STORED.database.connections);
const ROLES = Buffer.from(STORED.database.roles);
const LEASES = Buffer.from('sys/expire/id/');
/** The part of a lease's path with which engines hand out the credentials of another system. */
const CREDENTIALS = Buffer.from('/creds/');
const STATIC_ROLES = Buffer.from(STORED.database.staticRoles);

/** The mount table that lists an engine. Vault stores each table as one encrypted entry, so there it is unknown. */
type MountTable = 'mounts' | 'local-mounts';

/** Counts the keys of one engine. Its type is encrypted, so it is inferred from the keys. */
class EngineCounter {
  readonly #name: Pick<EngineContents, 'id' | 'namespace' | 'sealable'>;
  readonly #isLocal: boolean;
  readonly #counts = { entries: 0, certificates: 0, secrets: 0, versions: 0 };
  readonly #lasting = new LastingCounter();
  #isCubbyhole: boolean;
  #hasOnlyWords = true;
  #isPki = false;
  #hasConnection = false;
  #hasRoles = false;

  constructor(name: Pick<EngineContents, 'id' | 'namespace' | 'sealable'>, table: MountTable | undefined) {
    this.#name = name;
    this.#isLocal = table === 'local-mounts';
    this.#isCubbyhole = table !== 'mounts';
  }

  /** What the engine has stored; undefined for the cubbyhole engine. */
  get contents(): EngineContents | undefined {
    if (this.#isCubbyhole && !this.#hasOnlyWords) return undefined;
    const counts = { ...this.#counts, ...(!this.#isPki && { certificates: 0 }) };
    const withSecrets = counts.secrets + counts.versions > 0 && {
      lasting: counts.entries - counts.certificates,
    };
    return { ...this.#name, ...counts, ...this.#lasting.contents(counts.entries), ...withSecrets };
  }

  /** Whether it has a connection to another system, and roles for its users. PKI has keys of the same names. */
  get reachesOutside(): boolean {
    return this.#hasConnection && this.#hasRoles && !this.#isPki;
  }

  /** @param at where the engine's own part of the key begins */
  add(key: Buffer, at: number, bytes: number): void {
    this.#counts.entries += 1;
    this.#isCubbyhole &&= this.#addPossibleCubbyhole(key.toString('latin1', at, at + 41));
    const folder = at + UUID_LENGTH;
    if (hasAt(key, VERSIONS, folder)) this.#counts.versions += 1;
    else if (hasAt(key, METADATA, folder)) this.#counts.secrets += 1;
    else if (hasAt(key, CERTS, at) || hasAt(key, REVOKED, at)) this.#counts.certificates += 1;
    else {
      this.#noteType(key, at);
      this.#lasting.add(key, at, bytes);
    }
  }

  #noteType(key: Buffer, at: number): void {
    this.#isPki ||= key.length === at + ISSUERS.length && hasAt(key, ISSUERS, at);
    this.#hasConnection ||= hasAt(key, CONNECTIONS, at);
    this.#hasRoles ||= hasAt(key, ROLES, at) || hasAt(key, STATIC_ROLES, at);
  }

  /** Returns whether a cubbyhole can have this key. */
  #addPossibleCubbyhole(path: string): boolean {
    this.#hasOnlyWords &&= WORDS.test(path);
    return CUBBYHOLE.test(path) || (this.#isLocal && HASHED_CUBBYHOLE.test(path));
  }
}

/** Such a lease also shows an engine whose keys we do not know, such as that of Kubernetes or a plugin. */
const isLeaseOfCredentials = (key: Buffer): boolean => key.includes(CREDENTIALS) && key.includes(LEASES);

/** Counts storage keys, in total and per secrets engine. Keys must come sorted, as they do in a snapshot. */
export class Census {
  readonly #engines: EngineContents[] = [];
  readonly #tables = new Map<string, MountTable>();
  readonly #lasting = { entries: 0, mounts: 0 };
  readonly #ids = { authMethods: new Set<string>(), namespaces: new Set<string>() };
  readonly #externalKeys = new ExternalKeys();
  #entries = 0;
  #mounts = 0;
  #sealableNamespaces = 0;
  #hasStaticRoles = false;
  #reachesOutside = false;
  #lastSealable: string | undefined;
  /** Prefix of the keys that are counted like the last one. */
  #group: Buffer | undefined;
  #engine: EngineCounter | undefined;
  #isData = true;
  #isLasting: LastingTest | undefined;

  /** Totals so far. */
  get contents(): StateContents {
    const open = this.#engine?.contents;
    return { entries: this.#entries + (open?.entries ?? 0), mounts: this.#mounts + (open ? 1 : 0) };
  }

  /** Totals so far of what lasts: in engines, policies and auth methods. `mounts` are the engines with user data. */
  get lasting(): StateContents {
    const open = this.#engine?.contents?.lasting ?? 0;
    return { entries: this.#lasting.entries + open, mounts: this.#lasting.mounts + Math.sign(open) };
  }

  /** Engines so far, without cubbyholes. */
  get engines(): readonly EngineContents[] {
    const open = this.#engine?.contents;
    return open ? [...this.#engines, open] : this.#engines;
  }

  /** Auth methods and namespaces so far. */
  get ids(): StoredIds {
    return { authMethods: [...this.#ids.authMethods], namespaces: [...this.#ids.namespaces] };
  }

  /** The mappings of external keys so far, like one engine for each namespace that has any. */
  get externalKeys(): readonly Listable[] {
    return this.#externalKeys.engines;
  }

  /** Namespaces with a seal of their own. */
  get sealableNamespaces(): number {
    return this.#sealableNamespaces;
  }

  /** Whether an engine has static roles. A secret of KV version 1 in a folder of that name counts too. */
  get hasStaticRoles(): boolean {
    return this.#hasStaticRoles;
  }

  /** Whether an engine manages users of another system, such as a database, or has leased some. */
  get reachesOutside(): boolean {
    return this.#reachesOutside || this.#engine?.reachesOutside === true;
  }

  /**
   * Counts the next key.
   * @param bytes the size of its encrypted value
   */
  add(key: Buffer, bytes = 0): void {
    if (this.#group === undefined || !hasAt(key, this.#group)) this.#beginGroup(key);
    const at = this.#group?.length ?? 0;
    if (this.#engine) this.#addToEngine(this.#engine, key, at, bytes);
    else this.#addOutsideEngines(key);
    if (this.#isLasting?.(key, at) === true) this.#lasting.entries += 1;
    this.#externalKeys.add(key, at);
  }

  #addOutsideEngines(key: Buffer): void {
    if (this.#isData) this.#entries += 1;
    else this.#reachesOutside ||= isLeaseOfCredentials(key);
  }

  #addToEngine(engine: EngineCounter, key: Buffer, at: number, bytes: number): void {
    engine.add(key, at, bytes);
    this.#hasStaticRoles ||= hasAt(key, STATIC_ROLES, at);
  }

  #addId(kind: IdKind, id: string | undefined): void {
    if (id !== undefined && this.#ids[kind].size < MAX_IDS && ENGINE_ID.test(id)) this.#ids[kind].add(id);
  }

  #beginGroup(key: Buffer): void {
    this.#endEngine();
    const [prefix = '', namespace, area, name = '', slash] = KEY.exec(key.toString('latin1', 0, 512)) ?? [];
    const isFolder = slash !== undefined;
    this.#group = isFolder && area !== 'core' ? Buffer.from(prefix, 'latin1') : undefined;
    this.#isData = !(isFolder && /^sys\/(expire|token)$/.test(`${area}/${name}`));
    this.#isLasting = lastingTestOf({ area, name, isFolder });
    this.#addId('namespaces', namespace);
    this.#externalKeys.enter(`${area}/${name}`, namespace);
    if (area === 'core') this.#readCore(namespace, name, key.toString('latin1', prefix.length, 512));
    else if (isFolder) this.#beginMount(namespace, area, name);
  }

  /**
   * Notes whether a namespace has its own seal, and which table lists a mount. `core/` sorts before `logical/`, so both
   * facts are known before an engine begins.
   */
  #readCore(namespace: string | undefined, name: string, rest: string): void {
    if (name === 'keyring' && namespace !== undefined) {
      this.#lastSealable = namespace;
      this.#sealableNamespaces += 1;
    }
    const isMount = name === 'mounts' || name === 'local-mounts';
    if (isMount && this.#tables.size < MAX_ENGINES) this.#tables.set(rest, name);
  }

  #beginMount(namespace: string | undefined, area: string | undefined, id: string): void {
    if (area === 'auth') this.#addId('authMethods', id);
    if (area !== 'logical' || !ENGINE_ID.test(id)) return;
    const sealable = namespace !== undefined && namespace === this.#lastSealable;
    const name = { id, ...(namespace !== undefined && { namespace }), sealable };
    this.#engine = new EngineCounter(name, this.#tables.get(id));
  }

  #endEngine(): void {
    const engine = this.#engine?.contents;
    this.#reachesOutside = this.reachesOutside;
    this.#engine = undefined;
    if (engine === undefined) return;
    this.#entries += engine.entries;
    this.#mounts += 1;
    this.#lasting.entries += engine.lasting;
    this.#lasting.mounts += Math.sign(engine.lasting);
    if (this.#engines.length < MAX_ENGINES) this.#engines.push(engine);
  }
}
