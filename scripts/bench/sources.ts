import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { CURRENT_OPENBAO, OPENBAO_VARIABLES } from '../../emulators/openbao.ts';
import { OpenBaoServer } from '../../integration/servers/openbao.ts';
import type { LeaderAddress } from './leader.ts';

/** A server with a snapshot of a known size. */
export interface Source extends AsyncDisposable {
  readonly address: string;
  readonly ca: string;
  readonly token: string;
}

/** What is measured: the version that clusters get by default, unless the variable names another image. */
export const OPENBAO = process.env[OPENBAO_VARIABLES.openbao] || CURRENT_OPENBAO.openbao;

/** A real OpenBao that holds so many bytes of random secrets. */
export async function realSource(bytes: number): Promise<Source> {
  const server = await OpenBaoServer.start({ tls: true, image: OPENBAO });
  await server.fill(bytes);
  const [address = ''] = server.addresses;
  return {
    address,
    ca: server.ca ?? '',
    token: await server.adminToken(),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

/** A generated snapshot, stored (gzip level 0) or compressed, from a process of its own. */
export async function generatedSource(gibibytes: number, level: number): Promise<Source> {
  const child = fork(join(import.meta.dirname, 'leader.ts'), [String(gibibytes * 2 ** 30), String(level)]);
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
