import { unescape } from 'node:querystring';
import type { SecureContext } from 'node:tls';
import type { Words } from '../base/words.ts';

/** A certificate that a client presents, and its private key, both as PEM. */
export interface ClientCertificate {
  readonly cert: string;
  readonly key: string;
}

/** How a client connects, whatever the address is. */
export interface ClientOptions {
  /** PEM of the only authorities to trust; without it the public ones are trusted. */
  readonly ca?: string | undefined;
  /** The flag or variable that has `ca`, for messages. */
  readonly caSource?: Words | undefined;
  /** PEM certificates to trust in addition to the public ones. Ignored with `ca`. */
  readonly extraCas?: readonly string[] | undefined;
  /** Made from `extraCas` and the client certificate, so that each connection need not parse them again. */
  readonly secureContext?: SecureContext | undefined;
  /** The name that the server's certificate must have, instead of the host of the address. */
  readonly serverName?: string | undefined;
  /** Accept any certificate. */
  readonly skipVerify?: boolean | undefined;
  readonly clientCertificate?: ClientCertificate | undefined;
  /** URL of an HTTP proxy. It can contain a password. */
  readonly proxy?: string | undefined;
  /** Sent with each request; names in lower case. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Unix socket to connect to, instead of the host and port of the address. */
  readonly socketPath?: string | undefined;
}

/** To whom requests go, and how. */
export interface Route extends ClientOptions {
  /** Such as `https://bao-0.bao:8200`, without a slash at its end. It may have a path, which precedes `/v1/`. */
  readonly url: string;
  /**
   * The IP address to connect to, instead of what the name resolves to. Certificates are still checked against the
   * name.
   */
  readonly ip?: string | undefined;
}

const UNIX = 'unix://';

/** The path in an address such as `unix:///run/agent.sock`; undefined for any other address. */
export function socketPathOf(address: string): string | undefined {
  return address.startsWith(UNIX) ? address.slice(UNIX.length) : undefined;
}

/** The route to an address. */
export function routeTo(address: string, options: ClientOptions, ip?: string): Route {
  const socketPath = socketPathOf(address);
  if (socketPath === undefined) return { ...options, url: address.replace(/\/+$/, ''), ip };
  return { ...options, url: 'http://localhost', socketPath, proxy: undefined };
}

/** What all requests on a route have in common. */
export interface RequestBase {
  /** The request target up to and including `/v1/`. */
  readonly prefix: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** The beginning of each request's target, and the headers that `bao` would send. */
export function requestBase({ url, proxy, headers }: Route): RequestBase {
  const address = new URL(url);
  // Plain HTTP is not tunnelled: the proxy gets the whole URL.
  const isForwarded = proxy !== undefined && address.protocol === 'http:';
  return {
    prefix: `${isForwarded ? address.origin : ''}${address.pathname.replace(/\/$/, '')}/v1/`,
    headers: {
      host: address.host,
      connection: 'keep-alive',
      // Listeners with require_request_header refuse requests without it.
      'x-vault-request': 'true',
      ...basicLogin('authorization', address),
      ...(isForwarded && basicLogin('proxy-authorization', new URL(proxy))),
      ...headers,
    },
  };
}

/** The header with the user and password of a URL, if it has them. */
export function basicLogin(header: string, { username, password }: URL): Record<string, string> {
  if (username === '' && password === '') return {};
  return { [header]: `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString('base64')}` };
}

/** Host and port of a URL, as sockets take them. */
export function endpointOf({ protocol, hostname, port }: URL): { host: string; port: number } {
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) || (protocol === 'https:' ? 443 : 80) };
}
