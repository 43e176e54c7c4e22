import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { OpenBaoServer } from '../../integration/servers/openbao.ts';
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

/** A real OpenBao with this many bytes of random secrets. */
export async function realSource(bytes: number): Promise<Source> {
  const server = await OpenBaoServer.start({ tls: true });
  await server.fill(bytes);
  await server.setSecret(CANARY.name, CANARY.value);
  const [address = ''] = server.addresses;
  return {
    server,
    address,
    ca: server.ca ?? '',
    token: await server.adminToken(),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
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
