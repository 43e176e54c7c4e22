import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { sleep } from '../../src/base/time.ts';
import type { ItemsReport } from '../../src/recovery/items/outcome.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { Folder } from '../servers/folder.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { backUp, ends, helpersFor, type Programs } from './programs.ts';
import { TransitEngine } from './transit-keys.ts';

const folder = shared(() => Folder.start());
const servers = {
  bao: shared(() => OracleServer.start({ program: 'bao', seal: 'shamir' })),
  vault: shared(() => OracleServer.start({ program: 'vault', seal: 'shamir' })),
};
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));

/** A stored key, a number of an asymmetric key, or a run of base64 as long as the shortest key. */
const KEY_MATERIAL = /hmac_key|\d{30}|[A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{43}/;

/** Both programs after a first backup. Each run expects no key material in what it prints and reports. */
async function backedUp(server: OracleServer) {
  const programs = await backUp(server, folder());
  const checked = <T>(run: T): T => {
    expect(JSON.stringify(run)).not.toMatch(KEY_MATERIAL);
    return run;
  };
  const run = async (line: string, env = {}) => checked(await programs.executor(line, env));
  return {
    run,
    plugin: async (...args: Parameters<Programs['plugin']>) => checked(await programs.plugin(...args)),
    /** Makes a backup, and returns its name. */
    add: async () => /verified: (\S+)/.exec((await programs.executor('backup')).output)?.[1] ?? '',
    /** Recovers a folder, and returns the state of each item with its details. */
    recoverAll: async (line: string, env = {}): Promise<object> => {
      const { exit, output } = await run(`recover ${line} --recursive --yes --output=json`, env);
      const { items } = (JSON.parse(output.slice(output.search(/^\{/m))) as { items: ItemsReport }).items;
      const states = items.map(({ path, state, details = [] }) => {
        const shown = state === 'missing' ? [] : details;
        return [path.replace(/.*\/keys\//, ''), [state, ...shown].join(' ')] as const;
      });
      return { exit, ...Object.fromEntries(states) };
    },
    runInSandbox: async (line: string) => {
      const { container, token, keys } = server.access;
      const file = join(folder().address, 'keys');
      await writeFile(file, keys.join('\n'));
      const { exitCode, output } = await machine().execute([...line.split(' '), '--sandbox'], {
        BACKUP_PROVIDER: 'file',
        BACKUP_BUCKET: programs.bucket,
        BACKUP_CLUSTER: 'bao',
        BAO_ADDR: container.addressForContainers(),
        BAO_TOKEN: token,
        PATH: '/openbao:/usr/bin',
        REHEARSAL_UNSEAL_KEYS_FILE: file,
      });
      return checked({ exit: exitCode, output });
    },
  };
}

function loginTo({ access }: OracleServer): Record<string, string> {
  return { BAO_ADDR: access.container.address, BAO_TOKEN: access.token };
}

const matching = (pattern: RegExp): unknown => expect.stringMatching(pattern);

describe.each<ServerProgram>(['bao', 'vault'])('on %s', (program) => {
  const server = servers[program];
  const { tokenWith } = helpersFor(server);

  describe('keys of every type', () => {
    let engine: TransitEngine;
    let backups: Awaited<ReturnType<typeof backedUp>>;
    let names: string[];
    let originals: unknown[];
    let first: string;
    const readAll = () => Promise.all(names.map((name) => engine.read(name)));

    beforeAll(async () => {
      engine = await TransitEngine.enable(server(), 'transit');
      await engine.fill();
      await engine.write('config/keys', { disable_upsert: true });
      await server().write('sys/mounts/secret', { type: 'kv' });
      names = [...engine.made.keys()].sort();
      originals = await readAll();
      backups = await backedUp(server());
      first = await backups.add();
    });

    /** Also with the versions that were only in the archive. */
    async function expectAllBack(): Promise<void> {
      expect(await readAll()).toEqual(originals);
      await engine.write('keys/trimmed/config', { min_decryption_version: 2 });
      for (const name of names) await engine.expectToAccept(name);
      await engine.write('keys/trimmed/config', { min_decryption_version: 4 });
      for (const name of names.filter((each) => each !== 'open')) {
        const exported = server().request('GET', `transit/export/hmac-key/${name}`);
        await expect(exported).rejects.toThrow(/not exportable/);
      }
    }

    test('TRANSIT-1: come back after their deletion as they were, and a later write stays', async () => {
      for (const name of names) await engine.delete(name);
      await server().write('secret/later', { value: 'stays' });
      const second = await backups.add();
      const { output: lost } = await backups.run(`compare ${first} ${second}`);
      expect(lost.match(/(?<=- transit\/keys\/)\S+/g)).toEqual(names);

      expect(await backups.run('recover transit/keys/aes256-gcm96 --yes')).toMatchObject(
        ends(0, /aes256-gcm96, versions 1 to 3, last rotated [^]*after the backup, those versions are not back/),
      );
      const states = (state: string) => Object.fromEntries(names.map((name) => [name, state]));
      expect(await backups.recoverAll('transit/keys/')).toEqual({
        exit: 0,
        ...states('missing'),
        'aes256-gcm96': 'same',
      });
      expect(await backups.recoverAll('transit/keys/')).toEqual({ exit: 0, ...states('same') });
      await expectAllBack();
      expect(await server().request('GET', 'secret/later')).toEqual({ value: 'stays' });

      const { output: left } = await backups.run(`compare ${first} ${await backups.add()}`);
      expect(left).not.toContain('transit/keys/');
    });

    test('browse and changes show them', async () => {
      const { output: changes } = await backups.run('changes transit/keys/hmac');
      expect(changes).toMatch(/: removed/);
      const { output: listed } = await backups.run('browse transit/ --recursive');
      expect(listed.match(/(?<=keys\/)\S+/g)).toEqual(names);
    });

    test.each(['plugin', 'executor with --sandbox'])(
      'TRANSIT-1: come back with their disabled engine and its settings, by the %s',
      async (way) => {
        await server().request('DELETE', 'sys/mounts/transit');
        const line = `recover transit/ --recursive --yes --backup=${first}`;
        if (way === 'plugin') {
          const one = await backups.plugin('transit/keys/hmac', { backup: first });
          expect(one).toMatchObject(ends(0, /1 transit setting, 1 transit key written/));
        }
        const run = await (way === 'plugin'
          ? backups.plugin('transit/', { recursive: true, backup: first })
          : backups.runInSandbox(line));
        expect(run).toMatchObject({ exit: 0 });
        await expectAllBack();
        expect(await server().request('GET', 'transit/config/keys')).toEqual({ disable_upsert: true });
        expect(await server().request('GET', 'sys/mounts/transit')).toMatchObject({
          description: 'for payments',
        });
      },
    );

    test('TRANSIT-1: go into no file, and into the other product only with --other-cluster', async () => {
      const file = join(folder().address, 'key.json');
      expect(await backups.run(`recover transit/keys/open --file=${file}`)).toMatchObject(ends(2, /has private keys/));
      const other = servers[program === 'bao' ? 'vault' : 'bao']();
      const line = `transit/ --to=moved/ --backup=${first}`;
      expect(await backups.run(`recover ${line} --recursive --yes`, loginTo(other))).toMatchObject(
        ends(2, /private keys into another cluster[^]*--other-cluster/),
      );
      expect(await other.request('GET', 'sys/mounts')).not.toHaveProperty(['moved/']);

      const run = await backups.run(`recover ${line} --recursive --yes --other-cluster`, loginTo(other));
      expect(run).toMatchObject(
        program === 'bao' ? ends(2, /xchacha20-poly1305, does not exist in Vault/) : { exit: 0 },
      );
      const moved = new TransitEngine(other, 'moved/');
      expect(await moved.read('xchacha20-poly1305')).toBeUndefined();
      expect(await moved.read('hmac')).toMatchObject({ type: 'hmac' });
      await moved.write('keys/trimmed/config', { min_decryption_version: 2 });
      for (const name of names.filter((each) => !each.startsWith('xchacha')))
        await moved.expectToAccept(name, engine.made.get(name));
    });
  });

  test('TRANSIT-1: a key that encrypt has made again in the same second stays, and --to brings the lost one', async () => {
    const engine = await TransitEngine.enable(server(), 'again');
    const backups = await backedUp(server());
    const { snapshot, lost, before, ciphertext } = await until('both keys are of one second', async () => {
      await sleep(1_000 - (Date.now() % 1_000));
      await engine.create('app');
      // A run of the executor would take too long.
      const state = {
        snapshot: await server().snapshot(),
        lost: engine.made.get('app'),
        before: await engine.read('app'),
      };
      await engine.delete('app');
      const made = await engine.write<{ ciphertext: string }>('encrypt/app', { plaintext: 'bmV3' });
      if (isDeepStrictEqual((await engine.read('app'))?.keys, state.before?.keys)) return { ...state, ...made };
      await engine.write('keys/app/config', { deletion_allowed: true });
      await engine.delete('app');
      engine.made.clear();
      return undefined;
    });
    const file = join(folder().address, `${program}.snap`);
    await writeFile(file, await snapshot.chunks());
    const recover = `recover again/keys/app --backup=${file} --yes`;

    expect(await backups.run(`${recover} --overwrite`)).toMatchObject(
      ends(24, /Version 1 of the live key differs[^]*--to=again\/keys\/app-recovered/),
    );
    for (const name of ['a%b', 'app/rotate'])
      expect(await backups.run(`${recover} --to=again/keys/${name}`)).toMatchObject({ exit: 2 });
    expect(await backups.run(`${recover} --to=again/keys/app-recovered`)).toMatchObject({ exit: 0 });
    expect(await engine.read('app-recovered')).toEqual({ ...before, name: 'app-recovered' });
    await engine.rotate('app-recovered');
    await engine.expectToAccept('app-recovered', lost);
    expect(await server().request('LIST', 'again/keys')).toEqual({ keys: ['app', 'app-recovered'] });
    expect(await engine.read('app')).toMatchObject({ latest_version: 1 });
    expect(await engine.write('decrypt/app', { ciphertext })).toEqual({ plaintext: 'bmV3' });
  });

  test('TRANSIT-1: if the latest backups have a key that was made again, the one with the lost key is named', async () => {
    const engine = await TransitEngine.enable(server(), 'hidden');
    await engine.create('app');
    const lost = engine.made.get('app');
    const backups = await backedUp(server());
    await engine.delete('app');
    await backups.add();
    await sleep(1_000);
    await engine.write('encrypt/app', { plaintext: 'bmV3' });
    await engine.create('new');
    await backups.add();

    expect(await backups.run('recover hidden/keys/new --yes')).toMatchObject({ exit: 0 });
    expect(await backups.run('recover hidden/ --recursive --yes')).toMatchObject(
      ends(25, /1 made again since an older backup: keys\/app/),
    );
    const refused = await backups.plugin('hidden/keys/app', {});
    expect(refused).toMatchObject(ends(25, /an older backup has an earlier one of the same name/));
    const [, backup] = /add --backup=(\S+)/.exec(refused.output) ?? [];
    expect(await backups.plugin('hidden/keys/app', { backup, to: 'hidden/keys/lost' })).toMatchObject({
      exit: 0,
    });
    await engine.expectToAccept('lost', lost);
  });

  test('TRANSIT-1: a live key is the same only if it is proven to have all versions of the backup', async () => {
    const engine = await TransitEngine.enable(server(), 'drift');
    const backups = await backedUp(server());
    // The API shows nothing about the versions of this type.
    const type = { type: 'hmac', key_size: 32 };
    const names = ['rotated', 'raised', 'beyond', 'trimmed', 'behind', 'diverged', 'retyped'];
    for (const name of names) await engine.create(name, 2, type);
    await engine.create('many', 1, type);
    for (let version = 1; version < 260; version++) await engine.write('keys/many/rotate');
    await engine.write('config/keys', { disable_upsert: true });
    const older = await backups.add();
    for (const name of ['behind', 'diverged']) await engine.rotate(name);
    await backups.add();
    for (const name of ['behind', 'diverged', 'retyped']) await engine.delete(name);
    await backups.recoverAll(`drift/keys/ --backup=${older}`);
    await engine.delete('retyped');
    await engine.create('retyped');
    for (const name of ['rotated', 'beyond', 'diverged']) await engine.rotate(name);
    await engine.write('keys/beyond/config', { min_decryption_version: 3 });
    for (const name of ['raised', 'trimmed'])
      await engine.write(`keys/${name}/config`, { min_decryption_version: 2, min_encryption_version: 2 });
    await engine.write('keys/trimmed/trim', { min_available_version: 2 });
    await engine.write('config/keys', { disable_upsert: false });
    const readAll = () => Promise.all(names.map((name) => engine.read(name)));
    const before = await readAll();

    expect(await backups.recoverAll('drift/')).toEqual({
      exit: 24,
      'drift/config/keys': matching(/^changed disable_upsert/),
      many: 'same',
      rotated: 'same',
      raised: matching(
        new RegExp(`^same .* version 1 .*${program} write drift/keys/raised/config min_decryption_version=1$`),
      ),
      beyond: matching(/^taken .* no usable version .* versions 1 to 2 .*min_decryption_version=1$/),
      trimmed: 'taken The live key lacks version 1 of the backup.',
      behind: 'taken The live key lacks version 3 of the backup.',
      diverged: "taken Version 3 of the live key differs from the backup's.",
      retyped: matching(/^taken .* type aes256-gcm96, .* hmac/),
    });
    expect(await server().request('GET', 'drift/config/keys')).toEqual({ disable_upsert: false });
    expect(await backups.recoverAll('drift/ --overwrite')).toMatchObject({ exit: 24 });
    expect(await server().request('GET', 'drift/config/keys')).toEqual({ disable_upsert: true });
    expect(await readAll()).toEqual(before);
  });

  test.each(['in its cache', 'only in its storage'])(
    'TRANSIT-1: the server refuses to replace a key that appears right before the write, and is %s',
    async (where) => {
      const mount = where.replaceAll(' ', '-');
      const engine = await TransitEngine.enable(server(), mount);
      await engine.create('app', 3);
      const backups = await backedUp(server());
      await engine.delete('app');
      engine.made.clear();
      const beforeRequest = async (_method: string, path: string): Promise<void> => {
        if (!path.endsWith('restore/app')) return;
        await engine.create('app', 2);
        await engine.write('keys/app/config', { min_decryption_version: 2 });
        // That empties the cache.
        if (where !== 'in its cache') await engine.write('cache-config', { size: 10 });
      };

      const run = await backups.plugin(`${mount}/keys/app`, { beforeRequest });
      expect(run).toMatchObject(ends(15, /a key of this name was created meanwhile, and it stays/));
      await engine.write('keys/app/config', { min_decryption_version: 1 });
      await engine.expectToAccept('app');
    },
  );

  test('a key comes back after a restore that has ended between its two writes', async () => {
    const engine = await TransitEngine.enable(server(), 'halted');
    await engine.create('app', 2);
    await engine.write('keys/app/config', { min_decryption_version: 2 });
    const backups = await backedUp(server());
    await engine.delete('app');
    // The server stores the archive, and only then finds that the policy has no version.
    const backup = btoa(JSON.stringify({ policy: {}, archived_keys: { keys: [{}, {}, {}, {}] } }));
    await expect(engine.write('restore/app', { backup })).rejects.toThrow(/failed to restore the policy/);

    expect(await backups.recoverAll('halted/')).toEqual({ exit: 0, app: 'missing' });
    await engine.write('keys/app/config', { min_decryption_version: 1 });
    await engine.expectToAccept('app');
  });

  test('nothing is written into an engine of another type at the same path', async () => {
    await (await TransitEngine.enable(server(), 'retyped')).create('app');
    const backups = await backedUp(server());
    await server().request('DELETE', 'sys/mounts/retyped');
    await server().write('sys/mounts/retyped', { type: 'kv' });

    const run = await backups.run('recover retyped/keys/app --yes');
    expect(run).toMatchObject(ends(2, /not of type transit: OpenBao has retyped\/ of type kv/));
    expect(await server().request('LIST', 'retyped/')).toBeUndefined();
  });

  test('TRANSIT-1: a token gets back the keys that it may write, and another token the rest', async () => {
    const engine = await TransitEngine.enable(server(), 'some');
    for (const name of ['mine', 'theirs', 'there']) await engine.create(name);
    const backups = await backedUp(server());
    for (const name of ['mine', 'theirs']) await engine.delete(name);
    const token = await tokenWith('some', {
      'some/keys/*': ['read', 'list'],
      'some/restore/mine*': ['update'],
    });

    const copy = await backups.plugin('some/keys/theirs', { token, to: 'some/keys/mine-too' });
    expect(copy).toMatchObject(ends(14, /lacks update on some\/restore\/theirs/));
    expect(await backups.recoverAll('some/', { BAO_TOKEN: token })).toEqual({
      exit: 14,
      mine: 'missing',
      theirs: matching(/^forbidden/),
      there: 'forbidden',
    });
    const unproven = await backups.plugin('some/keys/there', { token });
    expect(unproven).toMatchObject(ends(14, /lacks update on some\/verify\/there/));
    expect(await server().request('LIST', 'some/keys')).toEqual({ keys: ['mine', 'there'] });
    expect(await backups.recoverAll('some/')).toEqual({
      exit: 0,
      mine: 'same',
      theirs: 'missing',
      there: 'same',
    });
    for (const name of ['mine', 'theirs']) await engine.expectToAccept(name);
  });
});

test('TRANSIT-1: a key in a namespace comes back, and a soft deletion is left to the user to undo', async () => {
  const server = servers.bao();
  await server.write('sys/namespaces/team');
  const engine = await TransitEngine.enable(server, 'transit', 'team/');
  for (const name of ['app', 'soft', 'retired', 'purged']) await engine.create(name, 2);
  for (const name of ['retired', 'purged']) await engine.delete(`${name}/soft-delete`);
  const backups = await backedUp(server);
  for (const path of ['app', 'soft/soft-delete', 'purged']) await engine.delete(path);

  const undo = 'bao write -f -namespace=team transit/keys/soft/soft-delete-restore';
  expect(await backups.recoverAll('transit/', { BAO_NAMESPACE: 'team' })).toEqual({
    exit: 24,
    app: 'missing',
    purged: 'missing',
    retired: matching(/^kept /),
    soft: matching(new RegExp(`^taken The live key is soft-deleted.*${undo}$`)),
  });
  expect(await backups.run('recover transit/keys/soft', { BAO_NAMESPACE: 'team' })).toMatchObject({
    output: matching(/ --to=transit\/keys\/soft-recovered/),
  });
  expect(await engine.read('purged')).toMatchObject({ soft_deleted: true });
  for (const name of ['soft', 'purged']) await engine.write(`keys/${name}/soft-delete-restore`);
  expect(await backups.recoverAll('team/transit/')).toMatchObject({
    exit: 0,
    soft: 'same',
    purged: 'same',
  });
  for (const name of ['app', 'soft', 'purged']) await engine.expectToAccept(name);
});
