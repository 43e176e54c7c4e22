import { Network } from 'testcontainers';
import { authority } from '../../src/base/testing/certificates.ts';
import { send } from './http.ts';
import { type OpenBaoNode, startAlone } from './openbao.ts';
import { until } from './until.ts';

/**
 * An OpenBao as people run it on machines: started by `bao server`, with a Shamir seal, TLS, and the time limits that a
 * listener has by default.
 */
export class Machines implements AsyncDisposable {
  readonly nodes: readonly OpenBaoNode[];
  readonly token: string;
  /** The unseal key: there is one. */
  readonly key: string;
  readonly #ca: string;
  readonly #resources: AsyncDisposableStack;

  private constructor(
    nodes: readonly OpenBaoNode[],
    { token, key, ca }: { readonly token: string; readonly key: string; readonly ca: string },
    resources: AsyncDisposableStack,
  ) {
    this.nodes = nodes;
    this.token = token;
    this.key = key;
    this.#ca = ca;
    this.#resources = resources;
  }

  /** Starts the nodes, initializes the first, and unseals all. */
  static async start(count: 1 | 3): Promise<Machines> {
    await using resources = new AsyncDisposableStack();
    const network = count > 1 ? resources.use(await new Network().start()) : undefined;
    const names = Array.from({ length: count }, (_, index) => `node-${index}`);
    const options = {
      tls: true,
      listener: { http_read_timeout: undefined },
      config: { seal: undefined, initialize: undefined },
    };
    const nodes = await Promise.all(
      names.map(async (name) => resources.use(await startAlone(options, { name, names, network }))),
    );
    const ca = (await authority()).pem;
    const body = { secret_shares: 1, secret_threshold: 1 };
    const url = `${nodes[0]?.address ?? ''}/v1/sys/init`;
    const made = await send(url, { method: 'POST', body, ca, timeout: 100_000 });
    const init = JSON.parse(made.body.toString()) as { root_token: string; keys: [string] };
    const machines = new Machines(nodes, { token: init.root_token, key: init.keys[0], ca }, resources.move());
    await machines.unsealAll();
    return machines;
  }

  /** Unseals all nodes. The first takes the lead; the others join it and are its standbys. */
  async unsealAll(key = this.key): Promise<void> {
    for (const node of this.nodes) {
      await until(`${node.name} is sealed`, async () => (await node.state()) === 'sealed');
      await this.unseal(node, key);
      const isUp = async (): Promise<boolean> => ['active', 'standby'].includes(await node.state());
      if (node === this.nodes[0]) await until(`${node.name} is up`, isUp);
    }
    await until('all are up', async () => {
      const states = await Promise.all(this.nodes.map((node) => node.state()));
      return states.includes('active') && states.every((state) => ['active', 'standby'].includes(state));
    });
  }

  async unseal(node: OpenBaoNode, key: string): Promise<void> {
    await send(`${node.address}/v1/sys/unseal`, { method: 'POST', body: { key }, ca: this.#ca });
  }

  /** Sends a request to a node. After a restore, pass the token of the source cluster. */
  async request(
    method: string,
    path: string,
    body?: object,
    { token = this.token, node = this.nodes[0] } = {},
  ): Promise<unknown> {
    const headers = { 'x-vault-token': token };
    const response = await send(`${node?.address ?? ''}/v1/${path}`, { method, headers, body, ca: this.#ca });
    if (response.status >= 300) throw new Error(`${method} ${path}: ${response.status} ${response.body.toString()}`);
    return response.body.length === 0 ? undefined : JSON.parse(response.body.toString());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync();
  }
}
