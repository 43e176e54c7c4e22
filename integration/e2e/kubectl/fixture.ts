import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { bundlePrograms } from '../../../scripts/bundle.ts';
import { ensureTools } from '../../../scripts/kind/tools.ts';
import { authority } from '../../../src/base/testing/certificates.ts';
import { ForwardProxy } from '../../servers/forward-proxy.ts';
import { LocalServer } from '../../servers/local-server.ts';

/** A request as a mock API server received it. */
export interface Received {
  readonly server: string;
  readonly method: string;
  readonly host: string | undefined;
  readonly path: string;
  /** Authorization and impersonation headers. */
  readonly identity: Readonly<Record<string, unknown>>;
}

/** A running program. */
export interface Running {
  readonly child: ChildProcess;
  /** What it has written to stderr so far. */
  readonly stderr: () => string;
  readonly ended: Promise<{ readonly code: number | null; readonly stderr: string }>;
}

const SERVERS = ['staging', 'prod', 'plain', 'fallback'] as const;
const metadata = { name: 'bao', namespace: 'default', uid: 'uid', resourceVersion: '1' };
const cluster = { metadata, spec: { backup: { target: { bucket: 'backups' } } } };
const jobTemplate = { spec: { template: { spec: { containers: [{ name: 'backup' }] } } } };

/** The real kubectl, the bundled plugin, and mock API servers with one OpenBaoCluster whose Jobs never start. */
export class PluginFixture implements AsyncDisposable {
  readonly received: Received[] = [];
  readonly addresses = { staging: '', prod: '', plain: '', fallback: '' };
  readonly folder: string;
  readonly proxy: ForwardProxy;
  readonly #kubectl: string;
  readonly #servers: LocalServer[] = [];

  private constructor(folder: string, kubectl: string, proxy: ForwardProxy) {
    this.folder = folder;
    this.#kubectl = kubectl;
    this.proxy = proxy;
  }

  static async start(): Promise<PluginFixture> {
    const { kubectl } = await ensureTools();
    const folder = await mkdtemp(join(tmpdir(), 'plugin-'));
    const fixture = new PluginFixture(folder, kubectl, await ForwardProxy.start());
    await mkdir(join(folder, 'tmp'));
    await fixture.write('ca.crt', (await authority()).pem);
    // The bundle starts several times faster than the sources.
    await bundlePrograms(join(folder, 'programs'), 'kubectl-openbao');
    for (const name of SERVERS) {
      const server = await LocalServer.start((...exchange) => fixture.#respond(name, ...exchange), {
        tls: name === 'staging' || name === 'prod',
        names: ['api.test'],
      });
      fixture.#servers.push(server);
      fixture.addresses[name] = server.address;
    }
    return fixture;
  }

  /** Writes an executable file, as JSON unless it is text, and returns its path. */
  async write(name: string, content: string | object): Promise<string> {
    const path = join(this.folder, name);
    await writeFile(path, typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o700 });
    return path;
  }

  /** Starts kubectl or the plugin in a process group of its own, with none of this machine's settings. */
  run(program: 'kubectl' | 'plugin', args: readonly string[], env: NodeJS.ProcessEnv): Running {
    const [command, ...first] =
      program === 'kubectl' ? [this.#kubectl] : [process.execPath, join(this.folder, 'programs/kubectl-openbao.mjs')];
    const TMPDIR = join(this.folder, 'tmp');
    const child = spawn(command, [...first, ...args], {
      cwd: TMPDIR,
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { PATH: dirname(this.#kubectl), HOME: this.folder, TMPDIR, ...this.#fallback(), ...env },
    });
    let stderr = '';
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => (stderr += chunk));
    const ended = once(child, 'close').then(([code]) => ({ code: code as number | null, stderr }));
    return { child, stderr: () => stderr, ended };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.proxy, ...this.#servers].map((server) => server[Symbol.asyncDispose]()));
    await rm(this.folder, { recursive: true });
  }

  /** Keeps a kubectl that finds no server away from localhost:8080. */
  #fallback(): NodeJS.ProcessEnv {
    return { KUBERNETES_MASTER: this.addresses.fallback };
  }

  #respond(server: string, request: IncomingMessage, response: ServerResponse): void {
    const { method = '', url = '', headersDistinct, headers } = request;
    const [path = ''] = url.split('?');
    const identity = Object.entries(headersDistinct).filter(([name]) => /^(authoriz|imperson)/.test(name));
    this.received.push({ server, method, host: headers.host, path, identity: Object.fromEntries(identity) });
    request.resume();
    if (path.includes('/namespaces/silent/')) return;
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(bodyFor(path)));
  }
}

function bodyFor(path: string): object {
  const list = (...items: object[]): object => ({ kind: 'PodList', apiVersion: 'v1', metadata: {}, items });
  if (path.endsWith('/api')) return { kind: 'APIVersions', versions: ['v1'] };
  if (path.endsWith('/apis')) return { kind: 'APIGroupList', groups: [] };
  if (path.endsWith('/api/v1')) {
    const pods = { name: 'pods', singularName: 'pod', kind: 'Pod', namespaced: true, verbs: ['list'] };
    return { kind: 'APIResourceList', groupVersion: 'v1', resources: [pods] };
  }
  if (path.endsWith('/openbaoclusters')) return list(cluster);
  if (path.includes('/cronjobs/')) return { metadata, spec: { jobTemplate } };
  return /\/(pods|events|deployments)$/.test(path) || path.endsWith('/openbaorestores')
    ? { ...list(), metadata }
    : cluster;
}
