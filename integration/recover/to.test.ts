/** `recover --to`, with the real executor and the plugin's code. */
import { describe, expect, test } from '@jest/globals';
import { Failure } from '../../src/base/failure.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { Folder } from '../servers/folder.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { backUp, ends, helpersFor } from './programs.ts';

const folder = shared(() => Folder.start());
const servers = {
  bao: shared(() => OracleServer.start({ program: 'bao', seal: 'shamir' })),
  vault: shared(() => OracleServer.start({ program: 'vault', seal: 'shamir' })),
};

const TAGGED = { max_versions: 3, custom_metadata: { owner: 'shop' } };

describe.each<ServerProgram>(['bao', 'vault'])('on %s', (program) => {
  const server = servers[program];
  const { put, read, enable, remove, valueAt, fill, tokenWith } = helpersFor(server);

  test('RECOVER-9: a secret comes back in its place or beside the original, and replaces another only with consent', async () => {
    await fill('one', ['app/db', 'app/other']);
    await server().write('one/metadata/app/db', TAGGED);
    const { executor, plugin } = await backUp(server(), folder());
    await remove('one/metadata/app/db');

    const inPlace = 'recover one/app/db --to one/app/db';
    expect(await executor(inPlace)).toMatchObject(ends(2, /does not have this secret[^]*Add --yes/));
    expect(await read('one/metadata/app/db')).toBeUndefined();
    expect(await executor(`${inPlace} --yes`)).toMatchObject({
      exit: 0,
      report: { secret: { path: 'one/app/db', to: 'one/app/db', written: true } },
    });
    expect(await executor(`${inPlace} --yes`)).toMatchObject({ report: { secret: { written: false } } });
    expect(await read('one/metadata/app/db')).toMatchObject({ ...TAGGED, current_version: 1 });

    await put('one/data/app/db', 'later');
    expect(await plugin('one/app/db', { to: 'one/old/db' })).toMatchObject({
      exit: 0,
      report: { path: 'one/app/db', to: 'one/old/db', written: true },
    });
    expect([await valueAt('one/data/old/db'), await valueAt('one/data/app/db')]).toEqual(['app/db', 'later']);
    expect(await read('one/metadata/old/db')).toMatchObject(TAGGED);

    const over = 'recover one/app/db --to one/app/other --yes';
    expect(await executor(over)).toMatchObject(ends(2, /another secret is at this path[^]*--overwrite/));
    const atPrompt = () => put('one/data/app/other', 'meanwhile').then(() => 'yes');
    expect(await plugin('one/app/db', { to: 'one/app/other', atPrompt })).toEqual(
      ends(2, /that is another secret[^]*one\/app\/other: was changed in the meantime/),
    );
    expect(await valueAt('one/data/app/other')).toBe('meanwhile');
    expect(await executor(`${over} --overwrite`)).toMatchObject(ends(0, 'is back as version 3'));
  });

  test('RECOVER-9: a folder goes beside the original, and what is there needs --overwrite', async () => {
    const names = ['missing', 'other', 'deleted', 'rich'];
    await fill('many', [...names.map((name) => `app/${name}`), 'copy/other', 'copy/deleted']);
    await server().write('many/metadata/app/rich', TAGGED);
    const { executor } = await backUp(server(), folder());
    await remove('many/data/copy/deleted');
    for (const value of ['earlier', 'app/rich']) await put('many/data/copy/rich', value);
    await put('many/data/app/missing', 'later');
    const values = () => Promise.all(names.map((name) => valueAt(`many/data/copy/${name}`)));

    const line = 'recover many/app/ --recursive --to many/copy/ --yes';
    const first = await executor(line);
    expect(first).toMatchObject({
      ...ends(25, /1 with other values there: other\n {2}1 with a deleted secret there: deleted/),
      report: { folder: { path: 'many/app/', to: 'many/copy/', engineAction: 'keep', written: 1 } },
    });
    expect(first.output).not.toMatch(/since|undelete/);
    expect(await values()).toEqual(['app/missing', 'copy/other', undefined, 'app/rich']);
    expect(await read('many/metadata/copy/rich')).toMatchObject({ max_versions: 0 });

    expect(await executor(`${line} --overwrite`)).toMatchObject(ends(0, 'many/copy/: 3 written'));
    expect(await values()).toEqual(names.map((name) => `app/${name}`));
    expect(await read('many/metadata/copy/rich')).toMatchObject(TAGGED);
    expect(await valueAt('many/data/app/missing')).toBe('later');
  });

  test('RECOVER-9: secrets change their KV version, and what cannot go along is named', async () => {
    await fill('rich', ['db']);
    await server().write('rich/metadata/db', TAGGED);
    await server().write('rich/data/odd', { data: { error: 'only' } });
    await server().write('rich/data/empty', { data: {} });
    await enable('plain', 1);
    await server().write('plain/app/db', { v: 'plain' });
    const { executor, plugin } = await backUp(server(), folder());

    const lost = String.raw`metadata \(max_versions, custom_metadata\)`;
    expect(await executor('recover rich/db --to plain/one --yes')).toMatchObject(ends(0, `${lost} is left`));
    const line = 'recover rich/ --recursive --to plain/all/ --yes';
    expect(await executor(line)).toMatchObject(ends(15, `without ${lost}.*: db[^]*passed over .*empty.*odd`));
    expect(await executor(line)).toMatchObject(ends(15, '1 the same: db'));
    expect([await read('plain/one'), await read('plain/all/db')]).toEqual([{ v: 'db' }, { v: 'db' }]);
    expect(await server().request('LIST', 'plain/all')).toEqual({ keys: ['db'] });

    await remove('plain/app/db');
    await server().write('sys/mounts/plain/tune', { options: { version: '2' } });
    await until('the engine is upgraded', () => valueAt('plain/data/one'));
    expect(await plugin('plain/app/db', {})).toEqual(ends(2, '--to=plain/app/db$'));
    expect(await plugin('plain/app', { recursive: true })).toEqual(ends(2, 'upgraded.*--to=plain/app/$'));
    expect(await plugin('plain/app', { recursive: true, to: 'plain/app/' })).toMatchObject({ exit: 0 });
    expect(await valueAt('plain/data/app/db')).toBe('plain');
  });

  test('RECOVER-9: a whole engine is enabled at a new path with its settings, wherever a run breaks off', async () => {
    await fill('whole', ['a']);
    await server().write('whole/config', { max_versions: 4 });
    await server().write('whole/metadata/a', TAGGED);
    await server().write('sys/mounts/whole/tune', { description: 'of the shop' });
    await enable('bystander', 2);
    const { executor, plugin } = await backUp(server(), folder());

    for (const [index, last] of ['config', 'metadata/a', 'data/a'].entries()) {
      const to = `again/${index}`;
      const beforeRequest = (method: string, path: string): void => {
        if (method === 'POST' && path === `${to}/${last}`) throw new Failure('server-unreachable', 'cut');
      };
      const cut = await plugin('whole', { recursive: true, to, beforeRequest });
      expect(cut).toMatchObject({ report: { engineAction: 'enable', written: 0, left: 1 } });
      expect(await executor(`recover whole/ --recursive --to ${to}/ --yes`)).toMatchObject({ exit: 0 });
      expect(await read(`sys/mounts/${to}`)).toMatchObject({ description: 'of the shop' });
      expect(await read(`${to}/config`)).toMatchObject({ max_versions: 4 });
      expect(await read(`${to}/metadata/a`)).toMatchObject({ ...TAGGED, current_version: 1 });
    }
    const beside = await executor('recover whole/ --recursive --to whole-before/ --yes');
    expect(beside).toMatchObject(ends(0, 'whole-before/ does not exist, to be enabled'));
    expect(beside.output).not.toContain('UUID');
    expect(await executor('recover whole/ --recursive --to bystander/in/ --yes')).toMatchObject({ exit: 0 });
    expect(await read('bystander/config')).toMatchObject({ max_versions: 0 });
  });

  test('RECOVER-9: a destination that cannot take the secrets is refused, and nothing is written', async () => {
    await fill('bad', ['app/db', 'app/old/db']);
    await server().write('sys/mounts/keys', { type: 'transit' });
    await server().write('sys/auth/people', { type: 'userpass' });
    await enable('deep/below', 1);
    const { plugin } = await backUp(server(), folder());
    const writes: string[] = [];
    const beforeRequest = (method: string, path: string): void => {
      if (method === 'POST' && path !== 'sys/capabilities-self') writes.push(path);
    };
    for (const [path, to, message] of [
      ['bad/app/db', 'keys/keys/db', 'keys/ is of type transit'],
      ['bad/app/db', 'auth/people/users/db', 'is of type auth/userpass'],
      ['bad/app/db', 'sys/policies/acl/db', 'is of type system'],
      ['bad/app/db', 'bad', 'is a secrets engine'],
      ['bad/app/', 'nowhere/app', 'is in no secrets engine'],
      ['bad/app/', 'bad/app/old', 'overlaps bad/app/.*: db'],
      ['bad/', 'auth/new', 'a path of OpenBao itself'],
      ['bad/', 'deep', 'another secrets engine is in its place: deep/below/'],
    ] as const) {
      expect(await plugin(path, { recursive: path.endsWith('/'), to, beforeRequest })).toEqual(ends(2, message));
    }
    expect(writes).toEqual([]);
    expect(await plugin('bad/app', { recursive: true, to: 'bad/app/new' })).toMatchObject({ exit: 0 });
    expect(await valueAt('bad/data/app/new/old/db')).toBe('app/old/db');
  });

  test('RECOVER-9: the plugin copies only what the token may read at the original, and write at the destination', async () => {
    await fill('narrow', ['app/open', 'app/hidden', 'app/stuck', 'vip/key']);
    const { executor, plugin } = await backUp(server(), folder());
    const token = await tokenWith('narrow', {
      'narrow/data/app/open': ['read'],
      'narrow/data/app/stuck': ['read'],
      'narrow/+/mine/*': ['read', 'list', 'create', 'update'],
      'narrow/data/mine/stuck': ['read'],
      'narrow/data/mine/*': ['read', 'create', 'update'],
    });
    const to = 'narrow/mine';
    expect(await plugin('narrow/vip/key', { token, to: `${to}/key` })).toEqual(ends(14, 'may not read'));
    expect(await plugin('narrow/vip', { token, recursive: true, to })).toEqual(ends(14, 'may not list'));
    expect(await plugin('narrow/app/open', { token, to: `${to}/stuck` })).toMatchObject({ exit: 14 });
    const some = await plugin('narrow/app', { token, recursive: true, to });
    expect(some).toMatchObject({ exit: 14, report: { written: 1, plan: { forbidden: { count: 2 } } } });
    expect(JSON.stringify(some)).not.toContain('hidden');
    expect(await server().request('LIST', 'narrow/metadata/mine')).toEqual({ keys: ['open'] });

    // The executor's user has the keys of the backups.
    const line = `recover narrow/vip --recursive --to ${to} --yes`;
    expect(await executor(line, { BAO_TOKEN: token })).toMatchObject({ exit: 0 });
  });

  test('RECOVER-9: a value in doubt is not written, and the printed command keeps the destination', async () => {
    await fill('doubt', ['db', 'db']);
    await server().write('doubt/destroy/db', { versions: [2] });
    const { executor } = await backUp(server(), folder());
    const refused = await executor('recover doubt/db --to doubt/copy --yes');
    expect(refused).toMatchObject({ exit: 25 });
    expect(await read('doubt/metadata/copy')).toBeUndefined();
    const offered = /^ {2}backup-executor (recover .*)$/m.exec(refused.output)?.[1] ?? '';
    expect(await executor(offered)).toMatchObject({ exit: 0 });
    expect(await valueAt('doubt/data/copy')).toBe('db');
  });
});

