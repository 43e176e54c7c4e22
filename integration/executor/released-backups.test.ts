import { readdirSync } from 'node:fs';
import { cp, readFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { isOlder, minorOf } from '../../src/base/version.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { type Run, runExecutor, targetEnv } from './program.ts';

const RELEASED = join(import.meta.dirname, '../released');
const FOLDER = 'clusters/one/vault/bao';

/**
 * The backups of each release. `pruned` is what the release itself planned to delete, by the numbers of the backups.
 */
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
async function greetingOf(openbao: OpenBaoServer, password: string, path = 'secret/greeting'): Promise<unknown> {
  const response = await openbao.sendToLeader('auth/userpass/login/reader', {
    method: 'POST',
    body: { password },
  });
  const { auth } = JSON.parse(response.body.toString()) as { auth: { client_token: string } };
  const secret = await openbao.sendToLeader(path, {
    headers: { 'x-vault-token': auth.client_token },
  });
  return (JSON.parse(secret.body.toString()) as { data: unknown }).data;
}

/** The oldest first. */
function keysOf(commit: string): string[] {
  return readdirSync(join(RELEASED, commit, 'store', FOLDER))
    .filter((name) => name.endsWith('.snap'))
    .sort()
    .map((name) => `${FOLDER}/${name}`);
}

/** Starts a fresh server with the seal key of a release's backups. */
async function serverFor(commit: string): Promise<OpenBaoServer> {
  const sealKey = await readFile(join(RELEASED, commit, 'seal-key.txt'), 'utf8');
  return OpenBaoServer.start({ sealKey: sealKey.trim() });
}

/** Writes the seal of a release's backups into a folder, and returns the variable that names the file. */
async function sealIn({ address }: Folder, commit: string): Promise<Record<string, string>> {
  const key = (await readFile(join(RELEASED, commit, 'seal-key.txt'), 'utf8')).trim();
  await writeFile(`${address}/seal.hcl`, `seal "static" { current_key_id = "test-key", current_key = "${key}" }`);
  return { REHEARSAL_SEAL_FILE: `${address}/seal.hcl` };
}

async function copyStore(commit: string, name = 'store'): Promise<Folder> {
  const folder = await Folder.start();
  await cp(join(RELEASED, commit, name), folder.address, { recursive: true });
  return folder;
}

/** Runs today's executor where a released one kept its backups. */
function runIn(folder: Folder, args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<Run> {
  const target = targetEnv(folder.target(folder.address, { pathPrefix: 'clusters/one' }));
  return runExecutor({ args, env: { ...target, BACKUP_NAMESPACE: 'vault', BACKUP_CLUSTER: 'bao', ...env } });
}

/**
 * Checks a sample that has lost the transit key `cards` on a fresh server: the key from the backup `withKey` decrypts
 * `ciphertext`, `latest` is refused, and that backup is restored by its name.
 * @param needs the oldest OpenBao that runs its data. With an older one, the restore has to be refused.
 */
async function expectKeyBack(commit: string, withKey: string, ciphertext: string, needs?: string): Promise<void> {
  await using untouched = await copyStore(commit);
  await using fresh = await serverFor(commit);
  const access = { BAO_ADDR: fresh.addresses.join(), BAO_TOKEN: await fresh.adminToken() };
  // The sample has no login that works after a restore, so the key is tried in the fresh server.
  await fresh.write('sys/mounts/transit', { type: 'transit' });
  const recover = ['recover', 'transit/keys/cards', `--backup=${withKey}`, '--other-cluster', '--yes'];
  const seal = await sealIn(untouched, commit);
  expect(await runIn(untouched, recover, { ...access, ...seal })).toMatchObject({ exitCode: 0 });
  const { body } = await fresh.request('POST', 'transit/decrypt/cards', { ciphertext });
  expect(JSON.parse(body.toString())).toMatchObject({ data: { plaintext: btoa('hello') } });

  expect(await runIn(untouched, ['restore', 'latest'], access)).toMatchObject({
    exitCode: 2,
    report: { verdict: { doubt: { reason: 'EntriesLost', alternative: withKey } } },
  });
  if (isOlder(VERSIONS.openbao, needs)) {
    const refused = await runIn(untouched, ['restore', withKey], access);
    expect(refused).toMatchObject({ exitCode: 41, stderr: expect.stringContaining(VERSIONS.openbao) });
    return;
  }
  // The server may be older than the one that made the backup.
  expect(await runIn(untouched, ['restore', withKey, '--force'], access)).toMatchObject({ exitCode: 0 });
}

describe.each(STORES)('release $commit', ({ commit, openbao, password, kinds, pruned }) => {
  const keys = keysOf(commit);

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
    `backup %i is verified, and restored into a fresh OpenBao` +
      (needsForce ? ', which is older, only with --force' : ''),
    async (number, key) => {
      expect(await run(['verify', key])).toMatchObject({ exitCode: 0, report: { verified: { key } } });
      await using fresh = await serverFor(commit);
      const access = { BAO_ADDR: fresh.addresses.join(), BAO_TOKEN: await fresh.adminToken() };
      const first = await run(['restore', key], access);
      expect(first.report?.failure).toEqual(needsForce ? expect.objectContaining(refusal) : undefined);
      const restore = needsForce ? await run(['restore', key, '--force'], access) : first;
      expect(restore).toMatchObject({ exitCode: 0, report: { restored: { key } } });
      expect(await greetingOf(fresh, password)).toMatchObject({ value: `number ${number}` });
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

describe.each(['store', 'copy'])('the %s of release f4e0ad1, after two restores and a lost engine', (name) => {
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
    const { stdout } = await runIn(store(), ['prune', '--dry-run', '--max-count=1', '--output=json']);
    const { held, keep } = JSON.parse(stdout) as { held: unknown; keep: { key: string }[] };
    expect(held).toMatchObject({ reason: 'EntriesLost', lastGood: withEngine });
    expect(keep.map(({ key }) => key)).toEqual(expect.arrayContaining([withEngine, live, discarded]));
  });
});

describe('HISTORY-6: the store of release 8ef6ae12, with a record, an acceptance and an open break', () => {
  const commit = '8ef6ae12';
  const store = shared(() => copyStore(commit));
  const [beforeAccepted, accepted, withEngine, live = '', discarded] = keysOf(commit);
  const prune = ['prune', '--dry-run', '--max-count=1'];

  test('each backup is verified', async () => {
    const { exitCode, stdout } = await runIn(store(), ['verify', '--all', '--output=json']);
    expect([exitCode, keysOf(commit).filter((key) => stdout.includes(key)).length]).toEqual([0, 5]);
  });

  test('the newest backup is known to have discarded data', async () => {
    const { report } = await runIn(store(), ['verify', 'latest']);
    expect(report?.verified).toMatchObject({ key: discarded, discarded: { restored: live } });
  });

  test('retention gives up the accepted loss, and keeps the last backup before the other', async () => {
    const { stdout } = await runIn(store(), [...prune, '--output=json']);
    expect(JSON.parse(stdout)).toMatchObject({
      held: { reason: 'EntriesLost', lastGood: withEngine },
      keep: [withEngine, live, discarded].map((key) => ({ key })),
      delete: [beforeAccepted, accepted].map((key) => ({ key })),
    });
  });

  test('latest is refused, and the backup with the live data is restored by its name', async () => {
    await using untouched = await copyStore(commit);
    await using fresh = await serverFor(commit);
    const access = { BAO_ADDR: fresh.addresses.join(), BAO_TOKEN: await fresh.adminToken() };
    expect(await runIn(untouched, ['restore', 'latest'], access)).toMatchObject({ exitCode: 2 });
    // The server may be older than the one that made the backup.
    expect(await runIn(untouched, ['restore', live, '--force'], access)).toMatchObject({ exitCode: 0 });
    expect(await greetingOf(fresh, 'only-for-tests', 'secret/data/greeting')).toMatchObject({
      data: { value: 'number 4' },
    });
  });
});

describe('HISTORY-6: the store of release 79596cbd, with a loss that keepLostFor covers', () => {
  const commit = '79596cbd';
  const store = shared(() => copyStore(commit));
  const [first = '', withEngine, withoutEngine, last = ''] = keysOf(commit);
  const prune = ['prune', '--dry-run', '--max-count=1'];

  test.each([['list'], ['browse'], ['changes', 'secret/greeting'], ['compare', first, last]])(
    '%s reads its backups',
    async (...args) => {
      expect(await runIn(store(), args, await sealIn(store(), commit))).toMatchObject({ exitCode: 0 });
    },
  );

  test('retention keeps the last backup with the lost engine, and raises no alarm', async () => {
    const plan: unknown = JSON.parse((await runIn(store(), [...prune, '--output=json'])).stdout);
    expect(plan).toMatchObject({
      keep: [withEngine, last].map((key) => ({ key })),
      delete: [first, withoutEngine].map((key) => ({ key })),
    });
    expect(plan).not.toHaveProperty('held');
  });

  test('a secret and a policy come back, and latest is restored', async () => {
    await using untouched = await copyStore(commit);
    await using fresh = await serverFor(commit);
    const env = {
      BAO_ADDR: fresh.addresses.join(),
      BAO_TOKEN: await fresh.adminToken(),
      ...(await sealIn(untouched, commit)),
    };
    const file = `${untouched.address}/greeting.json`;
    await runIn(untouched, ['recover', 'secret/greeting', `--file=${file}`], env);
    expect(await readFile(file, 'utf8')).toContain('number 4');
    const policy = ['recover', 'sys/policies/acl/reader', '--other-cluster', '--yes'];
    expect(await runIn(untouched, policy, env)).toMatchObject({ exitCode: 0 });
    // The server may be older than the one that made the backup.
    expect(await runIn(untouched, ['restore', 'latest', '--force'], env)).toMatchObject({ exitCode: 0 });
  });
});

describe('HISTORY-6: the store of release 9e7e7688, with a partial restore and a lost transit key', () => {
  const commit = '9e7e7688';
  const store = shared(() => copyStore(commit));
  const keys = keysOf(commit);
  const [withKey = '', withoutKey = ''] = keys.slice(-2);
  const prune = ['prune', '--dry-run', '--max-count=1'];
  /** Manifests know an engine only by the start of its UUID. */
  const transit = '9a0f766b';

  async function jsonOf(...args: string[]): Promise<unknown> {
    return JSON.parse((await runIn(store(), [...args, '--output=json'], await sealIn(store(), commit))).stdout);
  }

  test('the four scheduled backups and the one before the restore are listed and verified', async () => {
    const kinds = ['scheduled', 'scheduled', 'pre-restore', 'scheduled', 'scheduled'];
    expect(await jsonOf('list')).toMatchObject({ backups: kinds.map((kind, index) => ({ key: keys[index], kind })) });
    const { exitCode, stdout } = await runIn(store(), ['verify', '--all', '--output=json']);
    expect([exitCode, keys.filter((key) => stdout.includes(key))]).toEqual([0, keys]);
  });

  test('the only alarm is for the key cards, and none is for the engine that came back', async () => {
    // The last backup from before the loss of that engine stays for its period, which an acceptance would end.
    const released = { what: expect.stringMatching(/only these older backups have: jbgpcfgb$/) };
    expect(await jsonOf(...prune)).toMatchObject({
      held: { reason: 'EntriesLost', lastGood: withKey, losses: [{ engine: transit }, released] },
      breaks: [{ lastGood: withKey, firstBad: withoutKey, engine: { id: transit, hasVanished: false } }],
    });
    expect(await jsonOf('compare', withKey, withoutKey)).toMatchObject({
      compared: { items: { 'transit keys': { removed: ['transit/keys/cards'] } } },
    });
  });

  test('retention keeps the last backup with the key', async () => {
    const { keep } = (await jsonOf(...prune)) as { keep: { key: string }[] };
    expect(keep.map(({ key }) => key)).toEqual(expect.arrayContaining([withKey, withoutKey]));
  });

  test('on a server, the recovered key decrypts, latest is refused, and a named backup is restored', async () => {
    await expectKeyBack(commit, withKey, 'vault:v1:NazRhST7tn+y+ry4SZ2puf9mmNmgspATrfHWPc7KA9Uy');
  });
});

describe('HISTORY-6: the store of release 14096868, with a lost auth method and a transit key that another replaced', () => {
  const commit = '14096868';
  const keys = keysOf(commit);
  const [withMethod = '', withKey = '', withoutKey = '', last = ''] = keys;
  /** The starts of the UUIDs of `transit/` and `auth/userpass/`. */
  const transit = 'a55e3284';
  const userpass = '59a20cd2';

  // The period of a loss starts no earlier than its backup was stored, and Git does not keep the times of files. With
  // the times that they had, no verdict depends on today's date, since ages end at the last write to a store.
  const store = shared(async () => {
    const folder = await copyStore(commit);
    const stored = new Date('2027-01-09T01:45:58Z');
    for (const name of readdirSync(join(folder.address, FOLDER)))
      await utimes(join(folder.address, FOLDER, name), stored, stored);
    return folder;
  });

  async function jsonOf(...args: string[]): Promise<unknown> {
    return JSON.parse((await runIn(store(), [...args, '--output=json'], await sealIn(store(), commit))).stdout);
  }

  test('the four backups are listed and verified', async () => {
    const backups = [withMethod, withKey, withoutKey, last].map((key) => ({ key, kind: 'scheduled' }));
    expect(await jsonOf('list')).toMatchObject({ backups });
    const { exitCode, stdout } = await runIn(store(), ['verify', '--all', '--output=json']);
    expect([exitCode, keys.filter((key) => stdout.includes(key))]).toEqual([0, keys]);
  });

  test('the alarm names the key cards, although the number of keys is the same', async () => {
    const key = { engine: transit, what: expect.stringContaining('1 of the 2 keys of the transit engine') };
    expect(await jsonOf('prune', '--dry-run', '--max-count=1')).toMatchObject({
      held: { reason: 'EntriesLost', lastGood: withKey, losses: [key, { engine: userpass }] },
    });
    expect(await jsonOf('compare', withKey, withoutKey)).toMatchObject({
      compared: { items: { 'transit keys': { added: ['transit/keys/other'], removed: ['transit/keys/cards'] } } },
    });
  });

  test('retention keeps the last backup with the key, and the last with the auth method for 30 days', async () => {
    expect(await jsonOf('prune', '--dry-run', '--max-count=1')).toMatchObject({
      keptLosses: { losses: [{ engine: userpass, until: '2027-02-08T01:45:58.486Z' }] },
      keep: [withMethod, withKey, last].map((key) => ({ key })),
      delete: [{ key: withoutKey }],
    });
  });

  test('on a server, the recovered key decrypts, latest is refused, and a named backup is restored', async () => {
    await expectKeyBack(commit, withKey, 'vault:v1:TJjaBqKClXRHtQk9poJgJqN0nDpGHET5L7KHB+Mupd6D', '2.7.0');
  });
});
