import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../src/base/time.ts';
import type { OpenBaoServer } from '../servers/openbao.ts';
import { KEYS } from '../servers/s3-server.ts';
import { measure, total, type Usage } from './measure.ts';
import { type Bench, measureExecutor, type Setup } from './setup.ts';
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
const RESTORE_TIMEOUT_MS = 300_000;

/** All commands, those that write a backup first. */
export function commandsOf({ executors, folder }: Bench): Command[] {
  return [
    { name: 'curl', stores: ['s3'], run: download },
    { name: 'bao save', stores: ['s3'], run: (setup) => plainSave(folder, setup) },
    ...executors.map((executor) => ({
      name: `backup${executor.suffix}`,
      run: ({ env }: Setup) => measureExecutor(executor, 'backup --max-count=1', env),
    })),
    { name: 'bao restore', stores: ['s3'], needs: 'bao save', run: (setup) => plainRestore(folder, setup) },
    ...executors.map((executor) => ({
      name: `restore${executor.suffix}`,
      stores: ['s3'],
      needs: 'backup',
      run: (setup: Setup) => untilRestored(setup, () => measureExecutor(executor, 'restore --skip-backup', setup.env)),
    })),
    ...executors.map((executor) => ({
      name: `rehearse${executor.suffix}`,
      stores: ['s3'],
      needs: 'backup',
      run: async (setup: Setup) =>
        measureExecutor(executor, `rehearse --secret=secret/${CANARY.name}`, await sandboxEnv(folder, setup)),
    })),
  ];
}

/**
 * A backup with `bao` and `curl`.
 * @param programs the folder with `bao`
 */
export async function plainSave(programs: string, setup: Setup): Promise<Usage> {
  await rm(snapshotFile(setup), { force: true });
  return total(await baoSnapshot(programs, 'save', setup), await curlS3(setup, '--upload-file'));
}

/** Restores the backup of {@link plainSave} the same way, until a secret is read. */
export function plainRestore(programs: string, setup: Setup): Promise<Usage> {
  return untilRestored(setup, async () =>
    total(await curlS3(setup, '--output'), await baoSnapshot(programs, 'restore', setup)),
  );
}

function baoSnapshot(programs: string, action: 'save' | 'restore', setup: Setup): Promise<Usage> {
  return measure([join(programs, 'bao'), 'operator', 'raft', 'snapshot', action, snapshotFile(setup)], setup.env);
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
    ...['curl', '-sSf', '--cacert', join(setup.folder, 'store/caCert'), '--aws-sigv4', 'aws:amz:us-east-1:s3'],
    ...['--user', `${KEYS.accessKeyId}:${KEYS.secretAccessKey}`],
    ...['--header', 'x-amz-content-sha256: UNSIGNED-PAYLOAD'],
    ...[direction, snapshotFile(setup), `${setup.store.address}/${setup.bucket}/plain.snap`],
  ]);
}

/** The real server of a setup. */
export function serverOf({ source }: Setup): OpenBaoServer {
  if (source.server === undefined) throw new Error('this command needs a real server');
  return source.server;
}

/** Changes a secret, restores, and adds the time until the old value is read again. */
async function untilRestored(setup: Setup, restore: () => Promise<Usage>): Promise<Usage> {
  const server = serverOf(setup);
  await server.setSecret(CANARY.name, 'changed');
  const usage = await restore();
  const start = performance.now();
  const signal = AbortSignal.timeout(RESTORE_TIMEOUT_MS);
  while ((await server.secret(CANARY.name).catch(() => undefined)) !== CANARY.value) await sleep(50, signal);
  return { ...usage, seconds: usage.seconds + (performance.now() - start) / 1_000 };
}

/**
 * The variables of a setup, and those that let the executor open its backups.
 * @param programs the folder with `bao`
 */
export async function sandboxEnv(programs: string, setup: Setup): Promise<Record<string, string>> {
  const sealFile = await writeSealFile(setup.folder, setup);
  return { ...setup.env, REHEARSAL_SERVER: join(programs, 'bao'), REHEARSAL_SEAL_FILE: sealFile };
}

/** Writes the seal of a setup's server into a folder, and returns the file's path. */
export async function writeSealFile(folder: string, setup: Setup): Promise<string> {
  const file = join(folder, 'seal.json');
  const seal = { static: { current_key_id: 'test-key', current_key: serverOf(setup).sealKey } };
  await writeFile(file, JSON.stringify({ seal }));
  return file;
}

/** Alternates the commands, so that a change in the machine's load affects all of them. */
export async function measureInTurn(
  commands: readonly Command[],
  setup: Setup,
  rounds: number,
): Promise<Map<string, Usage[]>> {
  const results = new Map(commands.map(({ name }): [string, Usage[]] => [name, []]));
  for (let round = 0; round < rounds; round += 1) {
    for (const { name, run } of commands) results.get(name)?.push(await run(setup));
  }
  return results;
}
