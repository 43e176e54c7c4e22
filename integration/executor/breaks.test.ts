import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { ReportedResult } from '../../src/api/report.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const minio = shared(() => MinioServer.start());

async function withEngine(openbao: OpenBaoServer, secrets: number): Promise<void> {
  await openbao.request('POST', 'sys/mounts/apps', { type: 'kv' });
  for (let at = 0; at < secrets; at += 1) await openbao.request('POST', `apps/${at}`, { at });
}

const backUp = async (harness: ExecutorHarness, ...flags: string[]): Promise<ReportedResult> =>
  (await harness.run(['backup', '--origin=production', ...flags])).report ?? {};

const restore = async (harness: ExecutorHarness, ...args: string[]) =>
  harness.run(['restore', ...args, '--origin=production'], { token: await harness.openbao.adminToken() });

/** Production with secrets, and empty servers that have its seal key and its bucket. */
async function startWithClone(resources: AsyncDisposableStack, secrets: number) {
  const first = resources.use(await OpenBaoServer.start());
  // The servers of tests all have the same names, so this clone differs by having three.
  const second = resources.use(await OpenBaoServer.start({ sealKey: first.sealKey, nodes: 3 }));
  await withEngine(first, secrets);
  const production = await ExecutorHarness.on(first, minio());
  return { first, second, production, clone: production.with(second) };
}

test.concurrent(
  "RET-3: a clone with production's configuration deletes nothing, until its servers take over",
  async () => {
    await using resources = new AsyncDisposableStack();
    const { first, production, clone } = await startWithClone(resources, 60);
    await backUp(production);
    const { key = '' } = (await backUp(production)).backup ?? {};

    expect((await restore(clone, key, '--test', '--skip-backup')).exitCode).toBe(0);
    const held = await backUp(clone, '--max-count=1');
    expect(held).toMatchObject({
      held: { reason: 'OtherCluster', lastGood: key },
      inventory: { count: 3, deleted: 0 },
    });
    const { exitCode, stderr } = await restore(production, 'latest', '--dry-run');
    expect([exitCode, stderr]).toEqual([
      2,
      expect.stringMatching(`restore ${shortId(held.backup?.key ?? '')}[^]*restore ${shortId(key)}`),
    ]);

    // The clone now has the tokens of production.
    const again = await clone.run(['restore', key, '--origin=production', '--take-over', '--skip-backup'], {
      token: await first.adminToken(),
    });
    expect(again.exitCode).toBe(0);
    const taken = await backUp(clone, '--max-count=1');
    // The last backup of the other servers stays until a later one is accepted.
    expect([taken.held, taken.inventory?.count]).toEqual([undefined, 2]);
  },
);

test.concurrent("recover writes no value that may be a clone's, and offers both sides", async () => {
  await using resources = new AsyncDisposableStack();
  const { first, second, production, clone } = await startWithClone(resources, 4);
  const { key = '' } = (await backUp(production)).backup ?? {};
  expect((await restore(clone, key, '--test')).exitCode).toBe(0);
  const token = await first.adminToken();
  await second.sendToLeader('apps/1', { method: 'POST', headers: { 'x-vault-token': token }, body: { at: 'clone' } });
  const { key: ofClone = '' } = (await backUp(clone)).backup ?? {};
  await first.request('DELETE', 'apps/1');

  const sealFile = join(resources.use(await Folder.start()).address, 'seal.json');
  await writeFile(
    sealFile,
    JSON.stringify({ seal: [{ static: { current_key_id: 'test-key', current_key: first.sealKey } }] }),
  );
  const recover = (...args: string[]) =>
    production.run(['recover', ...args, '--origin=production'], { token, env: { REHEARSAL_SEAL_FILE: sealFile } });
  const offer = `clone[^]*--backup=${shortId(key)}[^]*--backup=${shortId(ofClone)}`;
  for (const args of [
    ['apps/1', '--to=apps/1', '--yes'],
    ['apps/', '--recursive', '--yes'],
  ]) {
    const { exitCode, stderr } = await recover(...args);
    expect([exitCode, stderr]).toEqual([25, expect.stringMatching(offer)]);
  }
  expect((await first.request('GET', 'apps/1')).status).toBe(404);
  expect((await recover('apps/1', '--to=apps/1', '--yes', `--backup=${shortId(key)}`)).exitCode).toBe(0);
  expect(await first.read('apps/1')).toEqual({ at: 1 });
});

test.concurrent('without retention a lost engine is reported, and its acceptance outlasts the setting', async () => {
  await using openbao = await OpenBaoServer.start();
  await withEngine(openbao, 3);
  const harness = await ExecutorHarness.on(openbao, minio());
  const { key: lastGood = '' } = (await backUp(harness)).backup ?? {};
  await openbao.request('DELETE', 'sys/mounts/apps');
  const { held } = await backUp(harness);
  expect(held).toMatchObject({ reason: 'EntriesLost', lastGood });
  expect((await harness.run(['list', '--output=text'])).stdout).toContain(
    `${lastGood}  (has data that newer ones lack)`,
  );
  expect((await restore(harness, 'latest', '--dry-run')).exitCode).toBe(2);

  expect((await backUp(harness, `--accepted-backup=${held?.key}`)).held).toBeUndefined();
  expect((await backUp(harness)).held).toBeUndefined();
  expect((await restore(harness, 'latest', '--dry-run')).exitCode).toBe(0);
});

test.concurrent('a quiet backup prints its alarm about an earlier cluster in the same folder', async () => {
  await using earlier = await OpenBaoServer.start();
  await using rebuilt = await OpenBaoServer.start();
  const harness = await ExecutorHarness.on(earlier, minio());
  const { key = '' } = (await backUp(harness)).backup ?? {};
  expect(await harness.with(rebuilt).run(['backup', '--origin=rebuilt', '--quiet'])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining(`warning: it may be empty by mistake: ${key} is of an earlier cluster`),
  });
});

test.concurrent('HISTORY-4: the pre-restore backup of a drill with --test opens no break', async () => {
  await using openbao = await OpenBaoServer.start();
  await using spare = await OpenBaoServer.start({ sealKey: openbao.sealKey });
  await withEngine(openbao, 6);
  const production = await ExecutorHarness.on(openbao, minio());
  const drill = production.with(spare);
  await backUp(production);
  expect((await restore(drill, 'latest', '--test')).exitCode).toBe(0);
  await spare.request('DELETE', 'sys/mounts/apps');
  const args = ['restore', 'latest', '--test', '--origin=production'];
  const { report } = await drill.run(args, { token: await spare.adminToken(), typed: ['restore\n'] });
  expect(report).toMatchObject({ ok: true, restored: { preRestoreBackup: expect.any(String) } });
  expect((await backUp(production)).held).toBeUndefined();
  expect((await restore(production, 'latest', '--dry-run')).exitCode).toBe(0);
});

test.concurrent(
  'HISTORY-4: --test is refused for the servers that made the newest backup, under any address',
  async () => {
    await using openbao = await OpenBaoServer.start();
    const production = await ExecutorHarness.on(openbao, minio());
    await backUp(production);
    await withEngine(openbao, 1);
    const token = await openbao.adminToken();
    await using alias = await FaultProxy.start(openbao.addresses[0] ?? '');
    for (const addresses of [openbao.addresses, [alias.address]]) {
      expect(await production.run(['restore', '--test'], { token, addresses })).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining('--dry-run in place of --test'),
      });
    }
    expect(await openbao.read('apps/0')).toEqual({ at: 0 });
  },
);
