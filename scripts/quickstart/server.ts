import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { retry, sleep } from '../../src/base/time.ts';
import { killGroup, watchGroup } from '../../src/sandbox/process-group.ts';
import { freePort } from '../free-port.ts';
import type { ServerName } from './find-server.ts';
import type { Workspace } from './workspace.ts';

/** The file in the workspace with the server's unseal key. */
export const UNSEAL_KEYS = 'unseal-keys.txt';

/** Milliseconds that a server may need until it listens. */
const START_TIMEOUT_MS = 60_000;

/** An unsealed server of one node. It ends with this process, also if that is killed. */
export interface TemporaryServer extends AsyncDisposable {
  readonly address: string;
  /** The variables with its address and root token. */
  readonly access: Readonly<Record<string, string>>;
}

/**
 * Starts a server with Raft storage on the loopback interface, and initializes it.
 * @param port of its API; a free one by default
 * @throws with the server's own error, such as a port that is in use
 */
export async function startServer(workspace: Workspace, name: ServerName, port?: number): Promise<TemporaryServer> {
  const api = `127.0.0.1:${port ?? (await freePort())}`;
  const cluster = `127.0.0.1:${await freePort()}`;
  const address = `http://${api}`;
  const configuration = {
    storage: { raft: { path: 'data', node_id: 'quickstart', performance_multiplier: 1 } },
    listener: [{ tcp: { address: api, cluster_address: cluster, tls_disable: true } }],
    api_addr: address,
    cluster_addr: `https://${cluster}`,
    disable_mlock: true,
  };
  await mkdir(join(workspace.folder, 'data'));
  await writeFile(join(workspace.folder, 'server.json'), JSON.stringify(configuration));
  await using resources = new AsyncDisposableStack();
  await launch(workspace, name, resources);
  const access = await initialize(workspace, name, address);
  return Object.assign(resources.move(), { address, access });
}

/**
 * Starts the server's process. It waits for the server's log, and not for its port: whatever else listens there must
 * get no request.
 */
async function launch(
  { folder, env, signal }: Workspace,
  name: ServerName,
  resources: AsyncDisposableStack,
): Promise<void> {
  const server = spawn(name, ['server', '-config=server.json'], { cwd: folder, env, detached: true });
  const ended = once(server, 'close');
  resources.defer(watchGroup(server.pid));
  resources.defer(async () => {
    killGroup(server.pid);
    await ended;
  });
  let log = '';
  for (const stream of [server.stdout, server.stderr]) stream.on('data', (text) => (log += String(text)));
  const deadline = performance.now() + START_TIMEOUT_MS;
  while (!log.includes('server started!')) {
    const hasEnded = (await Promise.race([ended, sleep(50, signal)])) !== undefined;
    if (hasEnded || performance.now() > deadline) throw new Error(`${name} server did not start:\n${log.trim()}`);
  }
}

async function initialize(workspace: Workspace, name: ServerName, address: string): Promise<TemporaryServer['access']> {
  const env = { BAO_ADDR: address, VAULT_ADDR: address };
  const output = await workspace.type(`${name} operator init -key-shares=1 -key-threshold=1 -format=json`, {
    env,
  });
  const { unseal_keys_b64: keys, root_token: token } = JSON.parse(output) as {
    readonly unseal_keys_b64: readonly string[];
    readonly root_token: string;
  };
  await writeFile(join(workspace.folder, UNSEAL_KEYS), keys.join('\n'), { mode: 0o600 });
  await workspace.type(`${name} write sys/unseal key=@${UNSEAL_KEYS}`, { env });
  const access = { ...env, BAO_TOKEN: token, VAULT_TOKEN: token };
  // It serves once it has elected itself.
  await retry(() => workspace.type(`${name} secrets list`, { env: access }), {
    attempts: 8,
    firstDelay: 200,
    shouldRetry: () => true,
    signal: workspace.signal,
  });
  return access;
}
