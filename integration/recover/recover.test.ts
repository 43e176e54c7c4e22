import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { BackupManifest } from '../../src/archive/manifest.ts';
import type { OpenedBackup } from '../../src/archive/opened-backup.ts';
import { type Failure, messageOf, sentence } from '../../src/base/failure.ts';
import { Random } from '../../src/base/testing/oracle.ts';
import type { CommandInput } from '../../src/executor/cli/command.ts';
import { runRecover } from '../../src/executor/cli/commands/recover.ts';
import { compareContents } from '../../src/executor/inspect/compare.ts';
import { contentsOf } from '../../src/executor/inspect/contents.ts';
import { sandboxBackup } from '../../src/executor/inspect/sandbox-backup.ts';
import { searchSecret } from '../../src/executor/operations/recover/recover.ts';
import { recoverInto } from '../../src/kubectl/commands/recover-into.ts';
import type { RecoverOptions } from '../../src/kubectl/commands/recover-search.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { namespaceIn } from '../../src/recovery/common/paths.ts';
import { CLUSTER, ExecutorHarness } from '../executor/harness.ts';
import { targetEnv } from '../executor/program.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const SEED = Number(process.env.ORACLE_SEED ?? 28);
const NAME_PARTS = [
  'a',
  'b',
  '#',
  '?',
  '%',
  '%20',
  '%2e',
  '\\',
  ' ',
  '+',
  ';',
  '&',
  '=',
  '*',
  ',',
  '$',
  "'",
  '"',
  'ü',
  '🔑',
  'x.',
  '/x',
];
const SCALARS = [
  '9007199254740993',
  '-9223372036854775807',
  '0.1234567890123456789012',
  '1.0',
  '-0',
  '1E+2',
  'null',
  'true',
  '""',
  '"<\\u2028\\n\\u0000🔑"',
];
const KEYS = ['__proto__', 'constructor', 'toJSON', 'rawJSON', '', '10', '2', 'data', 'ü'];

function randomObject(random: Random, depth = 0): string {
  const value = (): string => {
    if (depth > 1 || random.chance(0.7)) return random.pick(SCALARS);
    return random.chance()
      ? randomObject(random, depth + 1)
      : `[${random.list(0, 3, () => random.pick(SCALARS)).join()}]`;
  };
  return `{${[...new Set(random.list(1, 4, () => random.pick(KEYS)))].map((key) => `"${key}":${value()}`).join()}}`;
}

interface Case {
  readonly namespace: string;
  readonly mount: string;
  readonly name: string;
  readonly json: string;
}

const NAMESPACES = ['', 'team/', 'team/inner/'];
const random = new Random(SEED);
const randomNames = random.list(
  16,
  16,
  (index) => `${random.text(NAME_PARTS, 0, 2).replace(/^\//, 'x')}n${index}${random.text(NAME_PARTS, 0, 3)}`,
);
// Pairs that a URL or a lenient parser confuses.
const TWINS = ['C#', 'C', 'a%20b', 'a b', 'data/x', 'x', 'y ', 'y'];
const CASES: Case[] = [
  ...randomNames.map((name) => ({
    name,
    namespace: random.pick(NAMESPACES),
    mount: random.pick(['v1/', 'v2/']),
  })),
  ...['v1/', 'v2/'].flatMap((mount) => TWINS.map((name) => ({ name, namespace: '', mount }))),
  ...['', 'team/'].map((namespace) => ({ name: "it's $HOME#", namespace, mount: 'v1/' })),
].map((one, index) => ({ ...one, json: `{"case":${index},${randomObject(random).slice(1)}` }));

const METADATA = {
  max_versions: 3,
  cas_required: true,
  delete_version_after: '720h0m0s',
  custom_metadata: { owner: 'a' },
};
const signal = new AbortController().signal;
const sealKey = '28'.repeat(32);

const resources = new AsyncDisposableStack();
afterAll(() => resources.disposeAsync());
const folder = shared(() => Folder.start());
let live: OpenBaoServer;
let liveNode: OpenBaoNode;
let sandbox: ExecutorContainer;
let harness: ExecutorHarness;
let admin: string;
/**
 * A server into which the backup was restored. It serves all cases, where each run of the executor would start its own.
 */
let restored: OpenedBackup;
const stored = new Map<Case, string>();

