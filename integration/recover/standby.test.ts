/**
 * Three members, and a leader with a standby whose replication is stopped. Standbys answer reads from their own state
 * if they are OpenBao 2.5 or later.
 * RECOVER_ROUNDS repeats each recovery.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { Values } from '../../src/archive/opened-backup.ts';
import { balanceRequests } from '../faults/request-balancer.ts';
import { TcpProxy } from '../faults/tcp-proxy.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { HOST_FROM_CONTAINERS, listenForContainers } from '../servers/discovery.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer, startAlone } from '../servers/openbao.ts';
import { jsonOf } from '../servers/openbao-client.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const ROUNDS = Number(process.env['RECOVER_ROUNDS'] ?? 1);
const NAMES = Array.from({ length: 8 }, (_, index) => `n${index}`);

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao'], [folder().address]));
const cluster = shared(() => OpenBaoServer.start({ nodes: 3 }));
const pair = shared(startPair);
/** The cluster that the running tests use, and the settings for its backup. */
let server: OpenBaoServer;
let env: Record<string, string>;

const write = (path: string, body: object = {}) => server.write(path, body);
const remove = (path: string) => server.request('DELETE', path);
const namesIn = async (path: string) => ((await server.read(`${path}?list=true`)) as { keys: string[] }).keys;

/** Runs the executor through a TCP balancer that takes these members in turn. */
async function runThrough(addresses: readonly string[], line: string, more = {}) {
  await using balancer = await listenForContainers((host) =>
    TcpProxy.to(
      addresses.map((address) => new URL(address)),
      host,
    ),
  );
  const address = `http://${HOST_FROM_CONTAINERS.host}:${balancer.server.port}`;
  return await machine().execute(line.split(' '), { ...env, BAO_ADDR: address, ...more });
}

/** Runs the executor through a balancer that takes these members in turn for each request, and may change headers. */
async function runRouted(addresses: readonly string[], line: string, change = (head: string) => head) {
  const servers = addresses.map((address) => new URL(address));
  await using balancer = await listenForContainers((host) => balanceRequests(servers, host, change));
  const address = `http://${HOST_FROM_CONTAINERS.host}:${balancer.port}`;
  return await machine().execute(line.split(' '), { ...env, BAO_ADDR: address });
}

