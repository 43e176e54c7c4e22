/** Writes untidy secrets to a KV engine of a real server. */
import type { Random } from '../../src/base/testing/oracle.ts';
import { until } from '../servers/until.ts';
import type { OracleServer } from './oracle-server.ts';
import { aName, ODD_VALUES, someSettings, someValues } from './untidy.ts';

/** The name of a secret that expires an hour after {@link KvEngine.addEveryKind}, and is never written again. */
export const EXPIRING = 'kinds/expiring';

/** A KV engine. Its path is from the root namespace, without a trailing slash. */
export class KvEngine {
  /** Follows the engine when it is moved. */
  path: string;
  #version: 1 | 2;
  readonly #server: OracleServer;
  readonly #random: Random;
  /** The current version of each secret. */
  readonly #versions = new Map<string, number>();
  /** The names that {@link change} has used. */
  readonly #names: string[] = [];

  constructor(server: OracleServer, random: Random, path: string, version: 1 | 2) {
    this.#server = server;
    this.#random = random;
    this.path = path;
    this.#version = version;
  }

  /** Waits until the engine takes requests. KV 2 refuses them until it has set up or upgraded its storage. */
  async untilReady(): Promise<void> {
    if (this.#version === 1) return;
    await until(`${this.path} is ready`, () => this.#server.request('GET', `${this.path}/config`));
  }

  /** Upgrades an engine of the root namespace from version 1 to 2. */
  async upgrade(): Promise<void> {
    await this.#server.write(`sys/mounts/${this.path}/tune`, { options: { version: '2' } });
    this.#version = 2;
    for (const name of this.#versions.keys()) this.#versions.set(name, 1);
    await this.untilReady();
  }

  /** Writes a secret, or its next version. */
  async put(name: string, data: object = someValues(this.#random)): Promise<void> {
    const cas = this.#versions.get(name) ?? 0;
    await (this.#version === 1
      ? this.#server.write(`${this.path}/${name}`, data)
      : this.#post('data', name, { data, options: { cas } }));
    this.#versions.set(name, cas + 1);
  }

  /** Removes a secret with all its versions. */
  async remove(name: string): Promise<void> {
    await this.#server.request('DELETE', `${this.path}/${this.#version === 2 ? 'metadata/' : ''}${name}`);
    this.#versions.delete(name);
  }

  /** Makes `count` random changes, to new secrets and to those of earlier calls. */
  async change(count: number): Promise<void> {
    const random = this.#random;
    for (let done = 0; done < count; done++) {
      if (this.#names.length > 0 && random.chance(0.65)) await this.#changeOne(random.pick(this.#names));
      else {
        const name = aName(random, this.#names);
        this.#names.push(name);
        await this.put(name);
      }
    }
  }

  /** Adds a secret of each kind under `kinds/`, so that no seed lacks one. */
  async addEveryKind(): Promise<void> {
    if (this.#version === 2) await this.#addHistories();
    await this.put('kinds');
    await this.put('kinds/odd', ODD_VALUES);
    await this.put('kinds/large', { text: this.#random.bytes(100_000).toString('base64') });
    await this.put(`kinds/${'deep/'.repeat(12)}end`);
    await this.put('kinds/removed/only');
    await this.remove('kinds/removed/only');
  }

  async #addHistories(): Promise<void> {
    // The version keeps its end without the setting, and an undelete does not give it a new one.
    await this.#post('metadata', 'kinds/expired', { delete_version_after: '1s' });
    await this.put('kinds/expired');
    await this.#post('metadata', 'kinds/expired', { delete_version_after: '0s' });
    await this.#post('metadata', EXPIRING, { delete_version_after: '1h' });
    await this.put(EXPIRING);
    await this.put('kinds/empty', {});
    await this.#post('metadata', 'kinds/no-versions', {
      custom_metadata: { z: '1', a: '2', 10: '3', é: '4' },
    });
    const histories: Record<string, readonly [count: number, ...[action: string, ...number[]][]]> = {
      dropped: [12],
      'deleted/latest': [2, ['delete', 2]],
      'deleted/all': [2, ['delete', 1, 2]],
      undeleted: [2, ['delete', 1, 2], ['undelete', 2]],
      'destroyed/latest': [3, ['delete', 1], ['destroy', 3]],
      'destroyed/all': [2, ['delete', 1], ['destroy', 1, 2]],
    };
    for (const [name, [count, ...actions]] of Object.entries(histories)) {
      for (let done = 0; done < count; done++) await this.put(`kinds/${name}`);
      for (const [action, ...versions] of actions) await this.#post(action, `kinds/${name}`, { versions });
    }
  }

  #changeOne(name: string): Promise<unknown> {
    const random = this.#random;
    if (random.chance(0.1)) return this.remove(name);
    // Two of these in a row store the same values as different bytes.
    if (random.chance(0.15)) return this.put(name, { always: 'the same' });
    if (this.#version === 1 || random.chance(0.35)) return this.put(name);
    if (random.chance(0.4)) return this.#post('metadata', name, someSettings(random));
    const latest = this.#versions.get(name) ?? 1;
    const versions = random.list(1, 2, () => random.int(Math.max(1, latest - 2), latest));
    return this.#post(random.pick(['delete', 'delete', 'undelete', 'destroy']), name, { versions });
  }

  #post(section: string, name: string, body: object): Promise<unknown> {
    return this.#server.write(`${this.path}/${section}/${name}`, body);
  }
}
