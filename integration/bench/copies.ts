import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { step } from '../../scripts/progress.ts';
import { succeeds } from '../../scripts/run.ts';
import { parseTarget } from '../../src/api/parse-target.ts';
import { COPY_PART_SIZE } from '../../src/api/target.ts';
import { configFrom } from '../../src/api/target-settings.ts';
import type { FaultProxy } from '../faults/proxy.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { measure, type Usage } from './measure.ts';
import { type Bench, createSetup, type Executor, measureExecutor, type Setup } from './setup.ts';
import { generatedSource } from './sources.ts';
import { printHeader, printRow, USAGE_COLUMNS, usageCells } from './table.ts';

const SIZES = [
  { name: '400 MB', bytes: 400e6 },
  { name: '2 GB', bytes: 2e9 },
];

/** Measures `copy` from MinIO to a second MinIO and to a folder, beside `rclone copy`. */
export async function benchCopies(bench: Bench): Promise<void> {
  const executor = bench.executors.at(-1);
  const sizes = SIZES.filter(({ name }) => bench.isSelected(`copy ${name}`));
  if (sizes.length === 0 || executor === undefined) return;
  if (!(await succeeds('rclone', 'version'))) throw new Error('the rows of copy need rclone on the PATH');
  printHeader('snapshot', 'stores', 'command', ...USAGE_COLUMNS);
  for (const { name, bytes } of sizes) {
    await using source = await step(`Prepare ${name}`, () => generatedSource(bytes, 0));
    await using first = await MinioServer.start({ tls: true });
    await using second = await MinioServer.start({ tls: true });
    await using folder = await Folder.start();
    const from = await createSetup(bench, source, first);
    await measureExecutor(executor, 'backup', from.env);
    for (const [stores, store] of [
      ['s3 to s3', second],
      ['s3 to file', folder],
    ] as const) {
      const ours: Usage[] = [];
      const rclone: Usage[] = [];
      while (ours.length < (bench.rounds ?? (bytes > 1e9 ? 1 : 3))) {
        const file = await destinationFile(await createSetup(bench, source, store));
        ours.push(await measureExecutor(executor, `copy --to=${file}`, from.env));
        rclone.push(await measureRclone(from, store));
      }
      printRow(name, stores, 'copy', ...usageCells(ours));
      printRow(name, stores, 'rclone copy', ...usageCells(rclone));
    }
  }
}

/**
 * Returns a function that brings a copy up to date, and then measures a run with nothing to copy.
 * @param from its store is reached through `proxy`, which so records the requests to both buckets
 */
export async function idleCopyOf(
  bench: Bench,
  from: Setup,
  proxy: FaultProxy,
): Promise<(executor: Executor) => Promise<Usage>> {
  const file = await destinationFile(await createSetup(bench, from.source, from.store), proxy.address);
  const env = { ...from.env, BACKUP_ENDPOINT: proxy.address };
  return async (executor) => {
    await step('Bring the copy up to date', () => measureExecutor(executor, `copy --to=${file}`, env));
    proxy.requests.length = 0;
    return measureExecutor(executor, `copy --to=${file}`, env);
  };
}

async function destinationFile({ store, bucket, folder, env }: Setup, endpoint?: string): Promise<string> {
  const file = join(folder, 'to.json');
  const settings = configFrom(
    parseTarget(store.target(bucket, { partSize: COPY_PART_SIZE, ...(endpoint && { endpoint }) })),
  );
  await writeFile(file, JSON.stringify({ ...settings, 'credentials-dir': env.BACKUP_CREDENTIALS_DIR }));
  return file;
}

async function measureRclone(from: Setup, to: StoreServer): Promise<Usage> {
  const bucket = await to.newBucket();
  const paths = [`from:${from.bucket}`, to instanceof Folder ? bucket : `to:${bucket}`];
  const flags = ['--config=/dev/null', `--ca-cert=${join(from.folder, 'store/caCert')}`];
  return measure(['rclone', 'copy', ...flags, ...paths], {
    ...remote('FROM', from.store),
    ...remote('TO', to),
  });
}

/** The variables that define a remote of rclone. */
function remote(name: string, { address, credentials }: StoreServer): Record<string, string | undefined> {
  return {
    [`RCLONE_CONFIG_${name}_TYPE`]: 's3',
    [`RCLONE_CONFIG_${name}_PROVIDER`]: 'Minio',
    [`RCLONE_CONFIG_${name}_ENDPOINT`]: address,
    [`RCLONE_CONFIG_${name}_ACCESS_KEY_ID`]: credentials.accessKeyId,
    [`RCLONE_CONFIG_${name}_SECRET_ACCESS_KEY`]: credentials.secretAccessKey,
  };
}
