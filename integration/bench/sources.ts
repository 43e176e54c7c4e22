import { fork } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { OpenBaoServer } from '../servers/openbao.ts';
import { until } from '../servers/until.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { sendSnapshot, takeSnapshot } from '../../src/sandbox/requests.ts';
import { rewriteBackup } from '../../src/sandbox/rewrite-backup.ts';
import { unpackBackup } from '../../src/sandbox/unpack-backup.ts';
import { stateEntry } from '../../src/archive/testing/entries.ts';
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
/** Milliseconds in which a server has to load them. */
const LOAD_TIMEOUT = 300_000;

/** A real OpenBao with this many bytes of random data: in many small entries, or in large secrets, which it sends three times as fast. */
export async function realSource(bytes: number, hasLargeSecrets: boolean): Promise<Source> {
  const server = await OpenBaoServer.start({ tls: true });
  await server.setSecret(CANARY.name, CANARY.value);
  await (hasLargeSecrets ? server.fill(bytes) : addSmallEntries(server, bytes));
  const [address = ''] = server.addresses;
  return {
    server,
    address,
    ca: server.ca ?? '',
    token: await server.adminToken(),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

/** Appends them to a snapshot, which the server restores: half a million writes would take an hour. */
async function addSmallEntries(server: OpenBaoServer, bytes: number): Promise<void> {
  const { signal } = new AbortController();
  const token = await server.adminToken();
  const { uuid } = (await server.read('sys/mounts/secret')) as { readonly uuid: string };
  const keys = Array.from(
    { length: bytes / ENTRY_BYTES },
    () => `logical/${uuid}/filling/${randomUUID()}`,
  ).sort();
  const added = Buffer.concat(keys.map((key) => stateEntry(key, randomBytes(ENTRY_BYTES - key.length))));
  const node = new OpenBaoNode({ timeout: LOAD_TIMEOUT, ca: server.ca }, server.addresses[0] ?? '');
  try {
    const tar = await Array.fromAsync(
      rewriteBackup(unpackBackup(takeSnapshot(node, token, signal)), added, () => undefined),
    );
    await server.setSecret(CANARY.name, 'before the restore');
    await sendSnapshot(node, token, tar, signal);
  } finally {
    node.close();
  }
  const isBack = async (): Promise<boolean> => (await server.secret(CANARY.name)) === CANARY.value;
  await until('the server has the entries', isBack, LOAD_TIMEOUT);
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
