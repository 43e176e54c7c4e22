import { deepStrictEqual } from 'node:assert';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { GetObjectCommand, ListObjectsV2Command } from '@aws-sdk/client-s3';
import { step } from '../../scripts/progress.ts';
import { run } from '../../scripts/run.ts';
import { readCompared } from '../../src/api/difference.ts';
import { parseObjectKey } from '../../src/archive/keys.ts';
import { type ManySecrets, nameOf, sampleOf, valuesOf } from '../servers/many-secrets.ts';
import { MinioServer } from '../servers/minio.ts';
import {
  type Command,
  measureInTurn,
  plainRestore,
  plainSave,
  sandboxEnv,
  serverOf,
  writeSealFile,
} from './commands.ts';
import type { Usage } from './measure.ts';
import { type Bench, createSetup, type Executor, measureExecutor, type Setup } from './setup.ts';
import { secretsOfSize, sourceWith, versionedSecrets, writeSecret } from './sources.ts';
import { median, printHeader, printRow, USAGE_COLUMNS, usageCells } from './table.ts';

const CONTENTS: Readonly<Record<string, ManySecrets>> = {
  'KV1 40 MB': secretsOfSize(40e6),
  'KV1 400 MB': secretsOfSize(400e6),
  'KV2 100000 secrets': versionedSecrets(100_000),
};

/** Secrets that differ between the two backups. */
const CHANGED = 10;
/** The rows that the others are compared with. `VERIFY` always runs. */
const VERIFY = 'verify';
const PLAIN_RESTORE = 'bao restore';
const SANDBOX = 'sandbox';
const ROUNDS = { fast: 5, slow: 1 };

/** Two backups of a server, between which some secrets have changed. */
interface Pair {
  readonly secrets: ManySecrets;
  readonly setup: Setup;
  /** Object keys. */
  readonly older: string;
  readonly newer: string;
  /** Size of the newer backup. */
  readonly bytes: number;
  /** The variables for an executor that opens both backups. */
  readonly env: Readonly<Record<string, string>>;
}

/** Measures `recover` and `compare` beside `verify`, a sandbox, and a restore with `bao`. */
export async function benchReading(bench: Bench): Promise<void> {
  const { executors } = bench;
  const ours = [VERIFY, 'recover', 'compare', SANDBOX].flatMap((name) => executors.map(({ suffix }) => name + suffix));
  const isSelected = (content: string, command: string): boolean => bench.isSelected(`read ${content} ${command}`);
  const plan = Object.entries(CONTENTS).filter(([content]) =>
    [...ours, PLAIN_RESTORE].some((command) => isSelected(content, command)),
  );
  const current = executors.at(-1);
  if (plan.length === 0 || current === undefined) return;
  printHeader('content', 'MB', 'command', ...USAGE_COLUMNS, `× ${VERIFY}`, `× ${PLAIN_RESTORE}`);
  for (const [content, secrets] of plan) {
    await using source = await step(`Prepare ${content}`, () => sourceWith(secrets));
    await using minio = await MinioServer.start({ tls: true });
    const setup = await createSetup(bench, source, minio);
    const backups = await step(`Back up ${content}`, () => backUpTwice(current, secrets, setup, minio));
    const pair: Pair = { ...backups, env: await sandboxEnv(bench.folder, setup) };
    if (bench.keep !== undefined) await keep(pair, minio, join(bench.keep, content.replaceAll(' ', '-')));
    const { fast, slow } = commandsFor(bench, pair);
    const selected = (commands: readonly Command[]): Command[] =>
      commands.filter(({ name }) => name === VERIFY || isSelected(content, name));
    const results = await step(`Read ${content}`, async () => {
      await checkComparison(current, pair);
      return new Map([
        ...(await measureInTurn(selected(fast), setup, bench.rounds ?? ROUNDS.fast)),
        ...(await measureInTurn(selected(slow), setup, bench.rounds ?? ROUNDS.slow)),
      ]);
    });
    for (const [command, usages] of results) {
      const ratios = [VERIFY, PLAIN_RESTORE].map((other) => ratio(usages, results.get(other)));
      printRow(content, (pair.bytes / 1e6).toFixed(0), command, ...usageCells(usages), ...ratios);
    }
  }
}