function urlOf({ namespace, mount, name }: Omit<Case, 'json'>, section = 'data/'): string {
  const escaped = Buffer.from(name).toString('hex').replace(/../g, '%$&').replaceAll('%2f', '/');
  return `${namespace}${mount}${mount === 'v2/' ? section : ''}${escaped}`;
}

async function put(one: Case, json: string): Promise<void> {
  const { status, body } = await live.request('POST', urlOf(one), one.mount === 'v2/' ? `{"data":${json}}` : json);
  if (status >= 300) throw new Error(`${JSON.stringify(one)}: ${status} ${body.toString()}`);
}

/** The values of a secret as the server sends them, cut out of the response without parsing it. */
async function rawValues(one: Case): Promise<string> {
  const body = (await live.request('GET', urlOf(one))).body.toString();
  const pattern =
    one.mount === 'v2/' ? /"data":\{"data":(.*),"metadata":\{"created_time"/s : /"data":(.*),"wrap_info"/s;
  return pattern.exec(body)?.[1] ?? `no values in ${body}`;
}

function connect({ addresses: [address = ''] }: OpenBaoServer): OpenBaoNode {
  return resources.adopt(new OpenBaoNode({ timeout: 30_000 }, address), (node) => node.close());
}

async function fill(): Promise<void> {
  for (const path of ['sys/namespaces/team', 'team/sys/namespaces/inner', 'sys/namespaces/locked'])
    await live.write(path, {});
  for (const path of ['sys/mounts/moved', 'sys/mounts/again', 'sys/mounts/old', 'locked/sys/mounts/kv'])
    await live.write(path, { type: 'kv' });
  for (const namespace of NAMESPACES) {
    for (const version of ['1', '2'])
      await live.write(`${namespace}sys/mounts/v${version}`, { type: 'kv', options: { version } });
    await until(
      'the engine has upgraded its storage',
      async () => (await live.request('GET', `${namespace}v2/config`)).status === 200,
    );
  }
  for (const one of CASES) await put(one, one.json);
  for (const one of CASES) stored.set(one, await rawValues(one));
  for (const name of ['app/soft', 'app/sub/x', 'app/rich', 'app/poor', 'hr/layoffs'])
    await live.write(`team/v2/data/${name}`, { data: { v: name } });
  for (const name of ['rich', 'poor']) await live.write(`team/v2/metadata/app/${name}`, METADATA);
  for (const path of ['moved/a', 'locked/kv/a', 'old/app/db', 'old/admin/root', 'v1/%2Flead', 'v1/a%2F%2Fb'])
    await live.request('POST', path, { v: 'a' });
  await live.write('v1/last-run', { error: 'planted' });
  await live.write('sys/mounts/cas', { type: 'kv', options: { version: '2' } });
  await until(
    'the engine takes settings',
    async () => (await live.request('POST', 'cas/config', { cas_required: true })).status < 300,
  );
  await live.write('cas/data/x', { options: { cas: 0 }, data: { v: 'a' } });
  await live.write('sys/namespaces/api-lock/lock/locked', {});
}

beforeAll(async () => {
  // Both stand in for a sandbox.
  const config = { raw_storage_endpoint: true };
  const start = async (): Promise<OpenBaoServer> => resources.use(await OpenBaoServer.start({ sealKey, config }));
  let fresh: OpenBaoServer;
  [live, fresh, sandbox] = await Promise.all([
    start(),
    start(),
    ExecutorContainer.start(folder().address).then((started) => resources.use(started)),
  ]);
  await fill();
  admin = await live.adminToken();
  harness = await ExecutorHarness.on(live, folder());
  const { report } = await harness.run(['backup']);
  const restore = await harness
    .with(fresh)
    .run(['restore', report?.backup?.key ?? '', '--skip-backup'], { token: await fresh.adminToken() });
  expect(restore).toMatchObject({ exitCode: 0 });
  liveNode = connect(live);
  const { clusterId = '' } = await liveNode.health();
  restored = sandboxBackup({ node: connect(fresh), token: admin, signal }, { clusterId, time: new Date() });
});

function executor(argument: string, options: CommandInput['options'], env = {}): ReturnType<typeof runRecover> {
  const backups = [{ manifest: { key: 'the-backup', started: new Date() } as BackupManifest, skipped: [] }];
  return runRecover({ argument, options, env } as CommandInput, (path) =>
    searchSecret({ backups, withBackup: (_manifest, _scope, read) => read(restored), log: () => undefined }, path),
  );
}

/** Runs the plugin with --yes, and returns all that it printed, with its failure. */
async function plugin(
  path: string,
  { token = admin, env = {}, ...options }: RecoverOptions & { token?: string; env?: NodeJS.ProcessEnv } = {},
): Promise<string> {
  const lines: string[] = [];
  const runExecutor = async (args: readonly string[]): Promise<Record<string, unknown>> => {
    const flags = args.slice(1, -2).map((flag) => flag.slice(2).split('=') as [string, string]);
    return (await executor(args.at(-1) ?? '', Object.fromEntries(flags))).data;
  };
  const server = { node: liveNode, token, namespace: namespaceIn(env), signal };
  await recoverInto(
    server,
    { runExecutor },
    { path, yes: true, ...options },
    { process, signal, log: (line) => lines.push(String(line)) },
  ).catch((error: unknown) =>
    lines.push(sentence({ code: (error as Failure).code, hint: (error as Failure).hint, message: messageOf(error) })),
  );
  return lines.join('\n');
}

async function tokenWith(namespace: string, name: string, paths: Record<string, string[]>): Promise<string> {
  const path = Object.fromEntries(Object.entries(paths).map(([glob, capabilities]) => [glob, { capabilities }]));
  await live.write(`${namespace}sys/policies/acl/${name}`, { policy: JSON.stringify({ path }) });
  // A child token would inherit the admin's entity, which other namespaces do not know.
  const options = { policies: [name], no_parent: true };
  const { body } = await live.request('POST', `${namespace}auth/token/create`, options);
  return (JSON.parse(body.toString()) as { auth: { client_token: string } }).auth.client_token;
}

test('compare names edits of the policy default, mounts that were enabled again, odd names and locked namespaces', async () => {
  const { policy } = (await live.read('sys/policies/acl/default')) as { policy: string };
  await live.write('sys/policies/acl/default', { policy: `${policy}\n# edited` });
  await live.request('DELETE', 'sys/mounts/again');
  await live.write('sys/mounts/again', { type: 'kv' });
  await live.write('v1/C%23', { changed: true });
  const { parts, skipped, unreadable } = compareContents(
    await contentsOf(restored),
    await contentsOf(sandboxBackup({ node: liveNode, token: admin, signal }, restored)),
  );
  const changed = (name: string): object => ({ added: [], removed: [], changed: [name] });
  expect(parts).toMatchObject({
    policies: changed('default'),
    'secrets engines': changed('again/'),
    secrets: changed('v1/C#'),
  });
  expect(skipped).toEqual([{ namespace: 'locked/', reason: 'locked' }]);
  expect(unreadable).toContain('v1/last-run');
  expect(await plugin('v1/last-run')).not.toContain('planted');
  expect(await plugin('locked/kv/a')).toContain('unlock the namespace');
});

test(`REC-1: both programs return the bytes that the server had, for any name (ORACLE_SEED=${SEED})`, async () => {
  for (const one of CASES) await put(one, '{"overwritten":true}');
  for (const [index, one] of CASES.entries()) {
    const { namespace, mount, name } = one;
    const [path, env] = index % 2 === 0 ? [mount + name, { BAO_NAMESPACE: namespace }] : [namespace + mount + name, {}];
    const file = join(folder().address, `${index}.json`);
    await executor(path, { file }, env);
    await put(one, await readFile(file, 'utf8'));
    expect([path, await rawValues(one)]).toEqual([path, stored.get(one)]);

    await live.request('DELETE', urlOf(one, index % 3 === 0 ? 'metadata/' : 'data/'));
    expect(await plugin(path, { env })).toContain(' is back');
  }
  // Only now, so that a write to another secret shows too.
  for (const one of CASES) expect([one, await rawValues(one)]).toEqual([one, stored.get(one)]);
});

test.each([
  ['the root namespace', '', 'team/'],
  ['its own namespace', 'team/', ''],
])('REC-1: a narrow token of %s recovers its secrets, and learns nothing of others', async (_what, home, prefix) => {
  const token = await tokenWith(home, 'narrow', {
    [`${prefix}v2/data/app/*`]: ['create', 'read', 'update'],
  });
  const run = (path: string): Promise<string> => plugin(path, { token, env: { BAO_NAMESPACE: 'team' } });
  await live.request('DELETE', 'team/v2/data/app/soft');
  expect(await run('v2/app/soft')).toMatch(/deleted after version \d[^]*version 1 is back/);
  await live.request('DELETE', 'team/v2/metadata/app/poor');
  expect(await run('v2/app/poor')).toMatch(/metadata \(max_versions.*is not restored[^]*is back as version 1/);

  for (const path of ['v2/hr/layoffs', 'v2/hr/absent', 'v2/hr', 'v2']) {
    expect(await run(path)).toMatch(new RegExp(`^team/${path}: your token may not read it [^\\n]*\\["read"\\] }$`));
  }
  expect(await run('v2/app/../hr/layoffs')).toContain('must not have the segment');
  expect(await run('v2/app/sub')).toMatch(/^team\/v2\/app\/sub: is not a secret/);
  expect(await plugin('team/v2/hr')).toContain('Name one of its secrets: layoffs.');
});

test('REC-1: the right to read a name does not extend to that name with a space after it', async () => {
  const token = await tokenWith('', 'exact', { 'v1/y': ['read'] });
  const file = join(folder().address, 'space.json');
  expect(await plugin('v1/y ', { token, file })).toContain('may not read it');
  expect(await plugin('v1/y', { token, file })).toContain('has the value in the backup');
});

test('a secret that has the values of the backup is not written, and a later deleted version is named', async () => {
  const path = 'team/v2/data/app/soft';
  await plugin('team/v2/app/soft');
  const before = await live.read(path);
  expect(await plugin('team/v2/app/soft')).toMatch(/Nothing was written.*--before/);
  expect(await live.read(path)).toEqual(before);
  await live.write(path, { data: { later: true } });
  await live.request('DELETE', path);
  expect(await plugin('team/v2/app/soft')).toMatch(/bao kv undelete -namespace=team -versions=\d+ v2\/app\/soft/);
});

test('metadata comes back with a secret that lost it, and other metadata stays', async () => {
  const path = 'team/v2/metadata/app/rich';
  await live.request('DELETE', path);
  await plugin('team/v2/app/rich');
  expect(await live.read(path)).toMatchObject({
    ...METADATA,
    versions: { 1: { deletion_time: expect.stringMatching(/^2/) } },
  });
  await live.request('DELETE', path);
  await live.write(path, { max_versions: 9 });
  expect(await plugin('team/v2/app/rich')).toMatch(/has other metadata[^]*is back/);
  expect(await live.read(path)).toMatchObject({ max_versions: 9 });
});

test('a second run adds the metadata that a narrow token had to leave out', async () => {
  const path = 'team/v2/metadata/app/poor';
  await live.request('DELETE', path);
  const token = await tokenWith('', 'values', { 'team/v2/data/app/*': ['create', 'read', 'update'] });
  expect(await plugin('team/v2/app/poor', { token })).toContain('is not restored');
  expect(await plugin('team/v2/app/poor')).toContain('its metadata is back');
  expect(await live.read(path)).toMatchObject({ ...METADATA, current_version: 1 });
});

test('REC-1: after an upgrade of the engine, the token is checked for the path that the secret has now', async () => {
  await live.write('sys/mounts/old/tune', { options: { version: '2' } });
  await until('the engine is upgraded', async () => (await live.request('GET', 'old/data/app/db')).status === 200);
  const file = join(folder().address, 'upgraded.json');
  const wide = await tokenWith('', 'wide', {
    'old/*': ['read', 'list'],
    'old/data/admin/*': ['deny'],
    // OpenBao 2.4 matches a folder without its trailing slash.
    'old/metadata/admin*': ['deny'],
  });
  for (const path of ['old/admin/root', 'old/admin/absent'])
    expect(await plugin(path, { token: wide, file })).toMatch(/^\S+ your token may not read it/);
  expect(await plugin('old/admin', { token: wide, file })).not.toContain('root');
  const token = await tokenWith('', 'app', { 'old/data/app/*': ['read'] });
  expect(await plugin('old/app/db', { token, file })).toContain('has the value in the backup');
});

test('the printed command has -cas if the mount requires it', async () => {
  const { text } = await executor('cas/x', { file: join(folder().address, 'cas.json') });
  expect(text).toContain('bao kv put -cas=0 cas/x');
});

test('--yes overwrites a secret with that of another cluster only with --other-cluster', async () => {
  const own = restored;
  await live.write('cas/data/x', { options: { cas: 1 }, data: { v: 'live' } });
  restored = { ...own, clusterId: 'another' };
  try {
    expect(await plugin('cas/x')).toMatch(/NOT the cluster[^]*nothing was written[^]*--other-cluster/);
    expect(await live.read('cas/data/x')).toMatchObject({ data: { v: 'live' } });
    expect(await plugin('cas/x', { otherCluster: true })).toContain(' is back');
  } finally {
    restored = own;
  }
});

test('a secrets engine that was moved is named', async () => {
  await live.write('sys/remount', { from: 'moved', to: 'elsewhere' });
  await until('the engine has moved', async () => (await live.request('GET', 'elsewhere/a')).status === 200);
  expect(await plugin('moved/a')).toMatch(/was moved to elsewhere\/.*--to=elsewhere\/a/);
});

async function writeSealFile(): Promise<string> {
  const path = join(folder().address, 'seal.json');
  await writeFile(path, JSON.stringify({ seal: [{ static: { current_key_id: 'test-key', current_key: sealKey } }] }));
  return path;
}

test('with BAO_NAMESPACE, the executor reads what bao reads, and its printed command writes it back', async () => {
  const [ofRoot, ofTeam] = CASES.slice(-2) as [Case, Case];
  for (const one of [ofRoot, ofTeam]) await put(one, '{"overwritten":true}');
  const { address } = folder();
  const { output } = await sandbox.execute(
    [
      'recover',
      '--server-binary=/openbao/bao',
      `--seal-file=${await writeSealFile()}`,
      `--file=${address}/a b.json`,
      '--',
      `v1/${ofTeam.name}`,
    ],
    { ...targetEnv(folder().target(harness.bucket)), BACKUP_CLUSTER: CLUSTER, BAO_NAMESPACE: 'team' },
  );
  expect(output).toContain('To bring the secret back: ');
  const command = /To bring the secret back: (.*)/.exec(output)?.[1];
  const env = {
    BAO_ADDR: live.nodes[0]?.addressForContainers() ?? '',
    BAO_TOKEN: admin,
    BAO_NAMESPACE: 'team',
  };
  expect(await sandbox.run(['sh', '-c', `PATH=/openbao; ${command}`], env)).toMatchObject({ exitCode: 0 });
  expect([await rawValues(ofRoot), await rawValues(ofTeam)]).toEqual(['{"overwritten":true}', stored.get(ofTeam)]);
});

test('RECOVER-2: the executor enables a disabled engine again, and finds more in a pre-restore backup, with real sandboxes', async () => {
  const ofEngine = CASES.filter(({ namespace, mount }) => namespace === 'team/' && mount === 'v1/');
  await live.request('DELETE', 'team/sys/mounts/v1');
  const args = [
    'recover',
    'v1/',
    '--recursive',
    '--sandbox',
    '--server-binary=/openbao/bao',
    `--seal-file=${await writeSealFile()}`,
  ];
  const env = {
    ...targetEnv(folder().target(harness.bucket)),
    BACKUP_CLUSTER: CLUSTER,
    BAO_NAMESPACE: 'team',
    BAO_TOKEN: admin,
    BAO_ADDR: live.nodes[0]?.addressForContainers() ?? '',
  };
  expect(await sandbox.execute([...args, '--yes'], env)).toMatchObject({
    exitCode: 0,
    output: expect.stringContaining(`team/v1/: ${ofEngine.length} written`),
  });
  for (const one of ofEngine) expect([one, await rawValues(one)]).toEqual([one, stored.get(one)]);

  await live.request('POST', 'team/v1/undone', { v: 1 });
  const { report } = await harness.run(['backup', '--kind=pre-restore']);
  await live.request('DELETE', 'team/v1/undone');
  const { exitCode, output } = await sandbox.execute([...args, '--yes'], env);
  expect({ exitCode, output }).toEqual({
    exitCode: 25,
    output: expect.stringMatching(`note .*restore has 1 secret more\\s.*--backup=${report?.backup?.key}`),
  });
});
