import { randomUUID } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import type { ExecutorReport } from '../../src/api/report.ts';
import { CLUSTER, ExecutorHarness } from '../executor/harness.ts';
import { targetEnv } from '../executor/program.ts';
import { ExecutorContainer, transitSealAt } from '../sandbox/executor-container.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

/** Vault has no static seal, so an OpenBao serves it a transit seal. */
let seal: object;
const keeper = shared(() => OpenBaoServer.start());
beforeAll(async () => {
  seal = await transitSealAt(keeper());
});
const startVault = (): Promise<OpenBaoServer> => OpenBaoServer.start({ program: 'vault', config: { seal } });
const vault = shared(startVault);
const folder = shared(() => Folder.start());
const sandbox = shared(() => ExecutorContainer.startWith('vault', folder().address));

let harness: ExecutorHarness;
/** Keys of two backups. Between them a secret of each KV version was changed, and a policy added. */
let older: string;
let newer: string;

beforeAll(async () => {
  harness = await ExecutorHarness.on(vault(), folder());
  await writeFile(join(folder().address, 'seal.json'), JSON.stringify({ seal }));
  await vault().write('sys/mounts/apps', { type: 'kv', options: { version: '2' } });
  await until('the new engine has upgraded its storage', async () => {
    const { status } = await vault().request('GET', 'apps/config');
    return status === 200;
  });
  await vault().setSecret('constant', 'never changes');
  older = await backUpWith('as it was');
  await vault().write('sys/policies/acl/reader', { policy: 'path "apps/*" { capabilities = ["read"] }' });
  newer = await backUpWith('later');
});

/** Writes a value into two secrets, makes a backup and returns its key. */
async function backUpWith(value: string): Promise<string> {
  await vault().setSecret('greeting', value);
  await vault().write('apps/data/db', { data: { password: value } });
  const { exitCode, report } = await harness.run(['backup']);
  expect({ exitCode, report }).toMatchObject({ exitCode: 0, report: { ok: true } });
  return report?.backup?.key ?? '';
}

/** Runs a command that opens backups with Vault's program. It has to succeed. */
async function open(command: string, ...args: readonly string[]): Promise<ExecutorReport> {
  const { address } = folder();
  const report = join(address, `${randomUUID()}.json`);
  const ended = await sandbox().execute(
    [command, ...args, '--server-binary=/openbao/vault', `--seal-file=${address}/seal.json`, `--report-file=${report}`],
    { ...targetEnv(folder().target(harness.bucket)), BACKUP_CLUSTER: CLUSTER },
  );
  if (ended.exitCode !== 0) throw new Error(`${command} exited with ${ended.exitCode}: ${ended.output}`);
  return JSON.parse(await readFile(report, 'utf8')) as ExecutorReport;
}

// The tests change nothing that they share, and mostly wait for Raft elections.
test.concurrent('a rehearsal opens a backup of Vault and reads a known secret', async () => {
  const { rehearsal } = await open('rehearse', '--secret=secret/greeting');
  expect(rehearsal).toMatchObject({ level: 4, key: newer });
});

const WAYS = [
  ['directly', []],
  ['in a sandbox', ['--sandbox']],
] as const;

test.concurrent.each(WAYS)(
  'recover returns a secret of Vault as it was in an earlier backup, %s',
  async (way, flags) => {
    const file = join(folder().address, `${way}.json`);
    await open('recover', 'apps/db', `--backup=${older}`, `--file=${file}`, ...flags);
    // Only its owner, the container's root, may read the file.
    const { output } = await sandbox().run(['cat', file]);
    expect(JSON.parse(output)).toEqual({ password: 'as it was' });
  },
);

test.concurrent.each(WAYS)(
  'compare names what differs between two backups of Vault, which has no namespaces, %s',
  async (_way, flags) => {
    const same = { added: [], removed: [], changed: [] };
    expect(await open('compare', older, newer, ...flags)).toMatchObject({
      compared: {
        parts: {
          namespaces: same,
          'secrets engines': same,
          'auth methods': same,
          policies: { ...same, added: ['reader'] },
          secrets: { ...same, changed: ['apps/db', 'secret/greeting'] },
        },
      },
    });
  },
);

test.concurrent('a restore gives a fresh Vault the secrets of the backup, and not those written later', async () => {
  await using fresh = await startVault();
  const restore = await harness.with(fresh).run(['restore', older], { token: await fresh.adminToken() });
  expect(restore).toMatchObject({ exitCode: 0, report: { ok: true } });
  expect(await fresh.secret('greeting')).toBe('as it was');
  expect(await vault().secret('greeting')).toBe('later');
});
