/** A CA comes back through the executor. `pki-kinds.test.ts` has the cases that need many runs. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { ItemsReport } from '../../src/recovery/items/outcome.ts';
import { type Run, runExecutor, type RunOptions, startExecutor } from '../executor/program.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { Folder } from '../servers/folder.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { type Filled, PkiEngine } from './pki-engine.ts';
import { backUp, ends, helpersFor } from './programs.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));

/** The frame of a key, or a line of one, which is no checksum. */
const KEY_MATERIAL = /PRIVATE KEY|(?=[a-z0-9+/]*[A-Z])[A-Za-z0-9+/]{64}/;

describe.each<ServerProgram>(['bao', 'vault'])('on %s', (program) => {
  const server = shared(() => OracleServer.start({ program, seal: 'shamir' }));
  const namespace = program === 'bao' ? 'team/' : '';
  const path = `${namespace}pki/`;
  let bucket: string;
  let engine: PkiEngine;
  let made: Filled;
  let view: object;
  let first: string;

  function optionsOf(line: string): Required<Pick<RunOptions, 'args' | 'env'>> {
    const { container, token } = server().access;
    const keys = line.startsWith('backup') ? [] : [`--unseal-keys-file=${join(folder().address, program)}`];
    const store = {
      BACKUP_PROVIDER: 'file',
      BACKUP_BUCKET: bucket,
      BACKUP_CLUSTER: 'bao',
      BACKUP_HEALTH_SILENCE: '30s',
    };
    return {
      args: [...line.split(' '), ...keys],
      env: { ...store, BAO_ADDR: container.address, BAO_TOKEN: token },
    };
  }

  /** Runs the executor where no sandbox can start. */
  async function run(line: string): Promise<Run> {
    const ended = await runExecutor(optionsOf(line));
    expect(JSON.stringify(ended)).not.toMatch(KEY_MATERIAL);
    return ended;
  }

  async function runWithSandbox(line: string) {
    const { args, env } = optionsOf(line);
    const own = { PATH: '/openbao:/usr/bin', BAO_ADDR: server().access.container.addressForContainers() };
    const ended = await machine().execute(args, { ...env, ...own });
    expect(ended.output).not.toMatch(KEY_MATERIAL);
    return ended;
  }

  const addBackup = async () => /"key": "(.+?)"/.exec((await run('backup --output=json')).stdout)?.[1] ?? '';
  const disable = () => server().request('DELETE', `${namespace}sys/mounts/pki`);

  async function expectCaBack(): Promise<void> {
    const { root, inter, valid, revoked, revokedBelow } = made;
    const fresh = await engine.write('issuer/root/issue/any', { common_name: 'new.example', ttl: '1h' });
    expect(await engine.verify(fresh, [root], ['root'])).toContain('leaf: OK');
    expect(await engine.verify(valid, [root], ['root'])).toContain('leaf: OK');
    expect(await engine.verify(revoked, [root], ['root'])).toContain('certificate revoked');
    expect(await engine.verify(revokedBelow, [root, inter], ['root', 'inter'])).toContain('certificate revoked');
    expect(await engine.view()).toEqual(view);
  }

  beforeAll(async () => {
    bucket = await folder().newBucket();
    await writeFile(join(folder().address, program), server().access.keys.join('\n'));
    if (namespace !== '') await server().write('sys/namespaces/team');
    await server().write('sys/mounts/secret', { type: 'kv' });
    engine = await PkiEngine.enable(server(), 'pki', namespace);
    made = await engine.fill();
    view = await engine.view();
    first = await addBackup();
  });

  test('CA-1: a disabled engine comes back with its revocations and roles, and a later write stays', async () => {
    const { number } = await engine.readCrl('root');
    await disable();
    await server().write('secret/later', { value: 'stays' });
    const second = await addBackup();

    expect(await runWithSandbox(`recover ${path} --recursive --yes`)).toEqual({
      exitCode: 0,
      output: expect.stringMatching(/ 4 revocations, .* written\n[^]*revoked after the backup are valid again/),
    });
    await expectCaBack();
    expect((await engine.readCrl('root')).number).toBeGreaterThan(number);
    expect(await server().request('GET', 'secret/later')).toEqual({ value: 'stays' });

    await engine.write('revoke', { certificate: made.valid.certificate });
    expect(await engine.verify(made.valid, [made.root], ['root'])).toContain('certificate revoked');
    const { stdout: lost } = await run(`compare ${first} ${second}`);
    for (const item of ['issuer/root', 'key/pending', 'roles/any', 'config/urls'])
      expect(lost).toContain(`- ${path}${item}`);
    const { stdout: left } = await run(`compare ${first} ${await addBackup()}`);
    expect(left).toContain(`+ ${path}cert/${made.valid.serial_number}`);
    expect(left).not.toMatch(/pki\/(issuer|key|roles|cel|config)\//);
    expect((await run(`changes ${path}issuer/root`)).stdout).toMatch(
      /recover \S*pki\/ \S+ --recursive[^]*: vanished[^]*: appeared: no field differs/,
    );
    expect((await run(`browse ${path} --recursive`)).stdout).toMatch(/issuer\/inter[^]*roles\/every-field/);
  });

  test('without a sandbox all but the roles come back, and a role can follow alone', async () => {
    await disable();
    const { exitCode, stdout } = await run(`recover ${path} --recursive --yes --backup=${first} --output=json`);

    // ACME names a role.
    expect(exitCode).toBe(15);
    const { items } = (JSON.parse(stdout) as { items: ItemsReport }).items;
    expect(items).toContainEqual(expect.objectContaining({ path: `${path}roles/any`, state: 'unreadable' }));
    expect(await engine.verify(made.revoked, [made.root], ['root'])).toContain('certificate revoked');
    expect(await runWithSandbox(`recover ${path}roles/every-field --yes --backup=${first}`)).toMatchObject({
      exitCode: 0,
    });
    expect(await engine.request('GET', 'roles/every-field')).toMatchObject({
      issuer_ref: (await engine.request('GET', 'issuer/root'))['issuer_id'],
    });
  });

  test('CA-1: an engine that has a new CA keeps its default, even with --overwrite and read by a sandbox', async () => {
    await disable();
    await PkiEngine.enable(server(), 'pki', namespace);
    const { issuer_id: id } = await engine.root('next');
    await engine.write('config/issuers', { default: id, default_follows_latest_issuer: true });

    expect(await runWithSandbox(`recover ${path} --recursive --overwrite --yes --sandbox --backup=${first}`)).toEqual({
      exitCode: 0,
      output: expect.stringContaining('The engine has another default issuer now, and keeps it.'),
    });
    expect(await engine.request('GET', 'config/issuers')).toEqual({
      default: id,
      default_follows_latest_issuer: true,
    });
    expect(await engine.verify(await engine.issue('root'), [made.root], ['root'])).toContain('leaf: OK');
  });

  test('an issuer does not come alone, and no key goes into a file', async () => {
    expect(await run(`recover ${path}issuer/root --yes --backup=${first}`)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('would make revoked certificates valid again'),
    });
    expect(
      await run(`recover ${path} --recursive --file=${join(folder().address, 'ca.json')} --backup=${first}`),
    ).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('has private keys'),
    });
  });

  test('a new CA of the same name does not hide the lost one in an older backup', async () => {
    const lost = await PkiEngine.enable(server(), 'twice');
    await lost.root('root');
    const { executor } = await backUp(server(), folder());
    await server().request('DELETE', 'sys/mounts/twice');
    await (await PkiEngine.enable(server(), 'twice')).root('root', { ttl: '9000h' });
    await executor('backup');

    expect(await executor('recover twice/ --recursive --yes')).toMatchObject(
      ends(25, /an older backup has an earlier one of the same name[^]*--backup=/),
    );
  });

  test('the plugin brings a CA back with the rights that the manual names', async () => {
    const own = await PkiEngine.enable(server(), 'own');
    const root = await own.fillSimply(0);
    const revoked = await own.issueRevoked('root');
    await own.request('DELETE', 'roles/any');
    const { plugin } = await backUp(server(), folder());
    await server().request('DELETE', 'sys/mounts/own');
    const rights = { 'own/*': ['read', 'list', 'update'], 'sys/mounts/own': ['update'] };

    const { exit, ...shown } = await plugin('own/', {
      recursive: true,
      token: await helpersFor(server).tokenWith('ca', rights),
    });

    expect({ exit, ...shown }).toMatchObject({ exit: 0 });
    expect(JSON.stringify(shown)).not.toMatch(KEY_MATERIAL);
    expect(await own.verify(revoked, [root], ['root'])).toContain('certificate revoked');
  });

  test('CA-1: a run that is killed among many revocations has signed no CRL, and the same command finishes it', async () => {
    const many = await PkiEngine.enable(server(), 'many');
    await many.write('config/crl', { auto_rebuild: true });
    await many.fillSimply(200);
    const config = await many.write('config/crl', { auto_rebuild: false });
    await many.request('DELETE', 'roles/any');
    const { serials } = await many.readCrl('root');
    const line = `recover many/ --recursive --yes --backup=${await addBackup()}`;
    await server().request('DELETE', 'sys/mounts/many');

    const running = await startExecutor(optionsOf(line));
    await until('some are revoked', async () => (await many.list('certs/revoked')).length > 0);
    running.kill('SIGKILL');
    expect(await running.ended).toMatchObject({ signal: 'SIGKILL' });
    await expect(many.crl('root')).rejects.toThrow('unable to find CRL');

    expect(await run(line)).toMatchObject({ exitCode: 0 });
    expect((await many.readCrl('default')).serials).toEqual(serials);
    expect(await many.request('GET', 'config/crl')).toEqual(config);
  });
});
