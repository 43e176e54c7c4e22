import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import http from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { freePort } from '../../scripts/free-port.ts';
import { Authority, authority } from '../../src/base/testing/certificates.ts';
import { SNAPSHOT_POLICY } from '../../src/model/backup-login.ts';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { send } from '../servers/http.ts';
import { LocalServer } from '../servers/local-server.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { jsonOf, stateOf } from '../servers/openbao-client.ts';
import { copyProgram } from '../servers/program.ts';
import { until } from '../servers/until.ts';

/** The names in the certificates of the TLS listeners. */
const CERTIFICATES = {
  tls: ['127.0.0.1', 'bao.test'],
  named: ['bao.example.test', '*.vault-internal'],
  client: ['backups'],
};

/** A server that runs as a process of this machine, with its root token. */
interface Server {
  readonly address: string;
  readonly token: string;
}

type Response = Record<'auth' | 'data' | 'wrap_info', Record<string, string>>;

/**
 * A machine with the real `bao` and `vault`, and all that they may connect to: an OpenBao with several listeners, its
 * agent, a gateway, a proxy, and a Vault. They are processes, since clients need their sockets and files.
 */
export class Workstation implements AsyncDisposable {
  /** Addresses, by the name of a listener. */
  readonly at: Record<string, string> = {};
  readonly #folder: string;
  readonly #resources = new AsyncDisposableStack();
  readonly #servers = new Map<ServerProgram, Server>();

  private constructor(folder: string) {
    this.#folder = folder;
    this.#resources.defer(() => rm(folder, { recursive: true }));
  }

