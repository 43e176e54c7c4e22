import { deepStrictEqual } from 'node:assert';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { run } from '../../scripts/run.ts';
import { type ManySecrets, nameOf, sampleOf, valuesOf } from '../servers/many-secrets.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { until } from '../servers/until.ts';
import type { Filling } from './add-secrets.ts';
import type { LeaderAddress } from './leader.ts';

/** A server with a snapshot of a known size. */
export interface Source extends AsyncDisposable {
  readonly address: string;
  readonly ca: string;
  readonly token: string;
  /** Absent for a generated snapshot. */
  readonly server?: OpenBaoServer;
}

/** A secret that every real source has. */
export const CANARY = { name: 'canary', value: 'original' } as const;

/** Bytes of an entry, as real servers have them on average. */
const ENTRY_BYTES = 750;
/** Bytes of a value that makes an entry of {@link ENTRY_BYTES} in KV version 1, with its key and its encryption. */
const VALUE_BYTES = 635;
/** Milliseconds in which a server has to load the added secrets. */
const LOAD_TIMEOUT_MS = 300_000;
/** How many of the added secrets a server has to read back. */
const SAMPLE_SIZE = 100;

/** The secrets of KV version 1 that make a snapshot of this many bytes. */
export function secretsOfSize(bytes: number): ManySecrets {
  return { engine: 1, mount: 'secret/', count: Math.round(bytes / ENTRY_BYTES), valueBytes: VALUE_BYTES };
}

/** Secrets with values of about {@link VALUE_BYTES} in a KV engine of version 2. */
export function versionedSecrets(count: number): ManySecrets {
  return { engine: 2, mount: 'versioned/', count, valueBytes: VALUE_BYTES };
}

/**
 * A real OpenBao with this many bytes of random data: in many small entries, or in large secrets, which it sends three
 * times as fast.
 */
export function realSource(bytes: number, hasLargeSecrets: boolean): Promise<Source> {
  if (hasLargeSecrets || bytes === 0) return filledSource((server) => server.fill(bytes));
  return sourceWith(secretsOfSize(bytes));
}

/** A real OpenBao with these secrets. It has read a sample of them back. `before` runs while it has none. */
export function sourceWith(secrets: ManySecrets, before?: (server: OpenBaoServer) => Promise<void>): Promise<Source> {
  return filledSource(async (server, source) => {
    await before?.(server);
    await loadSecrets(server, source, secrets);
  });
}

async function filledSource(fill: (server: OpenBaoServer, source: Source) => Promise<void>): Promise<Source> {
  await using resources = new AsyncDisposableStack();
  const server = resources.use(await OpenBaoServer.start({ tls: true }));
  await server.setSecret(CANARY.name, CANARY.value);
  const source: Source = {
    server,
    address: server.addresses[0] ?? '',
    ca: server.ca ?? '',
    token: await server.adminToken(),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
  await fill(server, source);
  resources.move();
  return source;
}

async function loadSecrets(server: OpenBaoServer, { address, ca, token }: Source, secrets: ManySecrets): Promise<void> {
  if (secrets.engine === 2) {
    await server.write(`sys/mounts/${secrets.mount.slice(0, -1)}`, { type: 'kv', options: { version: '2' } });
    // The first write makes the engine's salt and key.
    await until('the engine takes secrets', () => writeSecret(server, secrets, 0, 1).then(() => true));
  }
  const filling: Filling = { address, ca, token, sealKey: server.sealKey, secrets, timeout: LOAD_TIMEOUT_MS };
  await run(process.execPath, [join(import.meta.dirname, 'add-secrets.ts'), JSON.stringify(filling)]);
  await until('the server has the secrets', () => server.read(apiPath(secrets, secrets.count - 1)), LOAD_TIMEOUT_MS);
  for (const number of sampleOf(secrets, SAMPLE_SIZE)) {
    const read = (await server.read(apiPath(secrets, number))) as { readonly data?: unknown };
    deepStrictEqual(secrets.engine === 2 ? read.data : read, valuesOf(secrets, number));
  }
}

/** Writes a version of one of the secrets by a request. */
export function writeSecret(
  server: OpenBaoServer,
  secrets: ManySecrets,
  number: number,
  version: number,
): Promise<void> {
  const data = valuesOf(secrets, number, version);
  return server.write(apiPath(secrets, number), secrets.engine === 2 ? { data } : data);
}

function apiPath({ engine, mount }: ManySecrets, number: number): string {
  return `${mount}${engine === 2 ? 'data/' : ''}${nameOf(number)}`;
}

/** A generated snapshot, stored (gzip level 0) or compressed, from a process of its own. */
export async function generatedSource(bytes: number, level: number): Promise<Source> {
  const child = fork(join(import.meta.dirname, 'leader.ts'), [String(bytes), String(level)]);
  const [{ address, ca }] = (await once(child, 'message')) as [LeaderAddress];
  return {
    address,
    ca,
    token: 'any',
    [Symbol.asyncDispose]: async () => {
      const ended = once(child, 'exit');
      child.disconnect();
      await ended;
    },
  };
}
