import { deepStrictEqual } from 'node:assert';
import { step } from '../../scripts/progress.ts';
import { run } from '../../scripts/run.ts';
import type { PathChanges } from '../../src/api/changes.ts';
import { type ManySecrets, nameOf } from '../servers/many-secrets.ts';
import { MinioServer } from '../servers/minio.ts';
import { measureInTurn, sandboxEnv, serverOf } from './commands.ts';
import type { Usage } from './measure.ts';
import { type Bench, createSetup, type Executor, measureExecutor, type Setup } from './setup.ts';
import { secretsOfSize, sourceWith, versionedSecrets, writeSecret } from './sources.ts';
import { median, printHeader, printRow, USAGE_COLUMNS, usageCells } from './table.ts';

const CONTENTS: Readonly<Record<string, ManySecrets>> = {
  'KV1 40 MB': secretsOfSize(40e6),
  'KV2 40 MB': versionedSecrets(34_000),
};
const BACKUPS = 30;
/** The secret gets other values before each tenth backup. */
const BACKUPS_PER_CHANGE = 10;
const ROUNDS = 3;
const VERIFY = 'verify --all';

/** Measures `changes` of one secret beside `verify --all` of the same backups. */
export async function benchChanges(bench: Bench): Promise<void> {
  const plan = Object.entries(CONTENTS).filter(([content]) => bench.isSelected(`changes ${content}`));
  const executor = bench.executors.at(-1);
  if (plan.length === 0 || executor === undefined) return;
  printHeader('content', 'backups', 'command', ...USAGE_COLUMNS, '× s', '× CPU s');
  for (const [content, secrets] of plan) {
    await using source = await step(`Prepare ${content}`, () => sourceWith(secrets));
    await using minio = await MinioServer.start({ tls: true });
    const setup = await createSetup(bench, source, minio);
    await step(`Back up ${content} ${BACKUPS} times`, () => backUp(executor, secrets, setup));
    const env = await sandboxEnv(bench.folder, setup);
    const path = secrets.mount + nameOf(secrets.count - 1);
    const commands = [
      { name: VERIFY, run: () => measureExecutor(executor, VERIFY, env) },
      { name: 'changes', run: () => measureExecutor(executor, `changes ${path}`, env) },
    ];
    const results = await step(`Read ${content}`, async () => {
      await checkChanges(executor, path, env);
      return measureInTurn(commands, setup, bench.rounds ?? ROUNDS);
    });
    for (const [command, usages] of results) {
      const ratio = (figure: keyof Usage): string =>
        (median(usages, figure) / median(results.get(VERIFY) ?? [], figure)).toFixed(2);
      printRow(content, String(BACKUPS), command, ...usageCells(usages), ratio('seconds'), ratio('cpuSeconds'));
    }
  }
}

async function backUp(executor: Executor, secrets: ManySecrets, setup: Setup): Promise<void> {
  for (let made = 0; made < BACKUPS; made += 1) {
    if (made > 0 && made % BACKUPS_PER_CHANGE === 0)
      await writeSecret(serverOf(setup), secrets, secrets.count - 1, 1 + made / BACKUPS_PER_CHANGE);
    await measureExecutor(executor, 'backup', setup.env);
  }
}

/** Runs `changes` once more and checks its result, since a measured run discards its output. */
async function checkChanges(
  { node, path: program }: Executor,
  path: string,
  env: Record<string, string>,
): Promise<void> {
  const output = await run(node, [program, 'changes', path, '--output=json', '--quiet'], {
    env,
    clearEnv: true,
  });
  const { backups, changes } = (JSON.parse(output) as { readonly changes: PathChanges }).changes;
  deepStrictEqual([backups.length, changes.length], [BACKUPS, BACKUPS / BACKUPS_PER_CHANGE]);
}
