import { beforeAll, describe, expect, test } from '@jest/globals';
import { asFailure, sentence } from '../../src/base/failure.ts';
import { type BrowseOptions, browseWith } from '../../src/kubectl/commands/browse.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { type Browsed, describeBrowsed } from '../../src/recovery/views/browsed.ts';
import { ExecutorHarness } from '../executor/harness.ts';
import type { OpenBaoServer } from '../servers/openbao.ts';
import { until } from '../servers/until.ts';
import { sealedServers } from './sealed-servers.ts';

const { signal } = new AbortController();
const VALUE = 'never-shown';

const { folder, machine, bao, vault, envFor } = sealedServers();

async function enable(server: OpenBaoServer, mount: string, namespace = ''): Promise<void> {
  await server.write(`${namespace}sys/mounts/${mount}`, { type: 'kv', options: { version: '2' } });
  await until(
    'the engine is ready',
    async () => (await server.request('GET', `${namespace}${mount}/config`)).status === 200,
  );
}

describe.each([
  { program: 'bao', server: bao },
  { program: 'vault', server: vault },
])('$program', ({ program, server }) => {
  const hasNamespaces = program === 'bao';
  const put = (path: string) => server().write(path, { data: { password: VALUE } });
  let env: Record<string, string>;
  /** After the first backup, `gone/` is disabled, and `apps/web/later` is written. */
  let first: string;

  beforeAll(async () => {
    for (const mount of ['apps', 'gone', 'payroll']) await enable(server(), mount);
    for (const name of ['web/db', 'web/deleted', 'web/destroyed', 'web/private/key', 'top'])
      await put(`apps/data/${name}`);
    await server().write('apps/delete/web/deleted', { versions: [1] });
    await server().write('apps/destroy/web/destroyed', { versions: [1] });
    for (const mount of ['gone', 'payroll']) await put(`${mount}/data/db`);
    await server().write('sys/mounts/codes', { type: 'totp' });
    await server().write('sys/auth/people', { type: 'userpass' });
    await server().write('sys/policies/acl/reader', {
      policy: `# ${VALUE}\npath "a" { capabilities = ["read"] }`,
    });
    await server().setSecret('plain', VALUE);
    if (hasNamespaces) {
      await server().write('sys/namespaces/team', {});
      await enable(server(), 'apps', 'team/');
      await put('team/apps/data/own');
      await server().write('sys/namespaces/locked', {});
      await server().write('sys/namespaces/api-lock/lock/locked', {});
    }
    const harness = await ExecutorHarness.on(server(), folder());
    first = (await harness.run(['backup'])).report?.backup?.key ?? '';
    await server().request('DELETE', 'sys/mounts/gone');
    await put('apps/data/web/later');
    await harness.run(['backup']);
    env = await envFor(harness);
  });

  async function execute(...args: string[]): Promise<string> {
    const { exitCode, output } = await machine().execute(
      ['browse', '--quiet', `--server-binary=/openbao/${program}`, ...args],
      env,
    );
    expect({ exitCode, output }).toEqual({ exitCode: 0, output: expect.not.stringContaining(VALUE) });
    return output;
  }

  /** The executor's report does not depend on the token. */
  const reports = new Map<string, string>();

  async function plugin(token: string, path: string, options: BrowseOptions = {}, namespace = '') {
    const node = new OpenBaoNode({ timeout: 30_000 }, server().addresses[0] ?? '');
    const runExecutor = async ([, ...args]: readonly string[]) => {
      const report = reports.get(args.join()) ?? (await execute('--output=json', ...args));
      reports.set(args.join(), report);
      return JSON.parse(report) as Record<string, unknown>;
    };
    try {
      const source = { runExecutor, log: () => undefined };
      return await browseWith({ node, token, namespace, signal }, source, {
        backup: first,
        path,
        ...options,
      });
    } finally {
      node.close();
    }
  }

  async function tokenWith(name: string, rules: Readonly<Record<string, string>>, namespace = ''): Promise<string> {
    const lines = Object.entries(rules).map(([path, right]) => `path "${path}" { capabilities = ["${right}"] }`);
    await server().write(`${namespace}sys/policies/acl/${name}`, { policy: lines.join('\n') });
    const { body } = await server().request('POST', `${namespace}auth/token/create`, {
      policies: [name],
      no_parent: true,
    });
    return (JSON.parse(body.toString()) as { auth: { client_token: string } }).auth.client_token;
  }

  const pathsOf = ({ entries }: Browsed): string[] => entries.map(({ path }) => path);
  const refusalOf = (run: Promise<Browsed>): Promise<unknown> =>
    run.then(pathsOf, (error: unknown) => [asFailure(error).code, sentence(asFailure(error))]);

  test('BROWSE-1: browse lists the names of a backup and no value, as it does with --sandbox', async () => {
    const output = await execute('--recursive', `--backup=${first}`);

    const lines = output.replaceAll(/ {2,}/g, ' | ').split('\n');
    expect(lines.filter((line) => /^(apps|codes|gone)\//.test(line))).toEqual([
      'apps/ | secrets engine (kv version 2)',
      'apps/top | secret',
      'apps/web/ | folder',
      'apps/web/db | secret',
      'apps/web/deleted | secret, latest version deleted',
      'apps/web/destroyed | secret, latest version destroyed',
      'apps/web/private/ | folder',
      'apps/web/private/key | secret',
      'codes/ | secrets engine (totp), its contents cannot be listed',
      'gone/ | secrets engine (kv version 2)',
      'gone/db | secret',
    ]);
    expect(lines).toEqual(
      expect.arrayContaining([
        'secret/plain | secret',
        'auth/people/ | auth method (userpass), its contents cannot be listed',
        'sys/policies/acl/reader | policy',
        ...(hasNamespaces
          ? ['team/apps/own | secret', 'locked/ | namespace, locked: its contents cannot be listed']
          : []),
      ]),
    );
    expect(await execute('--recursive', `--backup=${first}`, '--sandbox')).toBe(output);
    expect(await execute('apps/web/later', '--sandbox')).toMatch(/later +secret\n\nThis path is one secret/);
  });

  test('BROWSE-2: a token that may read snapshots sees all names', async () => {
    const token = await tokenWith('snapshots', { 'sys/storage/raft/snapshot': 'read' });

    const browsed = await plugin(token, '/', { recursive: true });

    expect(browsed.hidden).toBe(false);
    expect(pathsOf(browsed)).toEqual(expect.arrayContaining(['payroll/db', 'sys/policies/acl/reader']));
  });

  test('BROWSE-2: another token sees the mounts that it may use, and the names that it may list', async () => {
    const token = await tokenWith('lister', {
      'apps/metadata/*': 'list',
      'apps/metadata/web/private*': 'deny',
      'gone/metadata/*': 'list',
      'auth/people/users/me': 'read',
    });

    const browsed = await plugin(token, '/', { recursive: true });

    expect(pathsOf(browsed)).toEqual([
      ...['apps/', 'apps/top', 'apps/web/', 'apps/web/db', 'apps/web/deleted', 'apps/web/destroyed'],
      ...['apps/web/private/', 'gone/', 'gone/db', 'auth/people/'],
    ]);
    expect(describeBrowsed(browsed)).toMatch(/\n\nSome names are hidden[^\n]*$/);
    expect(await refusalOf(plugin(token, 'apps/web/none'))).toEqual(['object-missing', expect.any(String)]);
  });

  test('BROWSE-2: a refusal is the same whether or not the backup has the path', async () => {
    const token = await tokenWith('elsewhere', { 'apps/metadata/web/*': 'list' });

    for (const path of ['payroll/db', 'payroll/none']) {
      expect(await refusalOf(plugin(token, path))).toEqual([
        'server-forbidden',
        expect.stringContaining(`${path}: the backup has nothing there that your token may list`),
      ]);
    }
  });

  if (hasNamespaces) {
    test('BROWSE-2: a token of a namespace sees its names there, also after the namespace is deleted', async () => {
      const own = await tokenWith('own', { 'apps/metadata/*': 'list', 'sys/policies/acl': 'list' }, 'team/');
      const parent = await tokenWith('parent', { 'team/apps/metadata/*': 'list' });

      expect(pathsOf(await plugin(own, '/', { recursive: true }, 'team/'))).toEqual([
        ...['apps/', 'apps/own', 'sys/policies/acl/default'],
      ]);
      expect(await refusalOf(plugin(own, 'apps/web/none'))).toEqual(['server-forbidden', expect.any(String)]);
      await server().request('DELETE', 'sys/namespaces/team');
      await until(
        'the namespace is deleted',
        async () => (await server().request('GET', 'sys/namespaces/team')).status === 404,
      );
      expect(pathsOf(await plugin(parent, 'team', { recursive: true }))).toEqual(['team/apps/', 'team/apps/own']);
    });
  }
});
