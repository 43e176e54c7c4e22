/** Transit keys of every type on a real server, and what was made with them. */
import { constants, createCipheriv, generateKeyPairSync, publicEncrypt, randomBytes, sign } from 'node:crypto';
import { expect } from '@jest/globals';
import type { OracleServer } from '../reader/oracle-server.ts';

const INPUT = Buffer.from('what an application has protected').toString('base64');
const CONTEXT = Buffer.from('tenant').toString('base64');
const TYPES = [
  ...['aes128-gcm96', 'aes256-gcm96', 'chacha20-poly1305', 'hmac', 'ed25519'],
  ...['ecdsa-p256', 'ecdsa-p384', 'ecdsa-p521', 'rsa-2048', 'rsa-3072', 'rsa-4096'],
];

interface KeyInfo {
  readonly derived: boolean;
  readonly supports_encryption: boolean;
  readonly supports_signing: boolean;
  readonly keys?: object;
  readonly restore_info?: object | undefined;
}

/** What one version of a key has made. */
export interface Made {
  readonly context?: string | undefined;
  readonly ciphertext?: string | undefined;
  readonly signature?: string | undefined;
  readonly hmac: string;
}

/** One transit engine, used with the root token. */
export class TransitEngine {
  /** What each key has made, by its name. */
  readonly made = new Map<string, Made[]>();
  readonly #server: OracleServer;
  readonly #path: string;

  /** @param path from the root namespace, with a trailing slash */
  constructor(server: OracleServer, path: string) {
    this.#server = server;
    this.#path = path;
  }

  static async enable(server: OracleServer, mount: string, namespace = ''): Promise<TransitEngine> {
    await server.write(`${namespace}sys/mounts/${mount}`, { type: 'transit', description: 'for payments' });
    return new TransitEngine(server, `${namespace}${mount}/`);
  }

  write<T = unknown>(path: string, body: object = {}): Promise<T> {
    return this.#server.write(this.#path + path, body);
  }

  /** What the API shows of a key, without the note about its restore; undefined if there is no such key. */
  async read(name: string): Promise<KeyInfo | undefined> {
    const key = await this.#server.request<KeyInfo | undefined>('GET', `${this.#path}keys/${name}`);
    return key && { ...key, restore_info: undefined };
  }

  /** Creates a key that may be deleted, and uses each of its versions. */
  async create(name: string, versions = 1, settings: object = {}): Promise<void> {
    await this.write(`keys/${name}`, settings);
    await this.write(`keys/${name}/config`, { deletion_allowed: true });
    await this.use(name);
    for (let version = 1; version < versions; version++) await this.rotate(name);
  }

  async rotate(name: string): Promise<void> {
    await this.write(`keys/${name}/rotate`);
    await this.use(name);
  }

  async delete(name: string): Promise<void> {
    await this.#server.request('DELETE', `${this.#path}keys/${name}`);
  }

  /** Each type, and each way in which a key can be made or restricted. */
  async fill(): Promise<void> {
    const types = [...TYPES, ...(this.#server.kind.program === 'bao' ? ['xchacha20-poly1305'] : [])];
    for (const type of types)
      await this.create(type, /rsa-[34]/.test(type) ? 1 : 3, {
        type,
        ...(type === 'hmac' && { key_size: 48 }),
      });
    await this.create('derived', 2, { type: 'ed25519', derived: true });
    await this.create('convergent', 2, { derived: true, convergent_encryption: true });
    await this.create('open', 1, {
      exportable: true,
      allow_plaintext_backup: true,
      auto_rotate_period: '8761h1s',
    });
    await this.create('trimmed', 5, { type: 'ecdsa-p256' });
    await this.write('keys/trimmed/config', { min_decryption_version: 4, min_encryption_version: 5 });
    await this.write('keys/trimmed/trim', { min_available_version: 2 });
    this.made.get('trimmed')?.shift();
    await this.#importSecret('imported');
    await this.#importPublic('public');
    for (const name of ['imported', 'public']) await this.write(`keys/${name}/config`, { deletion_allowed: true });
  }

  /** Encrypts, signs and makes an HMAC with the latest version, as far as the type can. */
  async use(name: string): Promise<void> {
    const key = await this.read(name);
    const context = key?.derived ? CONTEXT : undefined;
    const body = { input: INPUT, plaintext: INPUT, context };
    const make = (path: string) => this.write<Made>(`${path}/${name}`, body);
    const made = {
      context,
      ciphertext: key?.supports_encryption ? (await make('encrypt')).ciphertext : undefined,
      signature: key?.supports_signing ? (await make('sign')).signature : undefined,
      hmac: (await make('hmac')).hmac,
    };
    this.made.set(name, [...(this.made.get(name) ?? []), made]);
  }

  /** Expects that a key decrypts and verifies all that was made, by default with the key of its name. */
  async expectToAccept(name: string, made = this.made.get(name) ?? []): Promise<void> {
    expect(made).not.toHaveLength(0);
    for (const { context, ciphertext, signature, hmac } of made) {
      const verify = (proof: object) => this.write(`verify/${name}`, { input: INPUT, context, ...proof });
      expect([name, await verify({ hmac })]).toEqual([name, { valid: true }]);
      if (signature) expect([name, await verify({ signature })]).toEqual([name, { valid: true }]);
      if (ciphertext)
        expect(await this.write(`decrypt/${name}`, { ciphertext, context })).toEqual({ plaintext: INPUT });
    }
  }

  async #importSecret(name: string): Promise<void> {
    const wrapping = await this.#server.request<{ public_key: string }>('GET', `${this.#path}wrapping_key`);
    const ephemeral = randomBytes(32);
    const oaep = { key: wrapping.public_key, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256' };
    const cipher = createCipheriv('id-aes256-wrap-pad', ephemeral, Buffer.from('a65959a6', 'hex'));
    const wrapped = Buffer.concat([publicEncrypt(oaep, ephemeral), cipher.update(randomBytes(32)), cipher.final()]);
    await this.write(`keys/${name}/import`, { ciphertext: wrapped.toString('base64'), allow_rotation: true });
    await this.use(name);
  }

  async #importPublic(name: string): Promise<void> {
    const { publicKey, privateKey } = generateKeyPairSync('ed25519');
    const pem = publicKey.export({ type: 'spki', format: 'pem' });
    await this.write(`keys/${name}/import`, { type: 'ed25519', public_key: pem });
    const signature = `vault:v1:${sign(null, Buffer.from(INPUT, 'base64'), privateKey).toString('base64')}`;
    this.made.set(name, [{ signature, ...(await this.write<Made>(`hmac/${name}`, { input: INPUT })) }]);
  }
}
