import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import type { BackupManifest } from '../../../archive/manifest.ts';
import { shortId } from '../../../archive/short-id.ts';
import { ReplayServer } from '../../../openbao/testing/replay-server.ts';
import { addBackup, ago, emptyStore, LOCATION } from '../../testing/backups.ts';
import { execute } from '../../testing/command-line.ts';
import { temporaryFiles } from '../../testing/files.ts';

const HOUR = 3_600_000;
const VAULT = { product: 'vault', openbao: { version: '2.0.1' } } as const;
const OPENBAO = { product: 'openbao', openbao: { version: '2.6.2' } } as const;
const RESPONSES: Readonly<Record<string, object>> = {
  'sys/health': { initialized: true, version: '2.0.1', enterprise: false },
  'sys/leader': { ha_enabled: true, is_self: true, raft_applied_index: 7 },
  'sys/seal-status': { type: 'static', version: '2.0.1', storage_type: 'raft' },
};

const { folder } = temporaryFiles();

/** Restores `latest` into a Vault, from hourly backups of these programs. The last was made one hour ago. */
async function restoreLatest(makers: readonly Partial<BackupManifest>[], ...flags: string[]) {
  const store = emptyStore();
  const bucket = mkdtempSync(join(folder, 'bucket-'));
  const ids: string[] = [];
  for (const [at, maker] of makers.entries())
    ids.push(shortId(await addBackup(store, (makers.length - at) * HOUR, 10 + at, maker)));
  for await (const { key } of store.list('')) {
    mkdirSync(dirname(join(bucket, key)), { recursive: true });
    writeFileSync(join(bucket, key), await buffer((await store.read(key)).chunks));
  }
  await using server = await ReplayServer.start((_method, path) => ({ body: RESPONSES[path] }));
  const place = [`--bucket=${bucket}`, `--namespace=${LOCATION.namespace}`, `--cluster=${LOCATION.cluster}`];
  const args = ['restore', 'latest', '--provider=file', ...place, `--address=${server.address}`, ...flags];
  return { ids, ...(await execute(args, { env: { BAO_TOKEN: 's.token' } })) };
}

test.each([[[]], [['--dry-run']]])(
  'the refusal of latest in Vault names the newest backup that Vault made, with the same command: %j',
  async (flags) => {
    const { ids, code, stderr } = await restoreLatest([VAULT, VAULT, OPENBAO, OPENBAO], ...flags);
    expect(code).toBe(41);
    expect(stderr).toMatch(/but the cluster runs Vault[^]*the newest backup that Vault made/);
    expect(stderr).toContain(['backup-executor restore', ids[1], ...flags].join(' '));
    expect(stderr).not.toContain(ids[0]);
  },
);

test('no backup from after --before is offered', async () => {
  const before = `--before=${ago(1.5 * HOUR).toISOString()}`;
  const { ids, stderr } = await restoreLatest([VAULT, OPENBAO, VAULT], before);
  expect(stderr).toContain(`backup-executor restore ${ids[0]}`);
});

test('nothing is offered if Vault made no backup', async () => {
  const { code, stderr } = await restoreLatest([OPENBAO, OPENBAO]);
  expect(code).toBe(41);
  expect(stderr).not.toContain('backup-executor restore');
});

test('the refusal of a newer version names the newest backup of the version of the servers', async () => {
  const newer = { ...VAULT, openbao: { version: '2.1.0' } };
  const { ids, code, stderr } = await restoreLatest([VAULT, VAULT, newer, newer]);
  expect(code).toBe(41);
  expect(stderr).toMatch(
    new RegExp(`the newest backup that Vault 2.0.1 made.*recover.*executor restore ${ids[1]}`, 's'),
  );
});
