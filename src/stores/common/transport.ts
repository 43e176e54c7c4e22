import http from 'node:http';
import https from 'node:https';
import type tls from 'node:tls';
import type { Target } from '../../api/target.ts';
import { readCertificates } from '../../base/certificates.ts';
import { trustAlso } from '../../base/network.ts';
import { privateCertificatesIn } from '../../base/system-certificates.ts';
import { field } from '../../base/words.ts';
import type { StoreAccess } from '../store.ts';
import { failWhenIdle } from './connection.ts';
import { type Proxies, proxiesFor } from './proxy.ts';
import { reuseReadBuffer } from './read-buffer.ts';

/** Milliseconds before a request is sent for the second time. */
const RETRY_DELAY_MS = 500;

/**
 * The connections of one store, and of the services that issue its tokens: their proxy, CA and timeout.
 *
 * It changes nothing in the process, so stores with different proxies and CAs work side by side.
 */
export class StoreTransport {
  readonly proxies: Proxies;
  /** Milliseconds before the first retry of a request. */
  readonly retryDelay: number;
  readonly #timeout: number;
  readonly #onDelivered: (() => void) | undefined;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #certificates: readonly string[];
  /** The agents, by protocol and proxy. */
  readonly #agents = new Map<string, http.Agent>();
  #context: tls.SecureContext | undefined;

  /**
   * The `proxy` of the credentials takes precedence over that of the target, and both over the environment.
   * @throws {Failure} `config` for an invalid proxy, or a `caCert` without a readable certificate
   */
  constructor(target: Pick<Target, 'proxy'>, access: StoreAccess, environment = process.env) {
    // Templates leave unused keys empty.
    const { caCert, proxy } = access.credentials;
    this.#certificates = caCert ? readCertificates(caCert, 'caCert') : [];
    this.proxies = proxy
      ? proxiesFor(proxy, 'credentials: proxy', environment)
      : proxiesFor(target.proxy, field('target.proxy'), environment);
    this.retryDelay = access.retryDelay ?? RETRY_DELAY_MS;
    this.#timeout = access.timeout;
    this.#onDelivered = access.onDelivered;
    this.#environment = environment;
  }

  /** Keep-alive connections for URLs with this protocol. */
  agentFor({ protocol }: Pick<URL, 'protocol'>): http.Agent {
    return this.#agent(protocol, protocol === 'https:' ? this.proxies.https : this.proxies.http);
  }

  /** The agents of both protocols, under the names that the AWS SDK has for them. */
  get agents(): { httpAgent: http.Agent; httpsAgent: http.Agent } {
    return {
      httpAgent: this.agentFor({ protocol: 'http:' }),
      httpsAgent: this.agentFor({ protocol: 'https:' }),
    };
  }

  /**
   * Connections to a token service of Google or Azure. Their libraries use any proxy that is set, whatever its
   * protocol.
   * @param variable a further variable that the library reads, before HTTP_PROXY
   */
  loginAgentFor({ protocol }: Pick<URL, 'protocol'>, variable = 'HTTP_PROXY'): http.Agent {
    const further = this.#environment[variable] || this.#environment[variable.toLowerCase()];
    const usable = further && /^https?:\/\//.test(further) ? further : undefined;
    return this.#agent(protocol, this.proxies.https ?? usable ?? this.proxies.http);
  }

  /** Closes all connections. */
  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }

  #agent(protocol: string, proxy: string | undefined): http.Agent {
    const name = `${protocol} ${proxy ?? ''}`;
    return this.#agents.getOrInsertComputed(name, () => this.#createAgent(protocol === 'https:', proxy));
  }

  #createAgent(isSecure: boolean, proxy: string | undefined): http.Agent {
    const proxyEnv = { HTTP_PROXY: proxy, HTTPS_PROXY: proxy, NO_PROXY: this.proxies.exceptions };
    const options = { keepAlive: true, timeout: this.#timeout, proxyEnv };
    const agent = isSecure ? new https.Agent(options) : new http.Agent(options);
    if (isSecure) {
      const connect = agent.createConnection.bind(agent);
      // Loading the public CAs is slow, so it waits for the first TLS connection.
      agent.createConnection = (to, done) =>
        connect({ ...to, secureContext: this.#trust() } as https.RequestOptions, done);
    }
    if (proxy?.startsWith('https:')) trustProxyBy(agent, this.#trust());
    // Node reads the response of a proxy from the socket's stream.
    if (proxy === undefined) reuseReadBuffer(agent);
    return failWhenIdle(agent, this.#timeout, this.#onDelivered);
  }

  #trust(): tls.SecureContext {
    return (this.#context ??= trustAlso([...this.#certificates, ...this.#bundles()]));
  }

  /** The CAs that the clouds' own programs would trust here. */
  #bundles(): string[] {
    return privateCertificatesIn([this.#environment.AWS_CA_BUNDLE, this.#environment.SSL_CERT_FILE]);
  }
}

/** What the class of a provider is opened with. */
export interface StoreContext extends StoreAccess {
  readonly transport: StoreTransport;
}

/**
 * Sets the CAs for the TLS connection to the proxy itself. Node has no option for that. If a later version keeps these
 * options elsewhere, only public CAs are trusted, and the test of an HTTPS proxy fails.
 */
function trustProxyBy(agent: http.Agent, secureContext: tls.SecureContext): void {
  const key = Object.getOwnPropertySymbols(agent).find(({ description }) => description === 'kProxyConfig');
  const config = key && (Reflect.get(agent, key) as { proxyConnectionOptions?: object } | null);
  Object.assign(config?.proxyConnectionOptions ?? {}, { secureContext });
}
