import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { EFFECTS, type Preview } from '../../src/api/preview.ts';
import { readReport } from '../../src/api/report.ts';
import { type CuedInput, sendOnCue } from '../../src/kubectl/connection/cued-input.ts';
import { executorStdin } from '../../src/kubectl/jobs/exec-executor.ts';
import { streamLiveSnapshot } from '../../src/kubectl/live/snapshot.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { EXECUTOR } from '../bundles.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { jsonOf } from '../servers/openbao-client.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { neverAborted } from '../stores/backups.ts';
import { CLUSTER, ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const folder = shared(() => Folder.start());

/** Is part of every value. */
const VALUE = 'hush-hush';
const SNAPSHOT = 'sys/storage/raft/snapshot';

let harness: ExecutorHarness;
let seal: string;

const put = (name: string, text: string): Promise<void> =>
  openbao().write(`apps/data/${name}`, { data: { password: `${VALUE}-${text}` } });
const setPolicy = (name: string, path: string, capability: string): Promise<void> =>
  openbao().write(`sys/policies/acl/${name}`, {
    policy: `path "${path}" { capabilities = ["${capability}"] }`,
  });

async function sealFile(name: string, key: string): Promise<string> {
  const path = join(folder().address, name);
  await writeFile(path, `seal "static" { current_key_id = "test-key", current_key = "${key}" }`);
  return `--seal-file=${path}`;
}

beforeAll(async () => {
  harness = await ExecutorHarness.on(openbao(), folder());
  seal = await sealFile('seal.hcl', openbao().sealKey);
  await openbao().write('sys/mounts/apps', { type: 'kv', options: { version: '2' } });
  await until('the engine is ready', () => put('kept', 'first').then(() => true));
  for (const name of ['db', 'mail', 'queue']) await put(name, 'first');
  await openbao().write('sys/mounts/transit', { type: 'transit' });
  await setPolicy('app', 'apps/*', 'read');
  // More than a pipe or a socket holds.
  await openbao().fill(4 * 2 ** 20);
  // It expires after the backup, and a restore does not bring it back.
  await openbao().write('apps/metadata/brief', { delete_version_after: '5s' });
  await put('brief', 'first');
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  await until('it has expired', async () => (await openbao().request('GET', 'apps/data/brief')).status === 404);

  await openbao().request('DELETE', 'apps/metadata/mail');
  await openbao().request('DELETE', 'apps/data/queue');
  await put('db', 'second');
  await put('new', 'first');
  await setPolicy('app', 'apps/*', 'list');
  await openbao().request('DELETE', 'sys/mounts/transit');
  await openbao().write('sys/auth/userpass', { type: 'userpass' });
});

const CHANGES = [
  'auth methods: userpass/ disappears',
  'policies: app changes',
  'secrets engines: transit/ comesBack',
  'secrets: apps/db changes',
  'secrets: apps/mail comesBack',
  'secrets: apps/new disappears',
  'secrets: apps/queue comesBack',
];

function linesOf(preview: Preview | undefined): string[] {
  return Object.entries(preview?.parts ?? {})
    .flatMap(([part, names]) => EFFECTS.flatMap((effect) => names[effect].map((name) => `${part}: ${name} ${effect}`)))
    .sort();
}

/** Everything that a preview compares, as OpenBao's API has it. */
async function seenThroughApi(): Promise<Map<string, string>> {
  const seen = new Map<string, string>();
  const list = async (path: string): Promise<string[]> =>
    ((await openbao().read(`${path}?list=true`)) as { keys: string[] }).keys;
  for (const [part, path] of [
    ['secrets engines', 'sys/mounts'],
    ['auth methods', 'sys/auth'],
  ] as const) {
    const mounts = (await openbao().read(path)) as Record<string, { uuid: string }>;
    for (const [name, { uuid }] of Object.entries(mounts)) seen.set(`${part}: ${name}`, uuid);
  }
  for (const name of await list('sys/policies/acl')) {
    const { policy } = (await openbao().read(`sys/policies/acl/${name}`)) as { policy: string };
    seen.set(`policies: ${name}`, policy);
  }
  for (const name of await list('apps/metadata')) {
    const response = await openbao().request('GET', `apps/data/${name}`);
    if (response.status === 404) continue;
    seen.set(`secrets: apps/${name}`, JSON.stringify((jsonOf(response, name) as { data: unknown }).data));
  }
  for (const name of await list('secret/filling'))
    seen.set(`secrets: secret/filling/${name}`, (await openbao().secret(`filling/${name}`)) ?? '');
  return seen;
}

async function tokenFor(capability: string): Promise<string> {
  await setPolicy('limited', SNAPSHOT, capability);
  const response = await openbao().request('POST', 'auth/token/create', { policies: ['limited'] });
  return (jsonOf(response, 'a token') as { auth: { client_token: string } }).auth.client_token;
}

/** Runs `compare latest live` as the plugin does in its pod, which has neither an address nor a token. */
async function throughPlugin(token: string, sealFlag: string) {
  const node = new OpenBaoNode({ ca: undefined, timeout: 30_000 }, openbao().addresses.join());
  const live = {
    node,
    connectAgain: () => Promise.resolve(node),
    token,
    namespace: '',
    signal: neverAborted,
  };
  const { flag = '', input } = executorStdin(undefined, (done) => streamLiveSnapshot(live, done)) ?? {};
  const store = ['--provider=file', `--bucket=${harness.bucket}`, `--cluster=${CLUSTER}`];
  const args = [EXECUTOR, 'compare', '--output=json', flag, sealFlag, ...store, '--', 'latest', 'live'];
  const child = spawn(process.execPath, args, { env: {}, stdio: ['pipe', 'pipe', 'ignore'] });
  try {
    return readReport(await sendOnCue(child, input as CuedInput));
  } finally {
    node.close();
  }
}

test('PREVIEW-2: a preview takes one snapshot, shows no value, and stores nothing', async () => {
  await using proxy = await FaultProxy.start(openbao().addresses.join());
  const options = { token: await openbao().adminToken(), addresses: [proxy.address] };
  const stored = await harness.objects();
  const runs = [
    await harness.run(['restore', '--dry-run', seal], options),
    await harness.run(['compare', 'latest', 'live', seal], options),
    await harness.run(['compare', 'live', 'latest', seal], options),
  ];

  const shown = /^A restore of [^]*comes back {2}apps\/mail$/m.exec(runs[0]?.stdout ?? '')?.[0];
  expect(shown).toMatch(/^secrets +1 +1 +2$/m);
  for (const { exitCode, stdout, stderr } of runs) {
    expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: expect.stringContaining(shown ?? '') });
    expect(stdout + stderr).not.toContain(VALUE);
  }
  expect(proxy.requests.filter(({ path }) => path.endsWith(SNAPSHOT))).toHaveLength(runs.length);
  expect(await harness.objects()).toEqual(stored);
});

