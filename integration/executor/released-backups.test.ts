import { readdirSync } from 'node:fs';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { isOlder, minorOf } from '../../src/base/version.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { runExecutor, targetEnv, type Run } from './program.ts';

const FOLDER = 'clusters/one/vault/bao';

/** The backups of each release. `pruned` is what the release itself planned to delete, by the numbers of the backups. */
const STORES = [
  {
    commit: '862b518',
    openbao: '2.4.0',
    password: 'reader',
    kinds: ['scheduled', 'manual', 'pre-upgrade', 'scheduled'],
    pruned: { '--max-count=1': [1, 2], '--max-count=2': [1], '--max-count=3': [], '--max-age=1ms': [1, 2] },
  },
  {
    commit: 'c0d98c8',
    openbao: '2.6.2',
    password: 'only-for-tests',
    kinds: ['scheduled', 'manual', 'pre-upgrade', 'pre-restore'],
    pruned: { '--max-count=1': [1], '--max-count=2': [], '--max-age=1ms': [1] },
  },
];

/** Reads a secret as a user of the data, whom the server knows since it was restored. */
async function greetingOf(openbao: OpenBaoServer, password: string): Promise<unknown> {
  const response = await openbao.sendToLeader('auth/userpass/login/reader', {
    method: 'POST',
    body: { password },
  });
  const { auth } = JSON.parse(response.body.toString()) as { auth: { client_token: string } };
  const secret = await openbao.sendToLeader('secret/greeting', {
    headers: { 'x-vault-token': auth.client_token },
  });
  return (JSON.parse(secret.body.toString()) as { data: { value: string } }).data.value;
}

async function copyStore(commit: string, name = 'store'): Promise<Folder> {
  const folder = await Folder.start();
  await cp(join(import.meta.dirname, '../released', commit, name), folder.address, { recursive: true });
  return folder;
}

/** Runs today's executor where a released one kept its backups. */
function runIn(
  folder: Folder,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<Run> {
  const target = targetEnv(folder.target(folder.address, { pathPrefix: 'clusters/one' }));
  return runExecutor({ args, env: { ...target, BACKUP_NAMESPACE: 'vault', BACKUP_CLUSTER: 'bao', ...env } });
}

describe.each(STORES)('release $commit', ({ commit, openbao, password, kinds, pruned }) => {
  const released = join(import.meta.dirname, '../released', commit);

  /** The oldest first. */
  const keys = readdirSync(join(released, 'store', FOLDER))
    .filter((name) => name.endsWith('.snap'))
    .sort()
    .map((name) => `${FOLDER}/${name}`);

  const store = shared(() => copyStore(commit));

  const run = (args: readonly string[], env = {}): Promise<Run> => runIn(store(), args, env);

  test('its backups are listed', async () => {
    const { stdout } = await run(['list', '--output=json']);
    expect(JSON.parse(stdout)).toMatchObject({
      ok: true,
      inventory: { count: 4, newest: keys[3], oldest: keys[0] },
      backups: keys.map((key, index) => ({ key, kind: kinds[index] })),
      notes: [],
    });
  });

  const needsForce = isOlder(minorOf(VERSIONS.openbao), minorOf(openbao));
  const refusal = { code: 'restore-refused', message: expect.stringContaining(`made by OpenBao ${openbao}`) };

  test.each(keys.map((key, index) => [index + 1, key] as const))(
    `backup %i is verified, and restored into a fresh OpenBao${needsForce ? ', which is older, only with --force' : ''}`,
    async (number, key) => {
      expect(await run(['verify', key])).toMatchObject({ exitCode: 0, report: { verified: { key } } });
      const sealKey = (await readFile(join(released, 'seal-key.txt'), 'utf8')).trim();
      await using fresh = await OpenBaoServer.start({ sealKey });
      const access = { BAO_ADDR: fresh.addresses.join(), BAO_TOKEN: await fresh.adminToken() };
      const first = await run(['restore', key], access);
      expect(first.report?.failure).toEqual(needsForce ? expect.objectContaining(refusal) : undefined);
      const restore = needsForce ? await run(['restore', key, '--force'], access) : first;
      expect(restore).toMatchObject({ exitCode: 0, report: { restored: { key } } });
      expect(await greetingOf(fresh, password)).toBe(`number ${number}`);
    },
  );

  test.each(Object.entries(pruned))(
    'with %s retention deletes the same backups as the release did',
    async (limit, given) => {
      // The restores above leave a record, for which retention keeps a backup.
      await using untouched = await copyStore(commit);
      const { report } = await runIn(untouched, ['prune', '--dry-run', limit]);
      const deleted = (report?.delete as { key: string }[]).map(({ key }) => keys.indexOf(key) + 1);
      expect(deleted).toEqual(given);
    },
  );
});

describe.each(['store', 'copy'])(
  'the %s of release f4e0ad1, after two restores and a lost engine',
  (name) => {
    const store = shared(() => copyStore('f4e0ad1', name));
    const [withEngine, live, discarded] = ['56.342Z', '58.206Z', '58.900Z'].map(
      (time) => `${FOLDER}/20261227T0928${time}-scheduled-453573d4.snap`,
    );

    test('each backup is verified', async () => {
      const { exitCode, stdout } = await runIn(store(), ['verify', '--all', '--output=json']);
      expect([exitCode, new Set(stdout.match(/\d+T[\d.]+Z-[\w-]+\.snap/g)).size]).toEqual([0, 8]);
    });

    test('the newest backup is known to have discarded data', async () => {
      const { report } = await runIn(store(), ['verify', 'latest']);
      expect(report?.verified).toMatchObject({ key: discarded, discarded: { restored: live } });
    });

    test('retention keeps the restored backup, and the last one with the engine', async () => {
      const { report } = await runIn(store(), ['prune', '--dry-run', '--max-count=1']);
      expect(report?.held).toMatchObject({ reason: 'EntriesLost', lastGood: withEngine });
      expect((report?.keep as { key: string }[]).map(({ key }) => key)).toEqual(
        expect.arrayContaining([withEngine, live, discarded]),
      );
    });
  },
);
