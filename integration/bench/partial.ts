/** Measures `restore --only`: its time and memory, and the writes that it loses. */
import { ok, strictEqual } from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { step } from '../../scripts/progress.ts';
import { readReport, type ReportedResult } from '../../src/api/report.ts';
import { sleep } from '../../src/base/time.ts';
import { Folder } from '../servers/folder.ts';
import { nameOf } from '../servers/many-secrets.ts';
import { MinioServer } from '../servers/minio.ts';
import type { OpenBaoServer } from '../servers/openbao.ts';
import { startSlowProvider } from '../servers/slow-provider.ts';
import { sandboxEnv, serverOf } from './commands.ts';
import { ownPeakOf } from './measure.ts';
import { type Bench, createSetup, type Executor } from './setup.ts';
import { CANARY, realSource, secretsOfSize, sourceWith } from './sources.ts';
import { printHeader, printRow } from './table.ts';

interface TimedRun {
  readonly report: ReportedResult;
  readonly seconds: number;
  /** From the request for the last fresh snapshot until the cluster serves. */
  readonly finalSeconds: number;
  /** The peak memory of the executor, without its sandbox. */
  readonly peakBytes: number;
}

/** A run mostly waits, so this many servers share the runs beside a writer. */
const SERVERS = 4;
/** The mean pause of a writer. Pauses are exponentially distributed, so no moment is safer than another. */
const MEAN_PAUSE_MS = 400;
/** Every so many writes, one takes {@link SLOW_SECONDS}. */
const SLOW_EVERY = 10;
const SLOW_SECONDS = 5;

/** Runs the rows that are selected. */
export async function benchPartial(bench: Bench): Promise<void> {
  for (const executor of bench.executors) {
    if (bench.isSelected('partial 400 MB')) await benchSize(bench, executor);
    if (bench.isSelected('partial writer')) await benchWriter(bench, executor);
  }
}

async function timed({ node, path }: Executor, env: NodeJS.ProcessEnv, ...args: readonly string[]): Promise<TimedRun> {
  const times = { start: performance.now(), fresh: 0, serving: 0 };
  const child = spawn(node, [path, ...args, '--output=json'], {
    env: { PATH: process.env.PATH, ...env },
  });
  createInterface({ input: child.stderr }).on('line', (line) => {
    if (line.startsWith('taking a fresh snapshot')) times.fresh = performance.now();
    if (line.startsWith('the cluster serves')) times.serving = performance.now();
  });
  let peakBytes = 0;
  const sampler = setInterval(() => (peakBytes = Math.max(peakBytes, ownPeakOf(`${child.pid}`))), 100);
  const [output] = await Promise.all([text(child.stdout), once(child, 'close')]).finally(() => clearInterval(sampler));
  const report = readReport(output);
  ok(report && (report.failure?.message.includes('nothing was restored') ?? true), output);
  const seconds = (performance.now() - times.start) / 1_000;
  return { report, seconds, finalSeconds: (times.serving - times.fresh) / 1_000, peakBytes };
}

/** The length of a run's window, in milliseconds. It ends when the cluster serves again. */
const windowOf = ({ report: { partial } }: TimedRun): number =>
  Date.parse(partial?.window?.until ?? '') - Date.parse(partial?.window?.from ?? '');

async function benchSize(bench: Bench, executor: Executor): Promise<void> {
  const secrets = { ...secretsOfSize(400e6), mount: 'large/' };
  const empty = join(bench.folder, 'empty.snap');
  const saveEmpty = async (server: OpenBaoServer): Promise<void> =>
    writeFile(empty, (await server.request('GET', 'sys/storage/raft/snapshot')).body);
  await using source = await step('Prepare 400 MB', () => sourceWith(secrets, saveEmpty));
  await using minio = await MinioServer.start({ tls: true });
  const setup = await createSetup(bench, source, minio);
  const server = serverOf(setup);
  const env = await sandboxEnv(bench.folder, setup);
  const backup = await timed(executor, env, 'backup');
  const key = backup.report.backup?.key ?? '';
  const whole = await timed(executor, env, 'restore', key, '--skip-backup');
  await server.request('DELETE', 'sys/mounts/secret');
  const small = await timed(executor, env, 'restore', key, '--only=secret');
  strictEqual(await server.secret(CANARY.name), CANARY.value);
  // Disabling that engine would take an hour.
  await timed(executor, env, 'restore', empty, '--skip-backup');
  const large = await timed(executor, env, 'restore', key, '--only=large');
  await server.read(secrets.mount + nameOf(secrets.count - 1));
  printHeader('command', 's', 'peak MiB', 's from the last snapshot', '× (backup + restore)', 'window ms');
  for (const [name, run] of Object.entries({ backup, restore: whole, 'only small': small, 'only large': large })) {
    const ratio = run.finalSeconds / (backup.seconds + whole.seconds);
    const own = run.report.partial ? [run.finalSeconds.toFixed(1), ratio.toFixed(2), `${windowOf(run)}`] : [];
    printRow(name + executor.suffix, run.seconds.toFixed(1), (run.peakBytes / 2 ** 20).toFixed(0), ...own);
  }
}