  static async start(): Promise<Workstation> {
    await using cleanUp = new AsyncDisposableStack();
    const machine = cleanUp.use(new Workstation(await mkdtemp(join(tmpdir(), 'clients-'))));
    await machine.#writeCertificates();
    await Promise.all([machine.#startOpenBao(), machine.#startVault()]);
    await machine.#startMiddlemen();
    cleanUp.move();
    return machine;
  }

  /** The path of one of its files. */
  file(name: string): string {
    return join(this.#folder, name);
  }

  /** Writes a file, which can be executed, and returns its path. */
  async write(name: string, text: string): Promise<string> {
    await mkdir(dirname(this.file(name)), { recursive: true });
    await writeFile(this.file(name), text, { mode: 0o700 });
    return this.file(name);
  }

  /** Writes to a server as root. */
  async post(path: string, body: object, { program = 'bao', headers = {} } = {}): Promise<Response> {
    const { address, token } = this.#servers.get(program as ServerProgram) as Server;
    const request = { method: 'POST', body, headers: { ...headers, 'x-vault-token': token } };
    return jsonOf(await send(`${address}/v1/${path}`, request), `POST ${path}`) as Response;
  }

  /** A new token that may read snapshots. */
  async token(options: object = {}, program: ServerProgram = 'bao'): Promise<string> {
    const body = { policies: ['backup'], period: '1h', ...options };
    return (await this.post('auth/token/create', body, { program })).auth.client_token ?? '';
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync();
  }

  async #writeCertificates(): Promise<void> {
    const ours = await authority();
    const other = await Authority.create('other');
    await this.write('cas/ca.crt', ours.pem);
    await this.write('other-ca.crt', other.pem);
    const issued = Object.entries(CERTIFICATES).map(([name, hosts]) => [name, ours.issue(...hosts)] as const);
    for (const [name, pair] of [...issued, ['foreign', other.issue('backups')] as const]) {
      await this.write(`${name}.crt`, (await pair).cert);
      await this.write(`${name}.key`, (await pair).key);
    }
  }

  async #listener(name: string, settings: object, certificate?: string): Promise<object> {
    const address = `127.0.0.1:${await freePort()}`;
    this.at[name] = `${certificate === undefined ? 'http' : 'https'}://${address}`;
    const tls =
      certificate === undefined
        ? { tls_disable: true }
        : { tls_cert_file: this.file(`${certificate}.crt`), tls_key_file: this.file(`${certificate}.key`) };
    return { tcp: { address, cluster_address: '127.0.0.1:0', ...tls, ...settings } };
  }

  async #startOpenBao(): Promise<void> {
    const ca = this.file('cas/ca.crt');
    await this.#startServer('bao', 'plain', [
      await this.#listener('plain', {}),
      await this.#listener('tls', {}, 'tls'),
      await this.#listener('named', {}, 'named'),
      await this.#listener('mutual', { tls_require_and_verify_client_cert: true, tls_client_ca_file: ca }, 'tls'),
    ]);
    // More than the snapshot reader takes at a time, so that it pauses its connection.
    await this.post('sys/mounts/secret', { type: 'kv' });
    for (const name of 'abc') await this.post(`secret/${name}`, { v: randomBytes(400_000).toString('base64') });
    await this.post('sys/auth/cert', { type: 'cert' });
    const certificate = (await authority()).pem;
    await this.post('auth/cert/certs/backup', { certificate, token_policies: ['backup'] });
    await this.post('sys/auth/approle', { type: 'approle' });
    await this.post('auth/approle/role/backup', { token_policies: ['backup'], token_ttl: '1h' });
    await this.post('auth/approle/role/backup/role-id', { role_id: 'backup-role' });
    await this.post('auth/approle/role/backup/custom-secret-id', { secret_id: 'backup-secret' });
    await this.#startAgent();
  }

  async #startVault(): Promise<void> {
    const redacted = await this.#listener('redacted', { redact_version: true, redact_addresses: true });
    await this.#startServer('vault', 'redacted', [redacted]);
  }

  async #startServer(program: ServerProgram, main: string, listener: readonly object[]): Promise<void> {
    await copyProgram(program, this.#folder);
    const address = this.at[main] ?? '';
    const path = dirname(await this.write(`${program}-data/.keep`, ''));
    await this.#run(program, 'server', {
      storage: { raft: { path, node_id: program, performance_multiplier: 1 } },
      listener,
      api_addr: address,
      cluster_addr: `https://127.0.0.1:${await freePort()}`,
      ...(program === 'vault' && { disable_mlock: true }),
    });
    await until(`${program} listens`, async () => (await stateOf(address, undefined)) === 'uninitialized');
    const post = async (to: string, body: object): Promise<unknown> =>
      jsonOf(await send(`${address}/v1/${to}`, { method: 'POST', body, timeout: 120_000 }), to);
    const made = await post('sys/init', { secret_shares: 1, secret_threshold: 1 });
    const { keys, root_token: token } = made as { keys: string[]; root_token: string };
    await post('sys/unseal', { key: keys[0] });
    await until(`${program} is active`, async () => (await stateOf(address, undefined)) === 'active');
    this.#servers.set(program, { address, token });
    await this.post('sys/policies/acl/backup', { policy: SNAPSHOT_POLICY }, { program });
  }

  async #startAgent(): Promise<void> {
    const config = {
      role_id_file_path: await this.write('role-id', 'backup-role'),
      secret_id_file_path: await this.write('secret-id', 'backup-secret'),
      remove_secret_id_file_after_reading: false,
    };
    const sink = [
      { type: 'file', config: { path: this.file('sink') } },
      { type: 'file', wrap_ttl: '1h', config: { path: this.file('wrapped-sink') } },
    ];
    this.at.socket = `unix://${this.file('agent.sock')}`;
    await this.#run('bao', 'agent', {
      vault: { address: this.at.plain },
      auto_auth: { method: [{ type: 'approle', config }], sink },
      api_proxy: { use_auto_auth_token: true },
      listener: [
        await this.#listener('agent', { require_request_header: true }),
        { unix: { address: this.file('agent.sock'), tls_disable: true } },
      ],
    });
    const files = ['sink', 'wrapped-sink', 'agent.sock'];
    await until('the agent has logged in', () => Promise.resolve(files.every((name) => existsSync(this.file(name)))));
  }

  async #startMiddlemen(): Promise<void> {
    const proxy = this.#resources.use(await ForwardProxy.start('user:p@ss'));
    this.at.proxy = proxy.address('user:p%40ss');
    const hangsUp = await LocalServer.start((request) => request.socket.destroy());
    this.at.broken = this.#resources.use(hangsUp).address;
    const gateway = await LocalServer.start((request, response) => {
      const { method, headers, url = '' } = request;
      const [, gate, path] = /^\/(\w+)(\/.*)$/.exec(url) ?? [];
      const isAllowed = {
        vault: true,
        closing: true,
        key: headers['x-key'] === 'k',
        basic: headers.authorization === 'Basic dTpw',
      };
      if (!isAllowed[gate as keyof typeof isAllowed]) return void response.writeHead(401).end('no entry');
      const passed = http.request(`${this.at.plain ?? ''}${path ?? ''}`, { method, headers }, (upstream) =>
        upstream.pipe(
          response.writeHead(upstream.statusCode ?? 502, {
            ...upstream.headers,
            connection: gate === 'closing' ? 'close' : 'keep-alive',
          }),
        ),
      );
      request.pipe(passed.on('error', () => response.destroy()));
    });
    this.at.gateway = this.#resources.use(gateway).address;
  }

  async #run(program: ServerProgram, command: string, config: object): Promise<void> {
    const file = await this.write(`${program}-${command}.json`, JSON.stringify(config));
    const child = spawn(this.file(program), [command, `-config=${file}`, '-log-level=error'], {
      env: { HOME: this.#folder },
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const ended = once(child, 'close');
    this.#resources.defer(async () => {
      child.kill('SIGKILL');
      await ended;
    });
  }
}
