/** Writes KV engines as builtin/logical/kv of OpenBao does. */
import { createHash, createHmac, createSecretKey, hkdfSync, type KeyObject } from 'node:crypto';
import { posix } from 'node:path';
import { field, varint } from '../../archive/testing/entries.ts';
import { encrypt, NONCE_BYTES, uuidFrom } from './ciphers.ts';
import { type Storage, WRITTEN_AT } from './storage.ts';

/** The values of a secret, or the text of their JSON. */
export type Data = Readonly<Record<string, unknown>> | string;

/** One version of a secret. Times are in RFC 3339, in UTC, with up to nine decimals. */
export interface Version {
  /** The values. Without them, the version is destroyed. */
  readonly data?: Data | undefined;
  readonly created?: string | undefined;
  readonly deleted?: string | undefined;
}

/** What both an engine and a secret can set. */
export interface Settings {
  readonly maxVersions?: number | undefined;
  readonly casRequired?: boolean | undefined;
  readonly deleteAfterSeconds?: number | undefined;
}

/** The settings of a secret. */
export interface SecretSettings extends Settings {
  readonly customMetadata?: Readonly<Record<string, string>> | undefined;
  /** The number of the first version that is left; 1 by default. */
  readonly firstVersion?: number | undefined;
  /** When the secret was created; by default with that version. */
  readonly created?: string | undefined;
}

/** Where a folder of metadata is stored, and the keys of the names in it. */
interface Folder {
  readonly path: string;
  readonly cipherKey: KeyObject;
  readonly nonceKey: KeyObject;
}

/** A KV engine of version 1. */
export class Kv1 {
  readonly #storage: Storage;
  /** The folder of its entries, with a trailing slash. */
  readonly prefix: string;

  constructor(storage: Storage, prefix: string) {
    this.#storage = storage;
    this.prefix = prefix;
  }

  /** Stores a secret. */
  put(name: string, data: Data): void {
    this.#storage.put(this.prefix + name, jsonOf(data));
  }
}

/** A KV engine of version 2. */
export class Kv2 {
  readonly #storage: Storage;
  /** The folder of its entries, with both UUIDs and a trailing slash. */
  readonly prefix: string;
  readonly #salt: string;
  readonly #nameKey: Buffer;
  readonly #folders = new Map<string, Folder>();

  /**
   * Opens an engine. A server makes its salt and its key only at the first write, so they are made here if they are
   * missing.
   */
  constructor(storage: Storage, prefix: string) {
    this.#storage = storage;
    this.prefix = prefix;
    if (!storage.entries.has(`${prefix}upgrading`)) this.setUpgraded(true);
    if (!storage.entries.has(`${prefix}salt`)) storage.put(`${prefix}salt`, uuidFrom(storage.bytes));
    if (!storage.entries.has(`${prefix}policy/metadata`)) this.#createNameKey();
    this.#salt = storage.get(`${prefix}salt`).toString();
    const policy = JSON.parse(storage.get(`${prefix}policy/metadata`).toString()) as {
      keys: { 1: { key: string } };
    };
    this.#nameKey = Buffer.from(policy.keys[1].key, 'base64');
  }

  /** Records whether the upgrade from version 1 has ended. Every new engine goes through it. */
  setUpgraded(done: boolean): void {
    this.#storage.put(`${this.prefix}upgrading`, Buffer.concat([timeField(1, WRITTEN_AT), numberField(2, done)]));
  }

  /** Stores the engine's `config`. */
  configure({ maxVersions, casRequired, deleteAfterSeconds }: Settings): void {
    const fields = [numberField(1, maxVersions), numberField(2, casRequired), durationField(3, deleteAfterSeconds)];
    this.#storage.put(`${this.prefix}config`, Buffer.concat(fields));
  }

  /** Stores a secret's metadata and its versions, the oldest first. */
  put(name: string, versions: readonly Version[], settings: SecretSettings = {}): void {
    const { firstVersion = 1 } = settings;
    for (const [at, { data, created = WRITTEN_AT }] of versions.entries()) {
      const path = this.versionPath(name, firstVersion + at);
      if (data === undefined) this.#storage.entries.delete(path);
      else this.#storage.put(path, Buffer.concat([field(1, jsonOf(data)), timeField(2, created)]));
    }
    this.#storage.put(this.metadataPath(name), keyMetadata(name, versions, settings));
  }

  /** Where a version is stored. */
  versionPath(name: string, version: number): string {
    const hash = createHash('sha256').update(`${this.#salt}${name}|${version}`).digest('hex');
    return `${this.prefix}versions/${hash.slice(0, 3)}/${hash.slice(3)}`;
  }

