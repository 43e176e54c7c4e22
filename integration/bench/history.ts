import { GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';
import { step } from '../../scripts/progress.ts';
import { manifestKey, objectKey, parseObjectKey } from '../../src/archive/keys.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { idleCopyOf } from './copies.ts';
import type { Usage } from './measure.ts';
import { type Bench, createSetup, type Executor, measureExecutor } from './setup.ts';
import { realSource } from './sources.ts';
import { printHeader, printRow, USAGE_COLUMNS, usageCells } from './table.ts';

/** The numbers of stored backups to measure with. The largest is a year of hourly backups. */
const COUNTS = [10, 876, 8_760];
/** An hour in milliseconds. */
const HOUR = 3_600_000;
/** Backups that are seeded at the same time. */
const CONCURRENCY = 8;

/** Measures how the cost of a command depends on the number of stored backups. */
export async function benchHistory(bench: Bench): Promise<void> {
  const counts = COUNTS.filter((count) => bench.isSelected(`history ${count}`));
  const current = bench.executors.at(-1);
  if (counts.length === 0 || current === undefined) return;
  await using source = await step('Start OpenBao', () => realSource(0, false));
  await using minio = await MinioServer.start();
  await using proxy = await FaultProxy.start(minio.address);
  const setup = await createSetup(bench, source, minio);
  const env = { ...setup.env, BACKUP_ENDPOINT: proxy.address };
  await measureExecutor(current, 'backup', env);
  const seed = await seederOf(minio, setup.bucket);
  const idleCopy = await idleCopyOf(bench, setup, proxy);
  printHeader('stored backups', 'command', 'requests', 'of these, listing', ...USAGE_COLUMNS);
  let stored = 1;
  for (const count of counts) {
    const print = (name: string, usage: Usage): void => {
      const requests = proxy.requests.splice(0);
      const pages = requests.filter(({ query }) => query.has('list-type'));
      const figures = [`${requests.length}`, `${pages.length}`, ...usageCells([usage])];
      printRow(`${count}`, name, ...figures);
    };
    const row = async (name: string, executor: Executor, command: string): Promise<void> =>
      print(name + executor.suffix, await measureExecutor(executor, command, env));
    await step(`Store ${count} backups`, () => seed(count - stored));
    stored = count;
    proxy.requests.length = 0;
    await row('first backup', current, `backup --max-count=${count}`);
    print('copy with nothing to copy', await idleCopy(current));
    for (const executor of bench.executors) {
      await row('backup', executor, `backup --max-count=${stored}`);
      await row('restore latest', executor, 'restore latest --dry-run');
      stored -= 1;
      await row('prune of one', executor, `prune --max-count=${stored}`);
    }
  }
}

/** Returns a function that adds older backups, an hour apart, with the content of the only one in the bucket. */
async function seederOf({ client }: MinioServer, Bucket: string): Promise<(count: number) => Promise<void>> {
  const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket }));
  const [original] = Contents.flatMap(({ Key = '' }) => parseObjectKey(Key) ?? []);
  if (original === undefined) throw new Error(`${Bucket} has no backup`);
  const read = async (Key: string): Promise<Buffer> => {
    const { Body } = await client.send(new GetObjectCommand({ Bucket, Key }));
    return Buffer.from((await Body?.transformToByteArray()) ?? []);
  };
  const snapshot = await read(objectKey(original));
  const manifest = JSON.parse((await read(manifestKey(objectKey(original)))).toString()) as object;
  /** Adds a backup that is `age` hours older than the original. */
  const add = async (age: number): Promise<void> => {
    const time = new Date(original.time.getTime() - age * HOUR);
    const key = objectKey({ ...original, time });
    await client.send(new PutObjectCommand({ Bucket, Key: key, Body: snapshot }));
    const Body = JSON.stringify({ ...manifest, key, started: time, finished: time });
    await client.send(new PutObjectCommand({ Bucket, Key: manifestKey(key), Body }));
  };
  let seeded = 0;
  return async (count) => {
    const end = seeded + count;
    const work = async (): Promise<void> => {
      while (seeded < end) await add((seeded += 1));
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
  };
}