/** A leader and a standby without a vote. Each is reached by the other through a proxy. */
async function startPair() {
  await using resources = new AsyncDisposableStack();
  const startProxy = async () => {
    const target = new URL('https://unknown:8201');
    const proxy = resources.use(await listenForContainers((host) => TcpProxy.to(target, host)));
    return { target, proxy, config: { cluster_addr: `https://${HOST_FROM_CONTAINERS.host}:${proxy.server.port}` } };
  };
  const toLeader = await startProxy();
  const toStandby = await startProxy();
  const leader = resources.use(await OpenBaoServer.start({ config: toLeader.config }));
  const address = (await leader.leader()).addressForContainers();
  toLeader.target.hostname = new URL(address).hostname;
  const raft = { path: '/test/data', retry_join: [{ leader_api_addr: address }], retry_join_as_non_voter: true };
  const options = { sealKey: leader.sealKey, config: { ...toStandby.config, storage: { raft } } };
  const standby = resources.use(await startAlone(options, { name: 'node-1', names: ['node-0', 'node-1'] }));
  toStandby.target.hostname = new URL(standby.addressForContainers()).hostname;
  await until('the standby has joined', async () => (await standby.state()) === 'standby');
  const owned = resources.move();
  return {
    leader,
    standby: standby.address,
    addresses: [standby.address, ...leader.addresses],
    replication: toStandby.proxy,
    forwarding: toLeader.proxy,
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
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

/** Gives a cluster items of each kind, and makes it the one that tests use. */
async function fill(chosen: OpenBaoServer): Promise<void> {
  server = chosen;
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
}

async function backUp(): Promise<void> {
  const seal = { static: { current_key_id: 'test-key', current_key: server.sealKey } };
  await writeFile(join(folder().address, 'seal.json'), JSON.stringify({ seal }));
  env = {
    PATH: '/openbao:/usr/bin',
    BACKUP_PROVIDER: 'file',
    BACKUP_BUCKET: await folder().newBucket(),
    BACKUP_CLUSTER: 'bao',
    REHEARSAL_SEAL_FILE: join(folder().address, 'seal.json'),
    BAO_TOKEN: await server.adminToken(),
  };
  expect(await runThrough([(await server.leader()).address], 'backup')).toMatchObject({ exitCode: 0 });
}

describe('with three members', () => {
  beforeAll(async () => {
    await fill(cluster());
    await write('sys/mounts/many', { type: 'kv-v2' });
    await until('KV is ready', () => write('many/config').then(() => true));
    for (let index = 0; index < 600; index += 1) await write(`many/data/${index}`, { data: { index } });
    await backUp();
  });

  describe.each([
    ['a TCP balancer', () => Promise.resolve(cluster().addresses), false],
    ['standbys alone', standbys, true],
  ])('through %s', (_what, addresses, isStandby) => {
    test.each(KINDS)('CHECKED-3: the first run recovers %s', async (path, lose, look) => {
      for (let round = 0; round < ROUNDS; round += 1) {
        await lose();
        await until('all members have applied that', () => haveApplied(cluster().addresses));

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
});

describe('with a standby that gets no writes', () => {
  const throughStandby = (line: string) => runThrough([pair().standby], line);
  const ends = (exitCode: number, text: RegExp | string) => ({ exitCode, output: expect.stringMatching(text) });

  beforeAll(async () => {
    await fill(pair().leader);
    await write('sys/namespaces/team');
    await write('team/sys/mounts/kv', { type: 'kv' });
    await write('team/kv/a', { v: 'old' });
    await write('sys/policies/acl/narrow', { policy: 'path "one/n3" { capabilities = ["create", "read", "update"] }' });
    await backUp();
    await until('the standby has applied that', () => haveApplied(pair().addresses));
    pair().replication.cut();
  });

  test('CHECKED-3: a value that the standby lacks is not overwritten', async () => {
    await write('one/n0', { name: 'newer' });

    expect(await throughStandby('recover one/ --recursive --yes')).toMatchObject({
      output: expect.stringMatching(/1 changed since: n0/),
    });
    expect(await server.read('one/n0')).toEqual({ name: 'newer' });
  });

  test.each([
    ['one/n1', 'one/n1'],
    ['two/n1', 'two/data/n1'],
    ['team/kv/a', 'team/kv/a'],
  ])('CHECKED-3: %s is written, although the standby still has it', async (path, apiPath) => {
    await remove(apiPath);

    expect(await throughStandby(`recover ${path} --to=${path} --yes`)).toMatchObject({ exitCode: 0 });
    expect(await server.request('GET', apiPath)).toMatchObject({ status: 200 });
  });

  test('CHECKED-3: a batch token for one secret suffices', async () => {
    await remove('one/n3');
    const made = await server.request('POST', 'auth/token/create', { policies: ['narrow'], type: 'batch' });
    const { auth } = jsonOf(made, 'a token') as { auth: { client_token: string } };

    const run = await runThrough([pair().standby], 'recover one/n3 --to=one/n3 --yes', {
      BAO_TOKEN: auth.client_token,
    });

    expect(run).toMatchObject({ exitCode: 0 });
    expect(await server.read('one/n3')).toEqual({ name: 'n3' });
  });

  test('CHECKED-3: nothing is written through a proxy that keeps requests from being forwarded', async () => {
    await remove('one/n4');
    const strip = (head: string) => head.replace(/x-vault-wrap-ttl: .*\r\n/i, '');

    const run = await runRouted([pair().standby], 'recover one/ --recursive --yes', strip);

    expect(run).toEqual(ends(15, /standby that lags[^]*Use the address of the leader/));
    expect(await server.request('GET', 'one/n4')).toMatchObject({ status: 404 });
  });

  test('CHECKED-3: a proxy that replaces every token, as an agent can, is no obstacle', async () => {
    await remove('one/n5');
    const force = (head: string) => head.replace(/(?<=x-vault-token: ).*/i, env['BAO_TOKEN'] ?? '');

    expect(await runRouted(pair().addresses, 'recover one/n5 --to=one/n5 --yes', force)).toMatchObject({ exitCode: 0 });
    expect(await server.read('one/n5')).toEqual({ name: 'n5' });
  });

  describe.each([
    ['the standby', throughStandby],
    ['a balancer that routes each request', (line: string) => runRouted(pair().addresses, line)],
  ])('through %s', (_what, run) => {
    test.each(KINDS)('CHECKED-3: the first run recovers %s', async (path, lose, look) => {
      await lose();

      const result = await run(`recover ${path} --recursive --yes`);

      expect(result).toEqual(ends(0, / 8 .*written/));
      expect(result.output).not.toContain('is enabled, but');
      expect(await look()).toEqual(NAMES);
    });
  });

  test('CHECKED-3: a standby that is cut off from the leader is named, and nothing is written', async () => {
    await remove('one/n2');
    pair().forwarding.cut();

    const run = await throughStandby('recover one/ --recursive --yes');

    expect(run).toEqual(ends(12, /Use the address of the leader/));
    expect(await server.request('GET', 'one/n2')).toMatchObject({ status: 404 });
  });
});

async function haveApplied(addresses: readonly string[]): Promise<boolean> {
  const states = await Promise.all(addresses.map((address) => fetch(`${address}/v1/sys/leader`)));
  const indexes = await Promise.all(states.map(async (each) => ((await each.json()) as Values)['raft_applied_index']));
  return new Set(indexes).size === 1;
}