  /** Where a secret's metadata is stored: each part of its name is encrypted, under keys derived from its folder. */
  metadataPath(name: string): string {
    const clean = posix.join('/', name, '.');
    const { path, cipherKey, nonceKey } = this.#folder(posix.dirname(clean));
    const part = Buffer.from(posix.basename(clean));
    const nonce = createHmac('sha256', nonceKey).update(part).digest().subarray(0, NONCE_BYTES);
    const encrypted = Buffer.concat([nonce, encrypt(cipherKey, nonce, part)]);
    return `${path}/${base62(Buffer.from(`1:${encrypted.toString('base64')}`))}`;
  }

  #folder(name: string): Folder {
    const known = this.#folders.get(name);
    if (known !== undefined) return known;
    const context = posix.join(posix.basename(this.prefix), 'metadata', name, '.');
    const keys = Buffer.from(hkdfSync('sha256', this.#nameKey, '', context, 64));
    const folder = {
      path: name === '/' ? `${this.prefix}metadata` : this.metadataPath(name),
      cipherKey: createSecretKey(keys.subarray(0, 32)),
      nonceKey: createSecretKey(keys.subarray(32)),
    };
    this.#folders.set(name, folder);
    return folder;
  }

  #createNameKey(): void {
    const key = {
      key: this.#storage.bytes(32).toString('base64'),
      hmac_key: this.#storage.bytes(32).toString('base64'),
      time: WRITTEN_AT,
      convergent_version: 3,
      creation_time: Date.parse(WRITTEN_AT) / 1_000,
    };
    const policy = {
      name: 'metadata',
      keys: { 1: key },
      derived: true,
      kdf: 1,
      convergent_encryption: true,
      min_decryption_version: 1,
      min_encryption_version: 0,
      latest_version: 1,
      archive_version: 1,
      convergent_version: -1,
      type: 0,
      version_template: '{{version}}:',
      storage_prefix: posix.basename(this.prefix),
    };
    this.#storage.put(`${this.prefix}archive/metadata`, JSON.stringify({ keys: [{ key: null }, key] }));
    this.#storage.put(`${this.prefix}policy/metadata`, JSON.stringify(policy));
  }
}

function keyMetadata(name: string, versions: readonly Version[], settings: SecretSettings): Buffer {
  const { firstVersion = 1, customMetadata = {} } = settings;
  const states = versions.map(({ data, created = WRITTEN_AT, deleted }, at) => {
    const state = [timeField(1, created), timeField(2, deleted), numberField(3, data === undefined)];
    return field(2, Buffer.concat([numberField(1, firstVersion + at), field(2, Buffer.concat(state))]));
  });
  return Buffer.concat([
    field(1, name),
    ...states,
    numberField(3, firstVersion + versions.length - 1),
    numberField(4, firstVersion > 1 ? firstVersion : 0),
    timeField(5, settings.created ?? versions[0]?.created ?? WRITTEN_AT),
    timeField(6, versions.at(-1)?.created ?? WRITTEN_AT),
    numberField(7, settings.maxVersions),
    numberField(8, settings.casRequired),
    durationField(9, settings.deleteAfterSeconds),
    ...Object.entries(customMetadata).map(([key, value]) => field(10, Buffer.concat([field(1, key), field(2, value)]))),
  ]);
}

function jsonOf(data: Data): string {
  return typeof data === 'string' ? data : JSON.stringify(data);
}

const NOTHING = Buffer.alloc(0);

/** A varint field. It is empty for zero and false, which protobuf leaves out. */
function numberField(number: number, value: number | boolean = 0): Buffer {
  return Number(value) === 0 ? NOTHING : Buffer.concat([varint(number * 8), varint(Number(value))]);
}

function durationField(number: number, seconds: number | undefined): Buffer {
  return seconds === undefined ? NOTHING : field(number, numberField(1, seconds));
}

function timeField(number: number, time: string | undefined): Buffer {
  if (time === undefined) return NOTHING;
  const nanoseconds = Number((/\.(\d+)/.exec(time)?.[1] ?? '').padEnd(9, '0'));
  return field(
    number,
    Buffer.concat([numberField(1, Math.floor(Date.parse(time) / 1_000)), numberField(2, nanoseconds)]),
  );
}

/**
 * The divisor for eight digits in base 62. Division of a `bigint` is slow, so each division yields as many digits as a
 * number holds.
 */
const EIGHT_DIGITS = 62n ** 8n;

/** As Go's `big.Int.Text(62)`. */
function base62(bytes: Buffer): string {
  const digits = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
  const text: string[] = [];
  for (let rest = BigInt(`0x${bytes.toString('hex')}`); rest > 0n; rest /= EIGHT_DIGITS) {
    let group = Number(rest % EIGHT_DIGITS);
    for (let place = 0; place < 8; place += 1, group = Math.floor(group / 62)) text.push(digits.charAt(group % 62));
  }
  return text.reverse().join('').replace(/^0+/, '');
}
