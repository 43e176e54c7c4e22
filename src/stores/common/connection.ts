import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { type Duplex, Readable } from 'node:stream';
import { extendWhileSending } from './send-queue.ts';

/**
 * An agent that uses no proxy, for the metadata server of the node: a proxy would return the identity of another
 * machine.
 */
export function directAgent(url: URL | string): http.Agent {
  return String(url).startsWith('https:') ? new https.Agent() : new http.Agent();
}

/** What both net.Socket and tls.TLSSocket are. */
type Connection = Duplex & { readonly setTimeout: (milliseconds: number) => unknown };

/**
 * Makes each connection of an agent fail with ETIMEDOUT when no byte has been transferred for `timeout` milliseconds. A
 * limit for the whole request would fail large parts on slow networks.
 * @param onDelivered called from time to time while the peer acknowledges what was queued
 */
export function failWhenIdle<T extends http.Agent>(agent: T, timeout: number, onDelivered?: () => void): T {
  const connect = agent.createConnection.bind(agent);
  const idleError = (): Error => Object.assign(new Error(`no data for ${timeout} ms`), { code: 'ETIMEDOUT' });
  const watch = (connection: Duplex): void => {
    connection.on('timeout', () => connection.destroy(idleError()));
    if (connection instanceof net.Socket) extendWhileSending(connection, timeout, onDelivered);
  };
  agent.createConnection = (options, done) => {
    // Node limits connecting to a proxy, but not the TLS handshake with the server behind it.
    const limit = setTimeout(() => {
      // The agent listens for this on all connections that it has handed to a request.
      if (!connection || connection.listenerCount('agentRemove') > 0) return;
      done?.(idleError(), connection);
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

/** Bytes passed to a connection at a time. */
const SLICE = 2 ** 20;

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
