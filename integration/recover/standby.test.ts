/**
 * Three members, whose standbys answer reads from their own state if they are OpenBao 2.5 or later.
 * RECOVER_ROUNDS repeats each recovery.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { Values } from '../../src/archive/opened-backup.ts';
import { TcpProxy } from '../faults/tcp-proxy.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { HOST_FROM_CONTAINERS, listenForContainers } from '../servers/discovery.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const ROUNDS = Number(process.env['RECOVER_ROUNDS'] ?? 1);
const NAMES = Array.from({ length: 8 }, (_, index) => `n${index}`);

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debian', ['bao'], [folder().address]));
const cluster = shared(() => OpenBaoServer.start({ nodes: 3 }));
let env: Record<string, string>;

const write = (path: string, body: object = {}) => cluster().write(path, body);
const remove = (path: string) => cluster().request('DELETE', path);
const namesIn = async (path: string) => ((await cluster().read(`${path}?list=true`)) as { keys: string[] }).keys;

/** Runs the executor through a TCP balancer that takes these members in turn. */
async function runThrough(addresses: readonly string[], line: string) {
  await using balancer = await listenForContainers((host) =>
    TcpProxy.to(
      addresses.map((address) => new URL(address)),
      host,
    ),
  );
  const address = `http://${HOST_FROM_CONTAINERS.host}:${balancer.server.port}`;
  return await machine().execute(line.split(' '), { ...env, BAO_ADDR: address });
}

async function standbys(): Promise<string[]> {
  const { address } = await cluster().leader();
  return cluster().addresses.filter((each) => each !== address);
}

/** Each has its path, what loses it, and what shows that it is back. */
const KINDS: readonly [string, () => Promise<unknown>, () => Promise<unknown>][] = [
  ['two/', () => remove('sys/mounts/two'), () => namesIn('two/metadata')],
  ['one/', () => remove('sys/mounts/one'), () => namesIn('one')],
  ['transit/', () => remove('sys/mounts/transit'), () => namesIn('transit/keys')],
  [
    'pki/',
    () => remove('sys/mounts/pki'),
    () => write('pki/issue/n0', { common_name: 'a.example', ttl: '1h' }).then(() => namesIn('pki/roles')),
  ],
  [
    'auth/approle/',
    () => Promise.all(NAMES.map((name) => remove(`auth/approle/role/${name}`))),
    () => namesIn('auth/approle/role'),
  ],
  [
    'sys/policies/acl/app/',
    () => Promise.all(NAMES.map((name) => remove(`sys/policies/acl/app/${name}`))),
    async () => (await namesIn('sys/policies/acl')).flatMap((name) => /^app\/(.*)/.exec(name)?.[1] ?? []),
  ],
];

beforeAll(async () => {
  await write('sys/mounts/two', { type: 'kv-v2' });
  for (const [path, type] of Object.entries({ one: 'kv', transit: 'transit', pki: 'pki' }))
    await write(`sys/mounts/${path}`, { type });
  await write('sys/auth/approle', { type: 'approle' });
  await until('KV is ready', () => write('two/config', { max_versions: 3 }).then(() => true));
  await write('pki/root/generate/internal', { common_name: 'Root', issuer_name: 'root', key_type: 'ec', ttl: '700h' });
  for (const name of NAMES) {
    await write(`two/data/${name}`, { data: { name } });
    await write(`two/metadata/${name}`, { max_versions: 2 });
    await write(`one/${name}`, { name });
    await write(`transit/keys/${name}`);
    await write(`pki/roles/${name}`, { allow_any_name: true, key_type: 'ec', generate_lease: true });
    await write(`auth/approle/role/${name}`, { token_policies: name });
    await write(`sys/policies/acl/app/${name}`, { policy: `path "${name}" { capabilities = ["read"] }` });
    await write(`pki/issue/${name}`, { common_name: 'a.example', ttl: '24h' });
  }
  await write('sys/leases/revoke-prefix/pki/issue', { sync: true });
  await write('sys/mounts/many', { type: 'kv-v2' });
  await until('KV is ready', () => write('many/config').then(() => true));
  for (let index = 0; index < 600; index += 1) await write(`many/data/${index}`, { data: { index } });
  const seal = { static: { current_key_id: 'test-key', current_key: cluster().sealKey } };
  await writeFile(join(folder().address, 'seal.json'), JSON.stringify({ seal }));
  env = {
    PATH: '/openbao:/usr/bin',
    BACKUP_PROVIDER: 'file',
    BACKUP_BUCKET: await folder().newBucket(),
    BACKUP_CLUSTER: 'bao',
    REHEARSAL_SEAL_FILE: join(folder().address, 'seal.json'),
    BAO_TOKEN: await cluster().adminToken(),
  };
  expect(await runThrough([(await cluster().leader()).address], 'backup')).toMatchObject({ exitCode: 0 });
});

describe.each([
  ['a TCP balancer', () => Promise.resolve(cluster().addresses), false],
  ['standbys alone', standbys, true],
])('through %s', (_what, addresses, isStandby) => {
  test.each(KINDS)('CHECKED-3: the first run recovers %s', async (path, lose, look) => {
    for (let round = 0; round < ROUNDS; round += 1) {
      await lose();
      await until('all members have applied that', haveApplied);

      const run = await runThrough(await addresses(), `recover ${path} --recursive --yes`);

      expect(run).toEqual({ exitCode: 0, output: expect.stringMatching(/ 8 .*written/) });
      expect(run.output.includes('leads to a standby')).toBe(isStandby);
      expect(run.output.includes("The leader's address is faster")).toBe(isStandby);
      expect(await look()).toEqual(NAMES);
    }
  });
});

test('CHECKED-3: a leader change among the writes ends with all of them read back', async () => {
  await remove('sys/mounts/many');
  const { address } = await cluster().leader();

  const running = runThrough(cluster().addresses, 'recover many/ --recursive --yes');
  await until('some are back', async () => (await namesIn('many/metadata')).length > 0);
  await cluster().stepDown();

  expect(await running).toEqual({ exitCode: 0, output: expect.stringContaining('600 of 600 secrets written') });
  expect((await cluster().leader()).address).not.toBe(address);
  expect(await namesIn('many/metadata')).toHaveLength(600);
});

async function haveApplied(): Promise<boolean> {
  const states = await Promise.all(cluster().addresses.map((address) => fetch(`${address}/v1/sys/leader`)));
  const indexes = await Promise.all(states.map(async (each) => ((await each.json()) as Values)['raft_applied_index']));
  return new Set(indexes).size === 1;
}
