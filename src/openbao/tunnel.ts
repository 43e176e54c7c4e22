import http from 'node:http';
import type net from 'node:net';
import { duplexPair } from 'node:stream';
import tls from 'node:tls';
import { Failure, messageOf } from '../base/failure.ts';
import { networkProblem } from '../base/network.ts';
import { basicLogin } from './route.ts';

/** A TLS connection through an HTTP proxy. */
export interface Tunnel {
  readonly proxy: URL;
  /** Opens the connection to the proxy. */
  readonly open: () => net.Socket;
  /** The server as `host:port`. */
  readonly target: string;
  /** The TLS options of the connection to the server. */
  readonly options: tls.ConnectionOptions;
  readonly onread: net.OnReadOpts | undefined;
}

/** Returns the socket at once, as a direct connection does: its handshake waits until the proxy has connected. */
export function connectThrough({ proxy, open, target, options, onread }: Tunnel): tls.TLSSocket {
  const [near, far] = duplexPair();
  const socket = tls.connect({ ...options, socket: near });
  const connection = open();
  const fail = (description: string): void =>
    void socket.destroy(
      new Failure('server-unreachable', `${target}: the proxy ${proxy.origin}: ${description}`, {
        hint: 'Check BAO_PROXY_ADDR or BAO_HTTP_PROXY. A proxy that needs a login takes it in its URL.',
      }),
    );
  const onError = (error: Error): void => fail(networkProblem(error)?.description ?? messageOf(error));
  const headers = { host: target, ...basicLogin('proxy-authorization', proxy) };
  http
    .request({ method: 'CONNECT', path: target, headers, createConnection: () => connection })
    .on('error', onError)
    .on('connect', ({ statusCode }) => {
      connection.on('error', onError);
      if (statusCode === 200) connection.pipe(far).pipe(connection);
      else fail(`responds with ${statusCode ?? 0}`);
    })
    .end();
  if (onread) socket.on('data', (chunk: Buffer) => deliver(chunk, onread) || socket.pause());
  return socket.on('close', () => connection.destroy());
}

/** Passes a chunk to `onread`, which Node ignores for TLS over a stream. Returns whether the reader wants more. */
function deliver(chunk: Buffer, onread: net.OnReadOpts): boolean {
  const { buffer } = onread;
  let wantsMore = true;
  for (let at = 0; at < chunk.length;) {
    const into = typeof buffer === 'function' ? buffer() : buffer;
    const copied = chunk.copy(into, 0, at);
    at += copied;
    wantsMore = onread.callback(copied, into);
  }
  return wantsMore;
}