describe('with namespaces', () => {
  const server = servers.bao;
  const { put, read, enable, remove, valueAt, tokenWith } = helpersFor(server);

  test('RECOVER-9: the destination is relative to BAO_NAMESPACE, and may be in another namespace', async () => {
    for (const path of ['sys/namespaces/team', 'team/sys/namespaces/a', 'team/sys/namespaces/b'])
      await server().write(path);
    for (const namespace of ['team/a/', 'team/b/']) await enable('kv', 2, namespace);
    await put('team/a/kv/data/app/db', 'of a');
    const { executor, plugin } = await backUp(server(), folder());
    const inTeam = (line: string) => executor(`recover ${line} --yes`, { BAO_NAMESPACE: 'team' });

    expect(await inTeam('a/kv/app/db --to b/kv/db')).toMatchObject({
      ...ends(0, 'in the namespace team/b/'),
      report: { secret: { to: 'team/b/kv/db' } },
    });
    expect(await inTeam('a/kv --recursive --to b/new')).toMatchObject({ exit: 0 });
    expect(await read('team/b/sys/mounts')).toHaveProperty(['new/']);
    expect(await inTeam('a/kv --recursive --to b')).toMatchObject(ends(2, 'team/b is a namespace'));
    const token = await tokenWith('own', { 'kv/*': ['read', 'list', 'create'] }, 'team/a/');
    for (const [namespace, prefix, name] of [
      ['team/a/', '', 'relative'],
      ['', 'team/a/', 'absolute'],
    ] as const) {
      const options = { token, namespace, recursive: true, to: `${prefix}kv/${name}` };
      expect(await plugin(`${prefix}kv/app`, options)).toMatchObject({ exit: 0 });
    }
    for (const path of ['b/kv/data/db', 'b/new/data/app/db', 'a/kv/data/relative/db', 'a/kv/data/absolute/db'])
      expect(await valueAt(`team/${path}`)).toBe('of a');

    await remove('team/sys/namespaces/a');
    await until('the namespace is gone', async () => (await read('team/sys/namespaces/a')) === undefined);
    expect(await inTeam('a/kv --recursive --to a/kv')).toMatchObject(ends(2, 'the namespace is gone'));
    expect(await inTeam('a/kv --recursive --to rescued')).toMatchObject({ exit: 0 });
    expect(await valueAt('team/rescued/data/app/db')).toBe('of a');
  });
});

test('an engine that was moved to another namespace is not enabled again, and the printed flag writes into it', async () => {
  const { fill, read, remove, valueAt } = helpersFor(servers.bao);
  await fill('wandering', ['db']);
  const { executor } = await backUp(servers.bao(), folder());
  await remove('wandering/metadata/db');
  await servers.bao().write('sys/namespaces/shop', {});
  await servers.bao().write('sys/remount', { from: 'wandering', to: 'shop/settled' });
  await until('it has moved', () => read('shop/settled/config'));

  const refused = await executor('recover wandering/ --recursive --yes');
  expect(refused).toMatchObject(ends(2, 'was moved to shop/settled/'));
  const [to] = /--to=\S+/.exec(refused.output) ?? [];
  expect(await executor(`recover wandering/ --recursive --yes ${to}`)).toMatchObject({ exit: 0 });
  expect(await valueAt('shop/settled/data/db')).toBe('db');
  expect(await read('sys/mounts')).not.toHaveProperty(['wandering/']);
});