function commandsFor({ executors, folder }: Bench, pair: Pair): Record<keyof typeof ROUNDS, Command[]> {
  const { older, newer, env } = pair;
  const ofEachExecutor = (name: string, measure: (executor: Executor) => Promise<Usage>): Command[] =>
    executors.map((executor) => ({ name: name + executor.suffix, run: () => measure(executor) }));
  const restore = async (setup: Setup): Promise<Usage> => {
    await plainSave(folder, setup);
    return plainRestore(folder, setup);
  };
  return {
    fast: [
      ...ofEachExecutor(VERIFY, (executor) => measureExecutor(executor, 'verify', env)),
      ...ofEachExecutor('recover', (executor) => recoverOne(executor, 'recover', pair)),
      ...ofEachExecutor('compare', (executor) => measureExecutor(executor, `compare ${older} ${newer}`, env)),
    ],
    slow: [
      ...ofEachExecutor(SANDBOX, (executor) => recoverOne(executor, 'recover --sandbox', pair)),
      { name: PLAIN_RESTORE, run: restore },
    ],
  };
}

async function backUpTwice(
  executor: Executor,
  secrets: ManySecrets,
  setup: Setup,
  { client }: MinioServer,
): Promise<Omit<Pair, 'env'>> {
  await measureExecutor(executor, 'backup', setup.env);
  for (const number of sampleOf(secrets, CHANGED)) await writeSecret(serverOf(setup), secrets, number, 2);
  await measureExecutor(executor, 'backup', setup.env);
  const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket: setup.bucket }));
  const [older, newer] = Contents.filter(({ Key = '' }) => parseObjectKey(Key) !== undefined);
  if (older?.Key === undefined || newer?.Key === undefined) throw new Error(`${setup.bucket} lacks a backup`);
  return { secrets, setup, older: older.Key, newer: newer.Key, bytes: newer.Size ?? 0 };
}

/** Recovers the last secret, which is one of the changed ones, and checks its values. */
async function recoverOne(executor: Executor, command: string, { secrets, setup, env }: Pair): Promise<Usage> {
  const number = secrets.count - 1;
  const file = join(setup.folder, 'recovered.json');
  const usage = await measureExecutor(executor, `${command} ${secrets.mount}${nameOf(number)} --file=${file}`, env);
  deepStrictEqual(JSON.parse(await readFile(file, 'utf8')), valuesOf(secrets, number, 2));
  await rm(file);
  return usage;
}

/** Runs `compare` once more and checks its result, since a measured run discards its output. */
async function checkComparison({ node, path }: Executor, { secrets, older, newer, env }: Pair): Promise<void> {
  const output = await run(node, [path, 'compare', older, newer, '--output=json'], {
    env,
    clearEnv: true,
  });
  const { compared } = JSON.parse(output) as { readonly compared: unknown };
  const changed = sampleOf(secrets, CHANGED).map((number) => secrets.mount + nameOf(number));
  deepStrictEqual(readCompared(compared)?.parts.secrets, { added: [], removed: [], changed: changed.sort() });
}

/** Writes `older.snap`, `newer.snap` and `seal.json` into a folder. */
async function keep({ setup, older, newer }: Pair, { client }: MinioServer, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await writeSealFile(folder, setup);
  for (const [name, Key] of Object.entries({ older, newer })) {
    const { Body } = await client.send(new GetObjectCommand({ Bucket: setup.bucket, Key }));
    await writeFile(join(folder, `${name}.snap`), Body as Readable);
  }
}

/** The ratio of the median times of two rows; empty if the other row did not run. */
function ratio(usages: readonly Usage[], other: readonly Usage[] | undefined): string {
  return other === undefined ? '' : (median(usages, 'seconds') / median(other, 'seconds')).toFixed(2);
}
