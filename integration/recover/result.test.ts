/** Exit 0 means that what was named works, and plan and result say what is true of this run. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { forEachConcurrently } from '../../src/base/concurrently.ts';
import { Failure } from '../../src/base/failure.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { PkiEngine } from './pki-engine.ts';
import { backUp, ends, helpersFor } from './programs.ts';
import { backUpFor } from './sandboxed.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));

describe.each(['bao', 'vault'] as const)('on %s', (program) => {
  const server = shared(() => OracleServer.start({ program, seal: 'shamir' }));
  const { enable, fill, put, read, remove, valueAt } = helpersFor(server);

  test('WORKS-1: a PKI role whose issuer is gone is no success, unless the backup had it so', async () => {
    const engine = await PkiEngine.enable(server(), 'roles');
    await engine.fillSimply(0);
    await engine.write('roles/orphan', { issuer_ref: 'never' });
    const { executor } = await backUpFor(machine(), server(), folder());
    for (const path of ['roles/any', 'roles/orphan', 'issuer/root']) await engine.request('DELETE', path);

    expect(await executor('recover roles/roles/any --yes')).toMatchObject(
      ends(15, /1 PKI role written[^]*PKI role any: the issuer default is missing[^]*recover roles\/ with --recursive/),
    );

    const whole = await executor('recover roles/ --recursive --yes');
    expect(whole).toMatchObject(ends(0, 'The issuer root has a new ID. It had '));
    // The engine itself was never lost.
    expect(whole.output).not.toContain('valid again');
    expect(await engine.write('issue/any', { common_name: 'a.example', ttl: '1h' })).toHaveProperty('certificate');
  });

  test('WORKS-1: a backup from after a killed run has a CA without its key, which is no success', async () => {
    const engine = await PkiEngine.enable(server(), 'killed');
    await engine.root('root');
    const { executor, plugin, key } = await backUp(server(), folder());
    await remove('sys/mounts/killed');
    const beforeRequest = (_method: string, path: string): void => {
      if (path.endsWith('keys/import')) throw new Failure('interrupted', 'killed');
    };
    await plugin('killed/', { recursive: true, beforeRequest });
    await executor('backup');

    expect(await executor('recover killed/ --recursive --yes')).toMatchObject(
      ends(25, new RegExp(`issuer root: it has no private key[^]*--backup=${key}`)),
    );
    expect(await executor(`recover killed/ --recursive --yes --backup=${key}`)).toMatchObject({ exit: 0 });
    expect(await engine.readCrl('root')).toMatchObject({ serials: [] });
  });

  test('WORKS-2: each policy that would be written is in the plan, also in the JSON of a run that cannot ask', async () => {
    const names = Array.from({ length: 25 }, (_, index) => `many/p${index + 10}`);
    const putAll = async (capability: string): Promise<void> => {
      for (const name of names)
        await server().write(`sys/policies/acl/${name}`, { policy: `path "*" { capabilities = ["${capability}"] }` });
    };
    await putAll('sudo');
    const { executor } = await backUp(server(), folder());
    await putAll('read');

    const { exit, output } = await executor('recover sys/policies/acl/many/ --recursive --overwrite --output=json');

    expect(exit).toBe(2);
    expect(output).toContain(`to be overwritten: ${names.join(', ')}\n`);
    expect(output.match(/^ {2}policy many\//gm)).toHaveLength(25);
    expect(output.match(/"state": "changed"/g)).toHaveLength(25);
    expect(await read('sys/policies/acl/many/p10')).toMatchObject({ policy: expect.stringContaining('read') });
  });

  test('WORKS-3: what is still missing is named before the step that leads to an acceptance', async () => {
    for (const type of ['transit', 'ssh', 'totp']) await server().write(`sys/mounts/${type}`, { type });
    await server().write('sys/auth/userpass', { type: 'userpass' });
    for (const name of ['a', 'b', 'c']) await server().write(`transit/keys/${name}`);
    await fill('lost', ['a']);
    const { executor } = await backUp(server(), folder());
    for (const path of ['transit', 'ssh', 'totp', 'lost']) await remove(`sys/mounts/${path}`);
    await remove('sys/auth/userpass');
    await server().write('sys/mounts/totp', { type: 'totp' });

    const { exit, output } = await executor('recover transit/keys/a --yes');

    expect(exit).toBe(0);
    expect(output).toContain('the backup has 2 more in this engine');
    const [before = '', after] = output.split('Make it once you have all that you need');
    expect(after).toContain('backup-executor backup');
    expect(/Still missing of this backup: (.*)/.exec(before)?.[1]?.split(', ').toSorted()).toEqual([
      'auth/userpass/',
      'lost/',
      'ssh/',
      'totp/',
    ]);
    expect(before).toMatch(/backup-executor restore \w+( --only=\S+){3}[^]*secrets move .* && .*--only=totp\//);
    expect(await executor('recover lost/ --recursive --yes')).toMatchObject(
      ends(0, 'Enabled again, and not compared by this run: transit/\n'),
    );
    expect(await executor('recover ssh/ --recursive --yes')).toMatchObject(
      ends(2, /of type ssh[^]*backup-executor restore .*--only=ssh\//),
    );
  });

  test('WORKS-4: a moved engine is followed into the backups from before its move', async () => {
    const apps = program === 'bao' ? 'team/apps' : 'apps';
    await fill('before', ['mv/1', 'mv/2', 'mv/3']);
    const { executor, plugin } = await backUp(server(), folder());
    if (program === 'bao') await server().write('sys/namespaces/team');
    await server().moveMount('before', apps);
    await until('the engine is ready', () => remove(`${apps}/metadata/mv/2`).then(() => true));

    // No backup has the new path yet.
    expect(await plugin(`${apps}/mv/2`, {})).toMatchObject(ends(0, `${apps}/ was at before/`));
    await remove(`${apps}/metadata/mv/3`);
    await put(`${apps}/data/mv/1`, 'later');
    await executor('backup');

    expect(await executor(`recover ${apps}/mv/ --recursive --yes`)).toMatchObject(ends(25, 'has 1 secret more: 3'));
    expect(await executor(`recover ${apps}/mv/3 --to=${apps}/mv/3 --yes`)).toMatchObject(
      ends(0, `${apps}/ was at before/`),
    );
    const { output } = await executor(`changes ${apps}/mv/1`);
    const [, earliest = ''] = /backup-executor (recover .*)/.exec(output) ?? [];
    expect(await executor(`${earliest} --yes`)).toMatchObject({ exit: 0 });
    for (const name of ['mv/1', 'mv/2', 'mv/3']) expect(await valueAt(`${apps}/data/${name}`)).toBe(name);
  });

  test('a backup from during the upgrade of a KV engine is read once its sandbox has finished that', async () => {
    await enable('upgraded', 1);
    await forEachConcurrently(Array.from({ length: 1_000 }).keys(), async (index) => {
      await server().write(`upgraded/s${index}`, { v: 'kept' });
    });
    const { executor } = await backUpFor(machine(), server(), folder());
    const upgrade = server().write('sys/mounts/upgraded/tune', { options: { version: '2' } });
    await until('the upgrade has begun', () =>
      read('upgraded/config').then(
        (config) => config !== undefined,
        () => true,
      ),
    );
    const { chunks } = await server().snapshot();
    await upgrade;
    const [snapshot, file] = ['snap', 'json'].map((end) => join(folder().address, `upgrade-${program}.${end}`));
    await writeFile(snapshot ?? '', await chunks());

    expect(await executor(`recover upgraded/s999 --backup=${snapshot} --file=${file}`)).toMatchObject({ exit: 0 });
    expect((await machine().run(['cat', file ?? ''])).output).toContain('kept');
  });

  if (program === 'bao') {
    test('WORKS-1: the CEL roles of an auth method are named as not coming back', async () => {
      await server().write('sys/auth/jwt', { type: 'jwt' });
      await server().write('auth/jwt/cel/role/rule', { cel_program: { expression: 'false' } });
      const { executor } = await backUp(server(), folder());
      await remove('auth/jwt/cel/role/rule');

      expect(await executor('recover auth/jwt/ --recursive --yes')).toMatchObject(
        ends(15, /1 CEL role that cannot come back \(recover does not know .*\): cel\/role\/rule[^]*--reset=auth\//),
      );
    });
  }
});
