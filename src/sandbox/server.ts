import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { Failure, messageOf } from '../base/failure.ts';
import { sleep } from '../base/time.ts';
import { formatDuration } from '../base/units.ts';
import { OpenBaoNode, type Health } from '../openbao/node.ts';
import type { Confine } from './no-network.ts';

/** An OpenBao, or Vault, to start for a while. */
export interface ServerInput {
  /** Its program. */
  readonly program: string;
  /** For its data. */
  readonly folder: string;
  /** What its configuration says of the seal; empty for a Shamir seal. */
  readonly stanzas: object;
  /** What its seal reads from the environment. */
  readonly env: Readonly<Record<string, string>>;
  readonly confine: Confine;
  readonly signal: AbortSignal;
}

/** A server that runs beside this program and ends with it. */
export interface Server extends AsyncDisposable {
  readonly node: OpenBaoNode;
  /** The last errors in its log. */
  readonly errors: () => string;
  readonly hasEnded: () => boolean;
}

const POLL = 100;
/** Milliseconds that a server may need until it responds. */
const START = 60_000;
/** Milliseconds that a request may take. The first ones of a server wait for its election. */
const PATIENCE = 60_000;
/** Milliseconds that OpenBao may need to open the data that it took. */
const OPENING = 5 * 60_000;
/** Lines of the log that a failure quotes. */
const QUOTED = 4;
/** Characters of an error with several lines that a failure quotes. */
const LONGEST = 600;
/** Errors that each server logs while its data is replaced. */
const USUAL = /cannot find peer|Raft RPC layer closed/;

/** Starts a server that listens on this machine only, and waits until it responds. */
export async function startServer(input: ServerInput): Promise<Server> {
  const { program, folder, env, confine, signal } = input;
  const [api = 0, raft = 0] = await freePorts(2);
  const [data, temporary, file] = ['data', 'tmp', 'server.json'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  await Promise.all([data, temporary].map((path) => mkdir(path, { recursive: true })));
  await writeFile(file, JSON.stringify(configuration(data, api, raft, input.stanzas)), { mode: 0o600 });
  const [command, args] = confine(program, 'server', `-config=${file}`);
  const child = spawn(command, args, {
    cwd: folder,
    // Not the variables of this program: they have the credentials of the store.
    env: { PATH: process.env.PATH, HOME: folder, TMPDIR: temporary, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
    // A process group of its own, so that its plugins end with it.
    detached: true,
  });
  const errors: string[] = [];
  for (const stream of [child.stdout, child.stderr]) keepErrors(stream, errors);
  const ended = once(child, 'close').catch((error: unknown) => errors.push(messageOf(error)));
  const node = new OpenBaoNode({ timeout: PATIENCE }, `http://127.0.0.1:${api}`);
  const server: Server = {
    node,
    errors: () => errors.join('; '),
    hasEnded: () => child.exitCode !== null || child.signalCode !== null,
    [Symbol.asyncDispose]: async () => {
      node.close();
      killGroup(child.pid);
      await ended;
    },
  };
  const health = await poll(server, START, signal, (answer) => answer).catch(() => undefined);
  if (health !== undefined) return server;
  const what = server.hasEnded() ? 'did not start' : `did not respond within ${formatDuration(START)}`;
  await server[Symbol.asyncDispose]();
  signal.throwIfAborted();
  throw serverFailure(
    server,
    what,
    'Check that the version of its image fits the backup, and the settings of the seal.',
  );
}

/** Keeps the last errors in a log. The cause is often on the lines that follow, which have no time. */
function keepErrors(log: Readable, errors: string[]): void {
  let isKept = false;
  createInterface(log).on('line', (line) => {
    const continues = isKept && !/^\S+ \[[A-Z]+\]/.test(line);
    isKept = continues || (/\[ERROR\]|^Error|panic:/i.test(line) && !USUAL.test(line));
    if (!isKept) return;
    const text = `${continues ? errors.pop() : ''} ${line.replace(/^(\S+ \[ERROR\]|\s*\|)/, '')}`;
    errors.push(text.replace(/\s+/g, ' ').trim().slice(0, LONGEST));
    errors.splice(0, errors.length - QUOTED);
  });
}

/** Raft has written all that the server has answered, so it needs no time to stop. */
function killGroup(leader: number | undefined): void {
  try {
    if (leader !== undefined) process.kill(-leader, 'SIGKILL');
  } catch {
    // All of them have ended.
  }
}

/** Asks a server for its health until `find` has something. Undefined if the server ends, or the time is over, before that. */
async function poll<T>(
  { node, hasEnded }: Server,
  milliseconds: number,
  signal: AbortSignal,
  find: (health: Health) => T | undefined,
): Promise<T | undefined> {
  const deadline = performance.now() + milliseconds;
  while (!hasEnded() && performance.now() < deadline) {
    const health = await node.health(signal).catch(() => undefined);
    const found = health && find(health);
    if (found !== undefined) return found;
    await sleep(POLL, signal);
  }
  return undefined;
}

/** What OpenBao logs when the seal does not open the data that was restored. It does not try again. */
const WITHOUT_KEY = /restore failed to get stored keys/;

/**
 * Waits until a server is unsealed and active.
 * @param before id of the cluster whose data it is replacing
 * @returns the id of the cluster whose data it has
 * @throws {Failure} `rehearsal-failed`
 */
export async function waitUntilActive(
  server: Server,
  before: string | undefined,
  signal: AbortSignal,
): Promise<string> {
  const id = await poll(server, OPENING, signal, ({ clusterId, sealed, standby }) => {
    if (WITHOUT_KEY.test(server.errors()))
      throw serverFailure(server, 'stayed sealed', 'The backup needs the seal key under which it was made.');
    return !sealed && !standby && clusterId !== before ? clusterId : undefined;
  });
  if (id === undefined) throw serverFailure(server, 'did not become active', TOO_SMALL);
  return id;
}

/**
 * Waits until a server with a Shamir seal has applied data that needs another unseal key.
 * @throws {Failure} `rehearsal-failed`
 */
export async function waitUntilSealed(server: Server, signal: AbortSignal): Promise<void> {
  const isSealed = await poll(server, OPENING, signal, ({ sealed }) => sealed || undefined);
  if (isSealed === undefined) throw serverFailure(server, 'did not apply the backup', TOO_SMALL);
}

const TOO_SMALL = 'Check that it has enough memory and disk space, and that its version fits the backup.';

function serverFailure({ errors }: Server, what: string, hint: string): Failure {
  return new Failure(
    'rehearsal-failed',
    `the throwaway OpenBao ${what}: ${errors() || 'it gave no reason'}`,
    { hint },
  );
}

function configuration(data: string, api: number, raft: number, stanzas: object): object {
  return {
    ...stanzas,
    api_addr: `http://127.0.0.1:${api}`,
    cluster_addr: `http://127.0.0.1:${raft}`,
    // Only Vault knows it. A pod may not lock memory.
    disable_mlock: true,
    // Only Vault knows it. From 2.0 on it asks for a token to make the first one.
    enable_unauthenticated_access: ['generate-root'],
    log_level: 'warn',
    storage: [{ raft: { path: data, node_id: 'copy', performance_multiplier: 1 } }],
    listener: [
      {
        tcp: {
          address: `127.0.0.1:${api}`,
          cluster_address: `127.0.0.1:${raft}`,
          tls_disable: true,
          http_read_timeout: '24h',
          max_request_duration: '24h',
          // From 2.5.3 on they are off unless a listener asks for them.
          disable_unauthed_generate_root_endpoints: false,
        },
      },
    ],
  };
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))));
  return ports;
}