async function benchWriter(bench: Bench, executor: Executor): Promise<void> {
  const each = Math.ceil((bench.rounds ?? 100) / SERVERS);
  const all = await step('Restore beside writers', () =>
    Promise.all(Array.from({ length: SERVERS }, () => restoreBesideWriter(bench, executor, each))),
  );
  const runs = all.flatMap((one) => one.runs);
  const restored = runs.filter(({ report }) => report.partial?.state === 'Restored');
  const windows = restored.map(windowOf).sort((a, b) => a - b);
  const sum = (name: 'acknowledged' | 'lost' | 'unannounced'): number =>
    all.reduce((total, one) => total + one[name], 0);
  printHeader(
    `runs${executor.suffix}`,
    'refused',
    'writes',
    'lost',
    'lost outside a stated window',
    'median window ms',
    'longest',
  );
  const writes = [sum('acknowledged'), sum('lost'), sum('unannounced')];
  const cells = [runs.length, runs.length - restored.length, ...writes, windows[windows.length >> 1], windows.at(-1)];
  printRow(...cells.map(String));
}

async function restoreBesideWriter(bench: Bench, executor: Executor, count: number) {
  await using source = await realSource(0, false);
  await using store = await Folder.start();
  await using provider = await startSlowProvider();
  const setup = await createSetup(bench, source, store);
  const server = serverOf(setup);
  const env = await sandboxEnv(bench.folder, setup);
  await server.write('sys/mounts/lost', { type: 'kv' });
  // Each slow write goes to a method of its own, so that none hides the loss of another.
  for (let slow = 1; slow <= 6 * count; slow += 1)
    await server.write(`sys/auth/slow-${slow * SLOW_EVERY - 1}`, { type: 'jwt' });
  const key = (await timed(executor, env, 'backup')).report.backup?.key ?? '';
  const runs: TimedRun[] = [];
  const writes: { readonly name: string; readonly isSlow: boolean; readonly ended: string }[] = [];
  const write = async (): Promise<void> => {
    while (runs.length < count) {
      const name = String(writes.length);
      const isSlow = writes.length % SLOW_EVERY === SLOW_EVERY - 1;
      if (isSlow)
        await server.write(`auth/slow-${name}/config`, { oidc_discovery_url: `${provider.url}/${SLOW_SECONDS}` });
      else await server.setSecret(name, 'written');
      writes.push({ name, isSlow, ended: new Date().toISOString() });
      await sleep(-MEAN_PAUSE_MS * Math.log(1 - Math.random()));
    }
  };
  const restore = async (): Promise<void> => {
    while (runs.length < count) {
      await server.request('DELETE', 'sys/mounts/lost');
      runs.push(await timed(executor, env, 'restore', key, '--only=lost'));
    }
  };
  await Promise.all([write(), restore()]);
  const kept = new Set(((await server.read('secret/?list=true')) as { keys: string[] }).keys);
  for (const { name } of writes.filter(({ isSlow }) => isSlow))
    if ((await server.request('GET', `auth/slow-${name}/config`)).status === 200) kept.add(name);
  const lost = writes.filter(({ name }) => !kept.has(name));
  const windows = runs.flatMap(({ report }) => report.partial?.window ?? []);
  const unannounced = lost.filter(({ ended }) => !windows.some(({ from, until }) => from <= ended && ended <= until));
  return { runs, acknowledged: writes.length, lost: lost.length, unannounced: unannounced.length };
}
