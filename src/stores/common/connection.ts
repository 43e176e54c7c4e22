import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { Readable, type Duplex } from 'node:stream';
import tls from 'node:tls';
import { readCertificates } from '../../base/certificates.ts';
import { extendWhileSending } from './send-queue.ts';

/**
 * Keep-alive connections to one server. Each fails with ETIMEDOUT when no byte has been transferred for `timeout`
 * milliseconds: a limit for the whole request would fail large parts on slow lines.
 */
export function patientAgent({ protocol }: URL, timeout: number): http.Agent {
  return patientAgents(timeout)[protocol === 'https:' ? 'httpsAgent' : 'httpAgent'];
}

/** A {@link patientAgent} for each protocol, under the names that the AWS SDK has for them. They follow the proxies of the environment. */
export function patientAgents(timeout: number): { httpAgent: http.Agent; httpsAgent: https.Agent } {
  const options = { keepAlive: true, timeout, proxyEnv: process.env };
  return {
    httpAgent: breakSilence(new http.Agent(options), timeout),
    // An intermediate CA is enough without its root, as for curl.
    httpsAgent: breakSilence(new https.Agent({ ...options, allowPartialTrustChain: true }), timeout),
  };
}

/** What both net.Socket and tls.TLSSocket are. */
type Connection = Duplex & { readonly setTimeout: (milliseconds: number) => unknown };

function breakSilence<T extends http.Agent>(agent: T, timeout: number): T {
  const connect = agent.createConnection.bind(agent);
  const silence = (): Error => Object.assign(new Error(`no data for ${timeout} ms`), { code: 'ETIMEDOUT' });
  const watch = (connection: Duplex): void => {
    connection.on('timeout', () => connection.destroy(silence()));
    if (connection instanceof net.Socket) extendWhileSending(connection, timeout);
  };
  agent.createConnection = (options, done) => {
    // Node limits connecting to a proxy, but not the TLS handshake with the server behind it.
    const limit = setTimeout(() => {
      // The agent listens for this on all connections that it has handed to a request.
      if (!connection || connection.listenerCount('agentRemove') > 0) return;
      done?.(silence(), connection);
      connection.destroy();
    }, 2 * timeout).unref();
    const connection = connect(options, (error, stream) => {
      clearTimeout(limit);
      const tunnel = stream as Connection | undefined;
      // Through a proxy, the connection to the server itself comes later and without a limit. Others come at once.
      if (tunnel && !error) {
        tunnel.setTimeout(timeout);
        watch(tunnel);
      }
      done?.(error, stream);
    });
    if (connection) watch(connection);
    // Node leaves connections to a proxy for http:// without a limit.
    if (connection instanceof net.Socket && !connection.timeout) connection.setTimeout(timeout);
    return connection;
  };
  return agent;
}

/**
 * Trusts the CA of a store in addition to the public ones, in the whole process: the SDKs fetch
 * tokens over connections that accept no CA of their own. Connections that name their CA, such as those to OpenBao, are not
 * affected.
 * @throws {Failure} `config` when `pem` contains no readable certificate
 */
export function trustAuthority(pem: string): void {
  const given = readCertificates(pem, 'caCert');
  tls.setDefaultCACertificates([...new Set([...tls.getCACertificates('default'), ...given])]);
}

/** Bytes passed to a connection at a time. */
const SLICE = 256 * 1024;

/**
 * A part as a stream of slices of its own memory. TLS encrypts each buffer as a whole into new memory: with whole
 * parts that doubles the memory of an upload.
 */
export function sliced(part: Buffer): Readable {
  return Readable.from(slices(part), { objectMode: false });
}

function* slices(part: Buffer): Generator<Buffer> {
  for (let start = 0; start < part.length; start += SLICE) yield part.subarray(start, start + SLICE);
}
