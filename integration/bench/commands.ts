import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { OpenBaoServer } from '../servers/openbao.ts';
import { KEYS } from '../servers/s3-server.ts';
import { sleep } from '../../src/base/time.ts';
import { measure, total, type Usage } from './measure.ts';
import { measureExecutor, type Bench, type Setup } from './setup.ts';
import { CANARY } from './sources.ts';

/** One way to back up or to restore. */
export interface Command {
  readonly name: string;
  /** The stores that it works with; all by default. */
  readonly stores?: readonly string[];
  /** The name of the command whose backup it reads. It then needs a real server. */
  readonly needs?: string;
  readonly run: (setup: Setup) => Promise<Usage>;
}

/** Milliseconds until a restored server has to serve its old data. */
const RESTORE_TIMEOUT = 300_000;

/** The commands that open a backup, with what makes each read one secret. */
const IN_SANDBOX = { rehearse: `--secret=secret/${CANARY.name}`, recover: `secret/${CANARY.name}` };

/** All commands, those that write a backup first. */
export function commandsOf({ executors, folder }: Bench): Command[] {
  const snapshot = (action: string, setup: Setup): Promise<Usage> =>
    measure([join(folder, 'bao'), 'operator', 'raft', 'snapshot', action, snapshotFile(setup)], setup.env);
  const save = async (setup: Setup): Promise<Usage> => {
    await rm(snapshotFile(setup), { force: true });
    return total(await snapshot('save', setup), await curlS3(setup, '--upload-file'));
  };
  const restore = async (setup: Setup): Promise<Usage> =>
    total(await curlS3(setup, '--output'), await snapshot('restore', setup));
  return [
    { name: 'curl', stores: ['s3'], run: download },
    { name: 'bao save', stores: ['s3'], run: save },
    ...executors.map((executor) => ({
      name: `backup${executor.suffix}`,
      run: ({ env }: Setup) => measureExecutor(executor, 'backup --max-count=1', env),
    })),
    { name: 'bao restore', stores: ['s3'], needs: 'bao save', run: (setup) => untilRestored(setup, restore) },
    ...executors.map((executor) => ({
      name: `restore${executor.suffix}`,
      stores: ['s3'],
      needs: 'backup',
      run: (setup: Setup) => untilRestored(setup, ({ env }) => measureExecutor(executor, 'restore', env)),
    })),
    ...Object.entries(IN_SANDBOX).flatMap(([name, argument]) =>
      executors.map((executor) => ({
        name: `${name}${executor.suffix}`,
        stores: ['s3'],
        needs: 'backup',
        run: async (setup: Setup) =>
          measureExecutor(executor, `${name} ${argument}`, {
            ...setup.env,
            ...(await sandboxEnv(folder, setup)),
          }),
      })),
    ),
  ];
}

const snapshotFile = ({ folder }: Setup): string => join(folder, 'plain.snap');

/** The speed limit: reads the snapshot and discards it. */
function download({ source, env }: Setup): Promise<Usage> {
  const options = ['--cacert', env.BAO_CACERT, '--header', `X-Vault-Token: ${source.token}`];
  const url = `${source.address}/v1/sys/storage/raft/snapshot`;
  return measure(['curl', '-sSf', ...options, '--output', '/dev/null', url]);
}

/** One PUT or GET of the snapshot file. */
function curlS3(setup: Setup, direction: '--upload-file' | '--output'): Promise<Usage> {
  return measure([
    ...[
      'curl',
      '-sSf',
      '--cacert',
      join(setup.folder, 'store/caCert'),
      '--aws-sigv4',
      'aws:amz:us-east-1:s3',
    ],
    ...['--user', `${KEYS.accessKeyId}:${KEYS.secretAccessKey}`],
    ...['--header', 'x-amz-content-sha256: UNSIGNED-PAYLOAD'],
    ...[direction, snapshotFile(setup), `${setup.store.address}/${setup.bucket}/plain.snap`],
  ]);
}

function serverOf({ source }: Setup): OpenBaoServer {
  if (source.server === undefined) throw new Error('this command needs a real server');
  return source.server;
}

/** Changes a secret, restores, and adds the time until the old value is read again. */
async function untilRestored(setup: Setup, restore: (setup: Setup) => Promise<Usage>): Promise<Usage> {
  const server = serverOf(setup);
  await server.setSecret(CANARY.name, 'changed');
  const usage = await restore(setup);
  const start = performance.now();
  const signal = AbortSignal.timeout(RESTORE_TIMEOUT);
  while ((await server.secret(CANARY.name).catch(() => undefined)) !== CANARY.value) await sleep(50, signal);
  return { ...usage, seconds: usage.seconds + (performance.now() - start) / 1_000 };
}

/** @param programs the folder with `bao` */
async function sandboxEnv(programs: string, setup: Setup): Promise<Record<string, string>> {
  const sealFile = join(setup.folder, 'seal.json');
  const seal = { static: { current_key_id: 'test-key', current_key: serverOf(setup).sealKey } };
  await writeFile(sealFile, JSON.stringify({ seal }));
  return { REHEARSAL_SERVER: join(programs, 'bao'), REHEARSAL_SEAL_FILE: sealFile };
}
