import { readFile, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { asFailure } from '../../src/base/failure.ts';
import { shellWord } from '../../src/base/shell.ts';
import { sleep } from '../../src/base/time.ts';
import { changesWith } from '../../src/kubectl/commands/changes.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import type { ShownChanges } from '../../src/recovery/views/changes/describe.ts';
import { changesFailure } from '../../src/recovery/views/changes/failures.ts';
import { EXECUTOR } from '../bundles.ts';
import { ExecutorHarness } from '../executor/harness.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { until } from '../servers/until.ts';
import { sealedServers } from './sealed-servers.ts';

const { signal } = new AbortController();
const VALUE = 'never-shown';

const { folder, machine, bao, vault, envFor } = sealedServers();

// Vault comes first, since a restore of `bao` interrupts its seal.
describe.each([
  { program: 'vault', server: vault },
  { program: 'bao', server: bao },
])('$program', ({ program, server }) => {
  const hasNamespaces = program === 'bao';
  const values = (password: string, more = {}) => ({ password: VALUE + password, user: 'app', ...more });
  const put = (path: string, data: object) => server().write(path, { data });
  const setPolicy = (text: string) =>
    server().write('sys/policies/acl/app', { policy: `path "${VALUE}/${text}" { capabilities = ["read"] }` });
  const ready = (mount: string) =>
    until('the engine is ready', async () => (await server().request('GET', `${mount}/config`)).status === 200);
  const enable = async (mount: string, namespace = '') => {
    await server().write(`${namespace}sys/mounts/${mount}`, { type: 'kv', options: { version: '2' } });
    await ready(namespace + mount);
  };
  let harness: ExecutorHarness;
  let env: Record<string, string>;
  const keys: string[] = [];
  const backUp = async () => void keys.push((await harness.run(['backup'])).report?.backup?.key ?? '');

  beforeAll(async () => {
    harness = await ExecutorHarness.on(server(), folder());
    await enable('apps');
    await server().write('sys/mounts/old', { type: 'kv' });
    await server().write('apps/metadata/busy', { max_versions: 2 });
    for (const name of ['db', 'db', 'again', 'busy', 'web/key']) await put(`apps/data/${name}`, values('1'));
    await server().write('old/db', values('1'));
    await setPolicy('1');
    if (hasNamespaces) {
      await server().write('sys/namespaces/team', {});
      await enable('apps', 'team/');
      await put('team/apps/data/db', values('1'));
    }
    await backUp();

    await put('apps/data/db', values('2'));
    await put('apps/data/db', values('2', { port: 1 }));
    await server().request('DELETE', 'apps/data/db');
    await server().request('DELETE', 'apps/metadata/again');
    // A sandbox may show only seconds.
    await sleep(1_000);
    await put('apps/data/again', values('2'));
    for (const password of ['2', '3', '4', '4']) await put('apps/data/busy', values(password));
    await server().write('old/db', values('2'));
    await setPolicy('2');
    if (hasNamespaces) await put('team/apps/data/db', values('2'));
    await backUp();

    await server().write('apps/destroy/db', { versions: [3, 4] });
    await server().write('sys/mounts/old/tune', { options: { version: '2' } });
    await ready('old');
    await server().request('DELETE', 'sys/policies/acl/app');
    if (hasNamespaces) await server().write('sys/namespaces/api-lock/lock/team', {});
    await backUp();

    env = { ...(await envFor(harness)), REHEARSAL_SERVER: `/openbao/${program}` };
  });

  /** The container mixes both streams in any order, so standard error goes to a file. */
  async function execute(...args: string[]) {
    const errors = join(folder().address, 'errors');
    const command = ['sh', '-c', `"$@" 2>${errors}`, 'sh', pinnedNode(), EXECUTOR, ...args];
    const { exitCode, output } = await machine().run(command, env);
    expect(output + (await readFile(errors, 'utf8'))).not.toContain(VALUE);
    return { exitCode, output };
  }

  /** With `T` for times, and `#N` for the ID of backup N. */
  async function lines(...args: string[]): Promise<(string | number)[]> {
    const { exitCode, output } = await execute('changes', ...args);
    const text = keys
      .reduce((rest, key, at) => rest.replaceAll(shortId(key), `#${at + 1}`), output)
      .replaceAll(/\d{4}-\d\d-\d\d [\d:]+ UTC/g, 'T')
      .replaceAll(/ --to=\S+| --overwrite/g, '')
      .replaceAll(/\n {2}backup-executor recover \S+ --backup=/g, ' <- ')
      .replaceAll(/ --secret-version=(\d+)| --sandbox/g, (_flag, number?: string) => (number ? ` v${number}` : ''));
    return [exitCode, ...text.split('\n').slice(1).filter(Boolean)];
  }

  test('CHANGES-1: changes names each change of values with its fields, as it does with --sandbox', async () => {
    const expected = [
      0,
      'T: appeared (versions 1 to 2): +password, +user <- #3 v2',
      'T: changed (version 3): ~password <- #2 v3',
      'T: changed (version 4): +port <- #2 v4',
      'T: deleted',
      'between T and T: its latest version was destroyed',
    ];
    expect(await lines('apps/db')).toEqual(expected);
    expect(await lines('apps/db', '--sandbox')).toEqual(expected);
  });

  test('CHANGES-1: changes follows a secret that is created again, pruned or upgraded, and a policy', async () => {
    expect(await lines('apps/again')).toEqual([
      0,
      'T: appeared (version 1): +password, +user <- #1 v1',
      'between T and T: removed',
      'T: appeared (version 1): ~password <- #3 v1',
    ]);
    expect(await lines('apps/busy')).toEqual([
      0,
      'T: appeared (version 1): +password, +user <- #1 v1',
      'between T and T: written (versions 2 to 3): no backup that was read has the values',
      'T: written (versions 4 to 5): ~password <- #3 v5',
    ]);
    expect(await lines('old/db')).toEqual([
      0,
      'before T: existed: +password, +user <- #1',
      'between T and T: changed: ~password <- #3 v1',
    ]);
    expect(await lines('sys/policies/acl/app')).toEqual([
      0,
      'before T: existed: +policy <- #1',
      'between T and T: changed: ~policy <- #2',
      'between T and T: removed',
    ]);
  });

  test.each([
    ['apps/db', 1, 'apps/data/db', { data: values('2') }],
    ['old/db', 0, 'old/data/db', { data: values('1') }],
    ['sys/policies/acl/app', 0, 'sys/policies/acl/app', { policy: expect.stringContaining(`${VALUE}/1`) }],
  ])('CHANGES-1: the command of a change of %s puts its values live', async (path, at, apiPath, expected) => {
    await setPolicy('wrong');
    const { output } = await execute('changes', path, '--output=json');
    const { command = '' } = (JSON.parse(output) as { changes: ShownChanges }).changes.changes[at] ?? {};

    const login = { BAO_ADDR: server().nodes[0]?.addressForContainers() ?? '', BAO_TOKEN: await server().adminToken() };
    const run = await machine().execute([...command.split(' ').slice(1), '--yes'], { ...env, ...login });

    expect(run).toMatchObject({ exitCode: 0 });
    expect(await server().read(apiPath)).toMatchObject(expected);
  });

  test('CHANGES-1: --since takes a time as changes prints it', async () => {
    const [time] = /(?<=from ).*? UTC/.exec((await execute('changes', 'apps/db')).output) ?? [];
    expect(await lines('apps/db', `--since=${time}`)).toContain('T: deleted');
  });

  /** The executor's report does not depend on the token. */
  const reports = new Map<string, string>();

  /** @returns the number of changes, or the code of the failure */
  async function plugin(token: string, path: string): Promise<string | number> {
    const node = new OpenBaoNode({ timeout: 30_000 }, server().addresses[0] ?? '');
    const runExecutor = async ([command = '', ...args]: readonly string[]) => {
      const report = reports.get(path) ?? (await execute(command, '--output=json', ...args)).output;
      reports.set(path, report);
      return JSON.parse(report) as Record<string, unknown>;
    };
    try {
      const live = { node, token, namespace: '', signal };
      const { result } = await changesWith(live, { runExecutor, log: () => undefined }, { path });
      return changesFailure(result)?.code ?? result.changes.length;
    } catch (error) {
      return asFailure(error).code;
    } finally {
      node.close();
    }
  }

  async function tokenWith(name: string, capability: string, paths: readonly string[]): Promise<string> {
    const policy = paths.map((path) => `path "${path}" { capabilities = ["${capability}"] }`).join('\n');
    await server().write(`sys/policies/acl/${name}`, { policy });
    const { body } = await server().request('POST', 'auth/token/create', { policies: [name] });
    return (JSON.parse(body.toString()) as { auth: { client_token: string } }).auth.client_token;
  }

  test('CHANGES-3: the plugin shows changes only to a token that may read the path, whether or not a backup has it', async () => {
    // No backup has this engine.
    const namespace = hasNamespaces ? 'new/' : '';
    if (hasNamespaces) await server().write('sys/namespaces/new', {});
    await enable('later', namespace);
    const readable = ['apps/data/*', 'old/data/db', `${namespace}later/data/*`, 'sys/policies/acl/*'];
    const reader = await tokenWith('reader', 'read', readable);
    const lister = await tokenWith('lister', 'list', ['apps/metadata/*']);
    const expected = {
      'apps/db': [5, 'server-forbidden'],
      'apps/none': ['object-missing', 'server-forbidden'],
      'apps/web': ['object-missing', 'config'],
      'old/db': [2, 'server-forbidden'],
      [`${namespace}later/db`]: ['object-missing', 'server-forbidden'],
      'sys/policies/acl/app': [3, 'server-forbidden'],
    };

    for (const [path, results] of Object.entries(expected))
      expect([path, await plugin(reader, path), await plugin(lister, path)]).toEqual([path, ...results]);
  });

  if (hasNamespaces) {
    test('CHANGES-2: a backup in which the namespace is locked is named, and the secret has not vanished there', async () => {
      expect(await lines('team/apps/db')).toEqual([
        15,
        'T: appeared (version 1): +password, +user <- #2 v1',
        'T: changed (version 2): ~password <- #2 v2',
        'Not read:',
        '  #3: team/apps/db: the namespace team/ is locked in the backup',
      ]);
      expect(await plugin(await server().adminToken(), 'team/apps/db')).toBe('server-failed');
    });
  }

  test('CHANGES-2: a restore and a damaged backup are named, and so are values that only discarded backups have', async () => {
    const restored = await harness.run(['restore', keys[0] ?? '', '--skip-backup'], {
      token: await server().adminToken(),
    });
    expect(restored).toMatchObject({ exitCode: 0 });
    await until('the server takes writes', () => put('apps/data/again', values('3')).then(() => true));
    await backUp();
    await truncate(join(harness.bucket, keys[1] ?? ''), 100);

    expect(await lines('apps/again')).toEqual([
      40,
      'T: appeared (version 1): +password, +user <- #4 v1',
      'between T and T: removed',
      'T: appeared (version 1): ~password',
      '  Only backups that a restore has discarded have these values: <- #3 v1',
      'T: backup #1 was restored',
      'between T and T: changed (version 1): ~password <- #4 v1',
      'T: changed (version 2): ~password <- #4 v2',
      'Not read:',
      expect.stringMatching(/^ {2}#2: has 100 bytes/),
    ]);
  });
});

test('CHANGES-1: with a Shamir seal, changes asks for the unseal keys once for all backups', async () => {
  await using server = await OwnServer.start(machine(), folder().address, { port: 8200, shares: [2, 3] });
  const store = ['--provider=file', '--bucket=/tmp', '--cluster=shamir'];
  for (const value of ['one', 'two', 'two']) {
    await server.shell(`bao write secret/db password=${value}`);
    expect(await server.execute('backup', ...store)).toMatchObject({ exitCode: 0 });
  }
  const command = [pinnedNode(), EXECUTOR, 'changes', 'secret/db', ...store].map(shellWord).join(' ');
  const shown = (text: string): string => `until grep -qsE '${text}' /tmp/screen; do sleep 0.1; done`;
  const type =
    `${shown('hidden|error')}; printf '%s\\r' ${server.keys.join(' ')}; ` + shown('changed|error|backup 3 of 3');

  const screen = await server.shell(
    `(${type}) | script --quiet --flush --return --command ${shellWord(command)} /tmp/screen`,
  );

  expect(screen.match(/Unseal key \d of 2|backup \d of 3/g)).toEqual([
    ...['backup 1 of 3', 'Unseal key 1 of 2', 'Unseal key 2 of 2', 'backup 2 of 3', 'backup 3 of 3'],
  ]);
  expect(screen).toContain('changed: ~password');
});
