/**
 * The whole promise in one run, on real servers: `make quickstart`.
 *
 * A secret is written, backed up, changed, and read back from a second, fresh server that was restored from the backup.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OpenBaoServer } from './servers/openbao.ts';
import { MinioServer } from './servers/minio.ts';
import { targetEnv } from './executor/program.ts';
import { formatDuration } from '../src/base/units.ts';
import { ensureImages } from '../scripts/images.ts';

const began = performance.now();
const print = (text: string): void => {
  process.stdout.write(`\n[${formatDuration(performance.now() - began).padStart(7)}] ${text}\n`);
};

/** Runs the executor as a user would, and shows the command. */
async function executor(args: readonly string[], env: Readonly<Record<string, string>>): Promise<void> {
  process.stdout.write(`$ backup-executor ${args.join(' ')}\n`);
  const child = spawn(process.execPath, ['src/main/backup-executor.ts', ...args], {
    env: { PATH: process.env.PATH, ...env },
    stdio: 'inherit',
  });
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`backup-executor ${args[0] ?? ''} ended with ${code ?? 'a signal'}`);
}

async function main(): Promise<void> {
  await ensureImages(['openbao', 'minio']);
  const folder = await mkdtemp(join(tmpdir(), 'quickstart-'));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => rm(folder, { recursive: true }));

  print('Starting OpenBao (Raft, TLS) and MinIO');
  const [openbao, minio] = await Promise.all([OpenBaoServer.start({ tls: true }), MinioServer.start()]);
  cleanUp.use(openbao);
  cleanUp.use(minio);
  const bucket = await minio.newBucket();
  await writeFile(join(folder, 'ca.pem'), openbao.ca ?? '');
  for (const [key, value] of Object.entries(minio.credentials)) await writeFile(join(folder, key), value);
  const store = {
    ...targetEnv(minio.target(bucket)),
    BACKUP_CREDENTIALS_DIR: folder,
    BACKUP_CLUSTER: 'demo',
  };
  const server = async (of: OpenBaoServer): Promise<Record<string, string>> => ({
    BAO_ADDR: of.addresses.join(),
    BAO_CACERT: join(folder, 'ca.pem'),
    BAO_TOKEN: await of.adminToken(),
  });

  print('Writing a secret: greeting = "as it was"');
  await openbao.setSecret('greeting', 'as it was');
  print('Backing up');
  await executor(['backup'], { ...store, ...(await server(openbao)) });
  print('Changing the secret: greeting = "lost"');
  await openbao.setSecret('greeting', 'lost');

  print('Starting a second, fresh OpenBao with the same seal key');
  await using fresh = await OpenBaoServer.start({ tls: true, sealKey: openbao.sealKey });
  print('Restoring the backup into it');
  await executor(['restore', 'latest'], { ...store, ...(await server(fresh)) });
  const value = await fresh.secret('greeting');
  print(`Read from the fresh server: greeting = "${value ?? ''}"`);
  if (value !== 'as it was') throw new Error('the secret is not what it was when the backup was made');
  print('Done. Everything that was started is being removed.');
}

await main();
