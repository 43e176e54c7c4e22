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

describe.each(STORES)('release $commit', ({ commit, openbao, password, kinds, pruned }) => {
  const released = join(import.meta.dirname, '../released', commit);

  /** The oldest first. */
  const keys = readdirSync(join(released, 'store', FOLDER))
    .filter((name) => name.endsWith('.snap'))
    .sort()
    .map((name) => `${FOLDER}/${name}`);

  async function copyStore(): Promise<Folder> {
    const folder = await Folder.start();
    await cp(join(released, 'store'), folder.address, { recursive: true });
    return folder;
  }

  const store = shared(copyStore);

  /** Runs today's executor where the released one kept its backups. */
  function run(
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
    folder = store(),
  ): Promise<Run> {
    const target = targetEnv(folder.target(folder.address, { pathPrefix: 'clusters/one' }));
    return runExecutor({
      args,
      env: { ...target, BACKUP_NAMESPACE: 'vault', BACKUP_CLUSTER: 'bao', ...env },
    });
  }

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
      await using untouched = await copyStore();
      const { report } = await run(['prune', '--dry-run', limit], {}, untouched);
      const deleted = (report?.delete as { key: string }[]).map(({ key }) => keys.indexOf(key) + 1);
      expect(deleted).toEqual(given);
    },
  );
});
