/** Fills a real server with engines, auth methods, policies and namespaces, and changes them. */
import { VERSIONS } from '../../emulators/versions.ts';
import { forEachConcurrently } from '../../src/base/concurrently.ts';
import { Random } from '../../src/base/testing/oracle.ts';
import { sleep } from '../../src/base/time.ts';
import { isOlder } from '../../src/base/version.ts';
import { until } from '../servers/until.ts';
import { KvEngine } from './kv-engine.ts';
import type { OracleServer } from './oracle-server.ts';

/** Whether this OpenBao has namespaces with a seal of their own. */
export const HAS_SEALED_NAMESPACES = !isOlder(VERSIONS.openbao.replace(/-.*/, ''), '2.6.0');

const KV_1 = { type: 'kv', options: { version: '1' } };
const KV_2 = { type: 'kv', options: { version: '2' } };

const TUNING = {
  description: 'tuned: <ü> "🔑"',
  default_lease_ttl: '90m',
  max_lease_ttl: '100000s',
  listing_visibility: 'unauth',
  audit_non_hmac_request_keys: ['one', 'two'],
  audit_non_hmac_response_keys: ['three'],
  passthrough_request_headers: ['X-In'],
  allowed_response_headers: ['X-Out'],
};

const aclPolicy = (path: string): string =>
  `# <für> "🔑"\r\npath "${path}/{{identity.entity.id}}/*" {\n\tcapabilities = ["read"]\n}\n\n`;
const passwordPolicy = (length: number): string =>
  `# <für>\nlength = ${length}\nrule "charset" {\n  charset = "abcäöü&"\n}\n`;

/** What is done to a server, in the order of the methods. The seed decides the secrets; each seed has all else. */
export class UntidyServer {
  readonly #server: OracleServer;
  readonly #random: Random;
  /** The engines that can be written to. */
  readonly #engines = new Set<KvEngine>();
  /** Whether the server is OpenBao. Vault has namespaces only in its Enterprise edition. */
  readonly #isOpenBao: boolean;

  constructor(server: OracleServer, random: Random) {
    this.#server = server;
    this.#random = random;
    this.#isOpenBao = server.kind.program === 'bao';
  }

