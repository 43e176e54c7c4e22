import { EventEmitter } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import * as net from 'node:net';
import { PassThrough } from 'node:stream';
import * as tls from 'node:tls';
import * as zlib from 'node:zlib';
import pino from 'pino';
import type { SimulatedClock } from '../machine/clock.ts';
import { MemorySocket } from '../machine/socket.ts';
import type { Host } from './outside.ts';

/** The process that an instance runs as. */
type Current = () => Host & { readonly clock: SimulatedClock };

/**
 * Modules of Node, and packages, that need no simulated counterpart. Any other is refused, so that nothing real is
 * reached.
 */
export const HARMLESS =
  /^(async_hooks|assert|buffer|diagnostics_channel|events|path|querystring|readline|stream(\/\w+)?|url|util|zod|yaml|semver.*|prom-client|reflect-metadata)$/;

/** The modules by which a program reaches files, the network, a terminal and other programs. */
export function outsideModules(current: Current): Record<string, unknown> {
  const connect = (options: ConnectOptions): MemorySocket => connectTo(current(), options);
  const connectTls = (options: ConnectOptions): MemorySocket => connect({ ...options, ca: options.ca ?? '' });
  return {
    fs: following(() => current().process.launch.files),
    'fs/promises': following(() => current().process.launch.files.promises),
    os: { homedir: () => '/home', tmpdir: () => '/tmp', hostname: () => 'host', constants: { signals: {} } },
    net: { ...net, connect, createConnection: connect, createServer: undefined },
    tls: { ...tls, connect: connectTls },
    http: { ...http, Agent: connecting(http.Agent, connect) },
    https: { ...https, Agent: connecting(https.Agent, connectTls) },
    'dns/promises': { lookup: () => Promise.resolve([]) },
    child_process: { spawn: (command: string, args: string[]) => spawn(current(), command, args) },
    'readline/promises': {
      createInterface: () => ({
        question: () => Promise.resolve(current().process.nextAnswer()),
        close: () => undefined,
      }),
    },
    zlib: {
      ...zlib,
      createInflateRaw: (options: zlib.ZlibOptions) => inOrder(zlib.createInflateRaw(options), current().clock),
    },
    // The executor tunes the garbage collector of its process, which here is that of the whole world.
    v8: { setFlagsFromString: () => undefined },
    vm: { runInNewContext: () => () => undefined },
    perf_hooks: {
      PerformanceObserver: class {
        observe = (): void => undefined;
      },
    },
    pino: Object.assign(
      (options: pino.LoggerOptions) => {
        const { process } = current();
        const timestamp = (): string => `,"time":"${new Date(process.now()).toISOString()}"`;
        return pino({ ...options, timestamp }, { write: (line) => (process.stdout += line) });
      },
      { stdTimeFunctions: {} },
    ),
  };
}

/** An object that stands for whichever one `target` returns at each use. */
export function following(target: () => object): object {
  return new Proxy(
    {},
    {
      get(_proxy, name) {
        if (name === '__esModule') return undefined;
        const value: unknown = Reflect.get(target(), name);
        return typeof value === 'function' ? (value.bind(target()) as unknown) : value;
      },
      set: (_proxy, name, value) => Reflect.set(target(), name, value),
    },
  );
}

interface ConnectOptions {
  readonly host: string;
  readonly ca?: string | undefined;
  readonly onread?: net.OnReadOpts;
}

/** A class of agents that connect with `connect`. Node's own would ask the real resolver and the real network. */
function connecting(Agent: typeof http.Agent, connect: (options: ConnectOptions) => MemorySocket): typeof http.Agent {
  return class extends Agent {
    override createConnection(options: http.ClientRequestArgs): MemorySocket {
      return connect(options as ConnectOptions);
    }
  };
}

function connectTo({ process, outside }: Host, { host, ca, onread }: ConnectOptions): MemorySocket {
  const { client, server } = MemorySocket.pair(process, onread);
  const code = outside.accept(server, host, ca);
  if (code !== undefined)
    process.afterLatency(() => client.destroy(Object.assign(new Error(`connect ${code} ${host}`), { code })));
  return client;
}

function spawn({ process, outside }: Host, command: string, args: readonly string[]): EventEmitter {
  if (command !== 'kubectl') throw new Error(`the simulation lacks the program ${command}`);
  const child = Object.assign(new EventEmitter(), { stdout: new PassThrough(), stderr: new PassThrough() });
  outside.kubectl(args, ({ code, stdout, stderr }) => {
    process.afterLatency(() => {
      child.stdout.end(stdout);
      child.stderr.end(stderr);
      process.afterLatency(() => child.emit('close', code));
    });
  });
  return child;
}

/** Makes the clock wait for a stream of zlib, which works in the thread pool. */
function inOrder(stream: zlib.InflateRaw, clock: SimulatedClock): zlib.InflateRaw {
  const transform = stream._transform.bind(stream);
  stream._transform = (chunk, encoding, done) => {
    const work = Promise.withResolvers<undefined>();
    stream.once('close', work.resolve);
    transform(chunk, encoding, (error) => {
      work.resolve(undefined);
      done(error);
    });
    void clock.inOrder(work.promise);
  };
  return stream;
}
