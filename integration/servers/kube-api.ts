import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { IMAGES } from '../../emulators/images.ts';
import { run } from '../../scripts/run.ts';
import { ensureTool } from '../../scripts/tools.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { connectToKubernetes } from '../../src/kube/connect.ts';
import type { Kind, KubeObject } from '../../src/kube/object.ts';
import { type ApiRequest, requestFor } from '../../src/kube/request.ts';
import { KubeTransport } from '../../src/kube/transport.ts';
import { container, copies, publishedAddress } from './container.ts';

const ETCD_PORT = 2379;
const PORT = 6443;

/** What discovery says of a kind. */
interface Resource {
  readonly name: string;
  readonly kind: string;
  readonly namespaced: boolean;
}

/**
 * A real Kubernetes API server with its etcd. There is no node and no controller, so objects are only admitted and
 * stored.
 */
export class KubeApiServer implements AsyncDisposable {
  readonly #kubeconfig: string;
  readonly #transport: KubeTransport;
  readonly #parts: AsyncDisposableStack;

  private constructor(kubeconfig: string, transport: KubeTransport, parts: AsyncDisposableStack) {
    this.#kubeconfig = kubeconfig;
    this.#transport = transport;
    this.#parts = parts;
  }

  static async start(image: string): Promise<KubeApiServer> {
    await using parts = new AsyncDisposableStack();
    const token = randomBytes(16).toString('hex');
    const server = await startApiServer(image, { etcd: await startEtcd(parts), token, parts });
    const kubeconfig = join(parts.use(await mkdtempDisposable(join(tmpdir(), 'kube-api-'))).path, 'config');
    await writeFile(kubeconfig, await kubeconfigFor(server, token), { mode: 0o600 });
    const transport = new KubeTransport(await connectToKubernetes({ KUBECONFIG: kubeconfig }), {
      agent: 'test',
    });
    parts.defer(() => transport.close());
    return new KubeApiServer(kubeconfig, transport, parts.move());
  }

  /** Runs Helm as an administrator of this server. */
  async helm(...args: readonly string[]): Promise<string> {
    return run(await ensureTool('helm'), [...args, `--kubeconfig=${this.#kubeconfig}`]);
  }

  /** The JSON at a path, such as `/version`. */
  read(path: string): Promise<unknown> {
    return this.#transport.json({ verb: 'get', about: path, path });
  }

  /**
   * Applies an object as `kubectl apply --server-side` does: an unknown field is an error.
   * @returns the object as it is, or would be, stored
   */
  apply(object: KubeObject, { dryRun = false } = {}): Promise<unknown> {
    const query = { fieldManager: 'test', force: true, fieldValidation: 'Strict' };
    return this.#send('apply', object, {
      query: { ...query, dryRun: dryRun ? 'All' : undefined },
      body: object,
    });
  }

  /** Succeeds if the server would delete this object. */
  async admitDeletion(object: KubeObject): Promise<void> {
    await this.#send('delete', object, { query: { dryRun: 'All' } });
  }

  async #send(
    verb: 'apply' | 'delete',
    object: KubeObject,
    parts: Pick<ApiRequest, 'query' | 'body'>,
  ): Promise<unknown> {
    const { namespace = 'default', name = '' } = object.metadata ?? {};
    const request = requestFor(verb, await this.#discover(object), { namespace, name });
    return this.#transport.json({ ...request, ...parts });
  }

  async #discover({ apiVersion = '', kind }: KubeObject): Promise<Kind<KubeObject>> {
    const path = `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`;
    const { resources } = (await this.read(path)) as { readonly resources: readonly Resource[] };
    const found = resources.find((resource) => resource.kind === kind && !resource.name.includes('/'));
    if (found === undefined) throw new Error(`${apiVersion} has no kind ${kind}`);
    return { apiVersion, kind: found.kind, plural: found.name, namespaced: found.namespaced };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#parts.disposeAsync();
  }
}

/** @returns its URL for other containers */
async function startEtcd(parts: AsyncDisposableStack): Promise<string> {
  const url = `http://0.0.0.0:${ETCD_PORT}`;
  const started = await container(IMAGES.etcd, ETCD_PORT, { path: '/health', tls: false })
    .withEntrypoint(['/usr/local/bin/etcd'])
    .withCommand(['--data-dir=/data', `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`])
    // Without it, etcd 3.4 refuses to start on arm64.
    .withEnvironment({ ETCD_UNSUPPORTED_ARCH: 'arm64' })
    .withTmpFs({ '/data': 'rw' })
    .start();
  parts.defer(async () => {
    await started.stop({ timeout: 0 });
  });
  return `http://${started.getIpAddress('bridge')}:${ETCD_PORT}`;
}

/** @returns its URL on this machine */
async function startApiServer(
  image: string,
  { etcd, token, parts }: { readonly etcd: string; readonly token: string; readonly parts: AsyncDisposableStack },
): Promise<string> {
  const { cert, key } = await (await authority()).issue('127.0.0.1');
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const files = {
    '/tls.crt': cert,
    '/tls.key': key,
    '/accounts.key': privateKey.export({ type: 'sec1', format: 'pem' }),
    '/tokens.csv': `${token},admin,admin,system:masters\n`,
  };
  const started = await container(image, PORT, { path: '/readyz', tls: true })
    .withCopyContentToContainer(copies(files))
    .withEntrypoint(['/usr/local/bin/kube-apiserver'])
    .withCommand([
      `--etcd-servers=${etcd}`,
      ...['--tls-cert-file=/tls.crt', '--tls-private-key-file=/tls.key'],
      ...['--token-auth-file=/tokens.csv', '--authorization-mode=RBAC'],
      ...['--service-account-key-file=/accounts.key', '--service-account-signing-key-file=/accounts.key'],
      '--service-account-issuer=https://kubernetes.default.svc',
      '--service-cluster-ip-range=10.96.0.0/16',
      // Without controllers no namespace gets its default ServiceAccount, so every pod would be refused.
      '--disable-admission-plugins=ServiceAccount',
    ])
    .start();
  parts.defer(async () => {
    await started.stop({ timeout: 0 });
  });
  return publishedAddress(started, PORT, true);
}

async function kubeconfigFor(server: string, token: string): Promise<string> {
  const ca = Buffer.from((await authority()).pem).toString('base64');
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority-data': ca } }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  });
}