  /** Fills the empty server, under two barrier keys and two root keys. */
  async fill(): Promise<void> {
    await this.#addEngines();
    await this.#addOthers('');
    if (this.#isOpenBao) await this.#addNamespaces();
    // What lasts a second must not end between the snapshot and the reading of the server.
    await Promise.all([this.#changeSecrets(8), sleep(1_100)]);
    await this.#server.rotateBarrierKey();
    await this.#server.rotateRootKey();
    await this.#engine('upgraded').upgrade();
    await this.#changeSecrets(6);
    if (this.#isOpenBao) await this.#lock('locked');
  }

  /** Changes a little of everything, but no key. */
  async change(): Promise<void> {
    const server = this.#server;
    await this.#changeSecrets(4);
    await this.#move('moved', 'moved-to/here');
    await this.#disable('again');
    await (await this.#enable('', 'again', KV_2)).put('same', { in: 'both engines' });
    await this.#disable('disabled');
    await server.request('DELETE', 'sys/auth/people/ü');
    await server.write('sys/auth/people/ü', { type: 'userpass' });
    await server.write('sys/auth/added', { type: 'approle' });
    await server.write('sys/policies/acl/default', { policy: aclPolicy('default') });
    await server.request('DELETE', 'sys/policies/acl/with space');
    await server.write('sys/policies/password/short', { policy: passwordPolicy(9) });
    await server.write('sys/audit/local/ü', {
      type: 'file',
      description: 'a <local> one',
      local: true,
      options: { file_path: 'discard', hmac_accessor: 'false' },
    });
    if (!this.#isOpenBao) return;
    await this.#move('team/leaves', 'team/inner/arrived');
    await this.#lock('locked-later');
    await server.write('sys/namespaces/api-lock/unlock/locked');
  }

  /** Replaces all keys, and changes more. */
  async changeWithNewKeys(): Promise<void> {
    const server = this.#server;
    await server.rotateBarrierKey();
    await server.rotateRootKey();
    await this.#engine('upgraded-later').upgrade();
    await this.#changeSecrets(4);
    await server.write('sys/audit/file', { type: 'file', options: { file_path: '/tmp/audit.log' } });
    if (this.#isOpenBao) {
      await this.#deleteNamespace('gone');
      await this.#deleteNamespace('reborn');
      await server.write('sys/namespaces/reborn');
      await (await this.#enable('reborn/', 'one', KV_1)).put('same', { in: 'both namespaces' });
    }
    if (server.kind.seal === 'static') return;
    await server.reload();
    for (const engine of this.#engines) await engine.untilReady();
  }

  async #addEngines(): Promise<void> {
    const server = this.#server;
    for (const [path, settings] of Object.entries({ two: KV_2, one: KV_1, upgraded: KV_1 })) {
      const engine = await this.#enable('', path, settings);
      await engine.addEveryKind();
      await engine.change(25);
    }
    for (const [path, settings] of Object.entries({
      'upgraded-later': { type: 'kv' },
      generic: { type: 'generic' },
      'apps/eu/two': { type: 'kv-v2', local: true, seal_wrap: true, description: 'local' },
      'apps/eu/twofold': { ...KV_1, local: true, config: { force_no_cache: true, max_lease_ttl: '1h' } },
      'apps/ü 🔑': KV_2,
      moved: KV_2,
      disabled: KV_2,
    }))
      await this.#enable('', path, settings);
    await (await this.#enable('', 'again', KV_2)).put('same', { in: 'both engines' });
    this.#engines.delete(await this.#enable('', 'empty/one', KV_1));
    this.#engines.delete(await this.#enable('', 'empty/two', KV_2));
    await server.write('sys/mounts/two/tune', TUNING);
    await server.write('sys/mounts/generic/tune', { listing_visibility: 'hidden' });
    await server.write('apps/eu/two/config', {
      max_versions: 2,
      cas_required: true,
      // It must not end near the time of a snapshot, two hours on: some servers show that end in whole seconds.
      delete_version_after: '9001s',
    });
    await server.write('moved/config', { delete_version_after: '-1s' });
    await server.write('empty/two/config', {
      max_versions: 300,
      ...(this.#isOpenBao && { metadata_cas_required: true }),
    });
  }

  /** What a namespace has besides KV. */
  async #addOthers(namespace: string): Promise<void> {
    const write = (path: string, body?: object) => this.#server.write(namespace + path, body);
    await write('sys/mounts/transit', { type: 'transit' });
    await write('transit/keys/key');
    await write('sys/mounts/apps/pki', { type: 'pki', config: { max_lease_ttl: '87600h' } });
    await write('cubbyhole/mine', { of: 'the token' });
    await write('identity/entity', { name: 'somebody' });
    await write('sys/auth/people/ü', { type: 'userpass' });
    await write('sys/auth/machines', { type: 'approle', local: true, description: 'local' });
    await write('auth/machines/role/app', { token_policies: ['reader'] });
    await write('sys/auth/machines/tune', {
      ...TUNING,
      token_type: 'batch',
      user_lockout_config: { lockout_threshold: '7', lockout_duration: '10m' },
    });
    for (const name of ['reader', 'With Space', 'ü🔑', 'nested/policy', 'nested', '__proto__'])
      await write(`sys/policies/acl/${name}`, { policy: aclPolicy(namespace + name) });
    await write('sys/policies/acl/json', { policy: '{"path":{"a/*":{"capabilities":["list"]}}}' });
    for (const ttl of this.#isOpenBao ? ['1s', '100h'] : [])
      await write(`sys/policies/acl/ends-in-${ttl}`, { policy: aclPolicy(ttl), ttl });
    await write('sys/policies/password/short', { policy: passwordPolicy(8) });
    await write('sys/policies/password/Long ü', { policy: passwordPolicy(64) });
  }

  async #addNamespaces(): Promise<void> {
    const server = this.#server;
    for (const name of ['team', 'team-2', 'locked', 'locked-later', 'gone', 'reborn'])
      await server.write(`sys/namespaces/${name}`, { custom_metadata: { owner: name } });
    await server.write('team/sys/namespaces/inner');
    await server.write('team/inner/sys/namespaces/team');
    await server.write('locked-later/sys/namespaces/below');
    await (await this.#enable('team/', 'two', KV_2)).addEveryKind();
    await this.#enable('team/', 'leaves', KV_2);
    await this.#enable('team/inner/', 'one', { ...KV_1, local: true });
    for (const namespace of ['team/inner/team/', 'locked/', 'locked-later/below/'])
      await this.#enable(namespace, 'two', KV_2);
    await this.#addOthers('team/');
    await this.#enable('gone/', 'one', KV_1);
    await (await this.#enable('reborn/', 'one', KV_1)).put('same', { in: 'both namespaces' });
    if (HAS_SEALED_NAMESPACES) await this.#addSealedNamespace();
  }

  async #addSealedNamespace(): Promise<void> {
    const path = 'team/sys/namespaces/sealed';
    const { key_shares: keys } = await this.#server.write<{ key_shares: string[] }>(path, {
      seal: 'seal "shamir" {\n shares = 1\n threshold = 1\n}',
    });
    await this.#server.write(`${path}/unseal`, { key: keys[0] });
    await this.#server.write('team/sealed/sys/namespaces/below');
    for (const namespace of ['team/sealed/', 'team/sealed/below/'])
      await (await this.#enable(namespace, 'two', KV_2)).change(3);
    this.#forgetEnginesIn('team/sealed');
    await this.#server.write(`${path}/seal`);
  }

  async #enable(namespace: string, mount: string, settings: Record<string, unknown>): Promise<KvEngine> {
    await this.#server.write(`${namespace}sys/mounts/${mount}`, settings);
    const version = settings === KV_2 || settings.type === 'kv-v2' ? 2 : 1;
    // Engines are written to at the same time, so each has its own source.
    const random = new Random(this.#random.int(0, 2 ** 32 - 1));
    const engine = new KvEngine(this.#server, random, namespace + mount, version);
    await engine.untilReady();
    this.#engines.add(engine);
    return engine;
  }

  #engine(path: string): KvEngine {
    const engine = [...this.#engines].find((one) => one.path === path);
    if (engine === undefined) throw new Error(`no engine is at ${path}`);
    return engine;
  }

  #changeSecrets(countInEach: number): Promise<void> {
    return forEachConcurrently(this.#engines, (engine) => engine.change(countInEach));
  }

  async #disable(path: string): Promise<void> {
    this.#engines.delete(this.#engine(path));
    await this.#server.request('DELETE', `sys/mounts/${path}`);
  }

  async #move(from: string, to: string): Promise<void> {
    await this.#server.moveMount(from, to);
    const engine = this.#engine(from);
    engine.path = to;
    await engine.untilReady();
  }

  async #lock(namespace: string): Promise<void> {
    this.#forgetEnginesIn(namespace);
    await this.#server.write(`sys/namespaces/api-lock/lock/${namespace}`);
  }

  async #deleteNamespace(name: string): Promise<void> {
    this.#forgetEnginesIn(name);
    const path = `sys/namespaces/${name}`;
    await this.#server.request('DELETE', path);
    await until(`${name} is gone`, async () => (await this.#server.request('GET', path)) === undefined);
  }

  #forgetEnginesIn(namespace: string): void {
    for (const engine of this.#engines) if (engine.path.startsWith(`${namespace}/`)) this.#engines.delete(engine);
  }
}