test('the plugin passes the live data to an executor that cannot reach OpenBao', async () => {
  const token = await openbao().adminToken();
  expect(linesOf((await throughPlugin(token, seal))?.preview)).toEqual(CHANGES);
  expect((await throughPlugin(token, await sealFile('wrong.hcl', '7'.repeat(64))))?.failure).toMatchObject({
    message: expect.stringContaining('does not decrypt this backup'),
  });
  await expect(throughPlugin('not-a-token', seal)).rejects.toMatchObject({ code: 'server-forbidden' });
});

test('PREVIEW-1: a restore changes exactly what its preview has named', async () => {
  const token = await openbao().adminToken();
  const { stdout } = await harness.run(['restore', '--dry-run', '--output=json', seal], { token });
  const before = await seenThroughApi();
  expect(await harness.run(['restore', seal], { token })).toMatchObject({ exitCode: 0 });
  const after = await seenThroughApi();

  const effectOn = (name: string): string =>
    before.has(name) === after.has(name) ? 'changes' : after.has(name) ? 'comesBack' : 'disappears';
  const changed = [...new Set([...before.keys(), ...after.keys()])]
    .filter((name) => before.get(name) !== after.get(name))
    .map((name) => `${name} ${effectOn(name)}`);
  expect(changed.sort()).toEqual(CHANGES);
  expect(linesOf(readReport(stdout)?.preview)).toEqual(changed);
  expect((await harness.run(['compare', 'latest', 'live', seal])).stdout).toContain('would change no ');
});

test('PREVIEW-3: a token that may restore but not read a snapshot gets no preview, and restores', async () => {
  const token = await tokenFor('update');
  const hint = `path "${SNAPSHOT}" { capabilities = ["read"] }`;
  expect(await harness.run(['compare', 'latest', 'live', seal], { token })).toMatchObject({
    exitCode: 14,
    stderr: expect.stringContaining(hint),
  });
  const dry = await harness.run(['restore', '--dry-run', seal], { token });
  expect(dry).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(hint) });
  expect(dry.stdout).toContain('Not checked: what a restore would change');
  expect(await harness.run(['restore', seal], { token })).toMatchObject({ exitCode: 14 });
  expect(await harness.run(['restore', seal, '--yes'], { token })).toMatchObject({ exitCode: 0 });
});
