/**
 * The disasters of the usual installation: one server as the official chart runs it, with a Shamir seal that people
 * unseal, and the Kubernetes login for backups. The tests build on each other.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { parse, stringify } from 'yaml';
import { codeBlocksIn, examplesFor, examplesIn } from '../../../scripts/docs/examples.ts';
import { run } from '../../../scripts/run.ts';
import { type ClusterManifest, merge } from '../../../src/api/testing/examples.ts';
import { shortId } from '../../../src/archive/short-id.ts';
import type { Overview } from '../../../src/kubectl/diagnosis/overview.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { foreignObjects } from '../harness/foreign-openbao.ts';
import { endOf } from '../harness/job.ts';
import { untilCondition } from '../harness/managed.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal, type Typing } from '../harness/terminal.ts';
import { recordDrill } from './drill.ts';

const PAGE = 'docs/outage/external-servers.md';
const SET_UP = 'docs/run/existing-servers.md';
const CLUSTER = 'openbao-backups';
const POD = 'openbao-0';
const TIMEOUT_MS = 900_000;
const STEP_MS = 240_000;

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('drill-chart'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
const forward = shared(() => space().forward(POD, 8200));
afterAll(() => run('kubectl', ['delete', 'clusterrolebinding', space().name, '--ignore-not-found']));

/** What the administrator keeps outside Kubernetes. */
const kept = { token: '', keys: [], manifest: '' } as { token: string; keys: string[]; manifest: string };

const asAdmin = (token = kept.token) => ({ BAO_ADDR: `http://${forward().host}`, BAO_TOKEN: token });
const CONFIRM = [/Type the name of the cluster/, CLUSTER] as const;
const typedKeys = (keys = kept.keys) =>
  keys.slice(0, 3).map((key, at) => [new RegExp(`Unseal key ${at + 1} of 3`), key] as const);

async function type(script: string, typing: Typing = {}): Promise<string> {
  const typed = await terminal().type(script, { env: asAdmin(), ...typing });
  expect({ ...typed, script }).toEqual({ code: 0, output: typed.output, script });
  return typed.output.trim();
}

const typeSection = (section: string, differences: Differences = {}) =>
  typeExample(terminal(), space().name, examples.take(PAGE, section), differences);

function typeFirstOf(page: string, section: string, change: (script: string) => string, token?: string) {
  const { script = 'false' } = examplesIn(page).find((example) => example.section === section) ?? {};
  return type(change(script), { env: asAdmin(token) });
}

/** Stores a token with the manual's policy in the Secret `restore-login`. */
const storeRestoreToken = (token?: string) =>
  typeFirstOf(
    'docs/outage/restore.md',
    'An external OpenBao',
    (script) => script.replace(/^kubectl openbao restore.*/m, ''),
    token,
  );

async function untilResponds(): Promise<void> {
  const status = () => space().kubectl('exec', POD, '--', 'sh', '-c', 'bao status; test $? != 1');
  await until('the server responds', status, STEP_MS);
}

async function initialize(): Promise<{ token: string; keys: string[] }> {
  await untilResponds();
  const output = await space().kubectl('exec', POD, '--', 'bao', 'operator', 'init', '-format=json');
  const made = JSON.parse(output) as { root_token: string; unseal_keys_b64: string[] };
  for (const key of made.unseal_keys_b64.slice(0, 3)) await type(`bao operator unseal ${key}`);
  await until('it leads', () => type('bao secrets list', { env: asAdmin(made.root_token) }), STEP_MS);
  return { token: made.root_token, keys: made.unseal_keys_b64 };
}

/** Applies all that Git has. */
async function sync(): Promise<void> {
  await space().apply(...foreignObjects('openbao', { hasVolume: true }), s3().secret('s3-credentials'));
  await space().applyText(kept.manifest);
}

async function loseVolume(): Promise<void> {
  await space().kubectl('delete', `pvc/data-${POD}`, `pod/${POD}`);
  await untilResponds();
}

const readStatus = async (): Promise<Overview> =>
  JSON.parse(await type(`kubectl openbao status ${CLUSTER} --output=json`)) as Overview;

/** The commands of the first thing that needs attention, once that has these words. */
function untilAdvised(words: string): Promise<readonly string[]> {
  const advised = async () => {
    const [first] = (await readStatus()).attention;
    return first?.says.includes(words) ? first.commands : undefined;
  };
  return until(`status says "${words}"`, advised, STEP_MS);
}

async function backUp(): Promise<string> {
  return shortId(/\S+\.snap/.exec(await type('kubectl openbao backup --wait'))?.[0] ?? '');
}

/** Types the commands from the restore on. Those that it waits for run beside it, as in a second terminal. */
async function restoreAndUnseal([restore = '', restart = '', unseal = '', backup = '']: readonly string[]) {
  const restored = type(restore, { replies: [CONFIRM] });
  const message = () => space().kubectl('get', 'openbaorestores', '--output=jsonpath={..status.message}');
  await Promise.race([
    until('it asks for a restart', async () => (await message()).includes(restart), STEP_MS),
    restored,
  ]);
  await type(restart);
  await untilResponds();
  for (const key of kept.keys.slice(0, 3)) await type(unseal, { replies: [[/Unseal Key/, key]] });
  expect(await restored).toContain('Completed: restored');
  await type(backup);
}

/** Types the commands that `status` prints for an empty server, expects all data, and returns their number. */
async function followStatus(commands: readonly string[]): Promise<number> {
  const [init = '', unseal = '', store = '', ...rest] = commands;
  const made = await type(init);
  const [key = '', token = ''] = [/Unseal Key 1: (\S+)/, /Root Token: (\S+)/].map((line) => line.exec(made)?.[1]);
  await type(unseal, { replies: [[/Unseal Key/, key]] });
  await type(store.replace('…', token));
  await restoreAndUnseal(rest);
  await expectAllBack();
  return commands.length;
}

async function expectAllBack(): Promise<void> {
  expect(await type('bao kv get -field=password secret/app/db')).toBe('precious');
  expect(await type('bao read -field=value apps/config')).toBe('of-the-engine');
}

async function expectHealthy(): Promise<void> {
  await type('kubectl delete secret restore-login --ignore-not-found');
  const isHealthy = async () => {
    expect(await readStatus()).toMatchObject({ state: 'healthy', attention: [] });
    return true;
  };
  await until('it is healthy', isHealthy);
  const jobs = await space().kubectl('get', 'jobs', '--no-headers');
  expect(jobs).not.toMatch(/-restore +Failed/);
}

test(
  'EXTERNAL-2, EXTERNAL-3: typed keys prove a backup, and the status keeps that',
  async () => {
    const { name } = space();
    const manifest = parse(codeBlocksIn(SET_UP, 'yaml')[0] ?? '') as ClusterManifest;
    const target = s3().target(await s3().newBucket());
    kept.manifest = stringify(merge(manifest, { metadata: { namespace: name }, spec: { backup: { target } } }));
    const binding = ['--clusterrole=system:auth-delegator', `--serviceaccount=${name}:default`];
    await space().kubectl('create', 'clusterrolebinding', name, ...binding);
    await sync();
    Object.assign(kept, await initialize());
    await typeFirstOf(SET_UP, 'The first backup', (script) =>
      script.replace('namespaces=openbao', `namespaces=${name}`),
    );
    await type('bao secrets enable -path=secret kv-v2; bao secrets enable -path=apps kv');
    await until('the engine is ready', () => type('bao kv put secret/app/db password=precious'));
    await type('bao write apps/config value=of-the-engine');
    await untilCondition(space(), CLUSTER, { type: 'BackupReady', status: 'True' });
    await backUp();

    const hinted = async () => (await readStatus()).hints.find(({ says }) => says.includes('unseal keys'))?.commands[0];
    const rehearse = `${await until('status shows how to prove the keys', hinted)} --secret=secret/app/db`;
    await writeFile(join(terminal().folder, 'two-keys'), kept.keys.slice(0, 2).join('\n'));
    expect(await terminal().type(`${rehearse} --unseal-keys-file=two-keys`)).toEqual({
      code: 2,
      output: expect.stringContaining('needs 3 unseal keys, but got only 2'),
    });
    expect(await type(rehearse, { replies: typedKeys() })).toContain('level 4 of 4');

    await space().kubectl('create', 'job', `--from=cronjob/${CLUSTER}-rehearsal`, 'weekly');
    expect((await endOf(space(), 'weekly')).report?.rehearsal?.level).toBe(2);
    await untilCondition(space(), CLUSTER, { type: 'BackupRestorable', status: 'Unknown', reason: 'NotOpened' });
    const { state, backups, hints } = await readStatus();
    expect({ state, hints, ...backups }).toMatchObject({
      state: 'healthy',
      hints: [],
      rehearsal: { level: 2 },
      openedWithKeys: { level: 4 },
    });
  },
  TIMEOUT_MS,
);

test(
  'EXTERNAL-2: a secret is deleted',
  async () => {
    await type('bao kv metadata delete secret/app/db');
    await recordDrill('Official chart: a secret is deleted', async () => {
      await typeSection('A secret is deleted', { env: asAdmin(), replies: [...typedKeys(), [/Type yes/, 'yes']] });
      await expectAllBack();
      return 1;
    });
  },
  TIMEOUT_MS,
);

test(
  'EXTERNAL-2: an engine is gone',
  async () => {
    const backup = await backUp();
    await type('bao secrets disable apps; bao kv put secret/later value=stays');
    expect(await terminal().type(`kubectl openbao restore ${backup} --only-missing < /dev/null`)).toEqual({
      code: 2,
      output: expect.stringMatching(/--token-secret: is needed[^]*--unseal-keys-file: is needed/),
    });
    await recordDrill('Official chart: an engine is gone', async () => {
      await storeRestoreToken();
      await typeSection('An engine is gone', { env: { backup }, replies: [...typedKeys(), CONFIRM] });
      await expectAllBack();
      return 3;
    });
    expect(await type('bao kv get -field=value secret/later')).toBe('stays');
    const kinds = 'secrets,configmaps,pods,jobs,events,openbaorestores,openbaoclusters';
    const stored = await space().kubectl('get', kinds, '--output=json');
    const forms = kept.keys.flatMap((key) => [key, Buffer.from(key, 'base64').toString('hex')]);
    expect(forms.filter((key) => stored.includes(key))).toEqual([]);
    expect(await type('kubectl get secrets --output=name')).toBe('secret/restore-login\nsecret/s3-credentials');
    await expectHealthy();
  },
  TIMEOUT_MS,
);

test(
  'EXTERNAL-1: the volume is lost',
  async () => {
    await loseVolume();
    const commands = await untilAdvised('the servers are empty');
    await typeSection('The volume is lost');
    expect(await terminal().type('kubectl openbao restore')).toEqual({
      code: 2,
      output: expect.stringMatching(/--token-secret: [^]*--force: [^]*not initialized/),
    });
    await recordDrill('Official chart: the volume is lost', () => followStatus(commands));
    await expectHealthy();
  },
  TIMEOUT_MS,
);

test(
  'EXTERNAL-1: the namespace is lost',
  async () => {
    // An exact name deletes the namespace first.
    (await TestNamespace.create(space().name, { exactName: true })).client.close();
    await recordDrill('Official chart: the namespace is lost', async () => {
      await sync();
      return followStatus(await untilAdvised('the servers are empty'));
    });
    await expectHealthy();
  },
  TIMEOUT_MS,
);

test(
  'EXTERNAL-1: a server that was initialized again is not healthy, and its restore needs the right to force',
  async () => {
    await loseVolume();
    const { token, keys } = await initialize();
    const [, restore = '', ...rest] = await untilAdvised('have another cluster ID');
    await untilCondition(space(), CLUSTER, { type: 'PredecessorBackups', status: 'True' });
    expect(await terminal().type('kubectl openbao rehearse', { replies: typedKeys(keys) })).toEqual({
      code: 2,
      output: expect.stringContaining('do not open the backup'),
    });

    await storeRestoreToken(token);
    const asNewAdmin = { env: asAdmin(token) };
    await type('bao policy read restore > all.hcl; grep -v force all.hcl | bao policy write restore -', asNewAdmin);
    expect(await terminal().type(restore, { replies: [CONFIRM] })).toEqual({
      code: 41,
      output: expect.stringMatching(/lacks the capability\s+update\s+on\s+sys\/storage\/raft\/snapshot-force/),
    });
    await type('bao policy write restore all.hcl', asNewAdmin);
    await restoreAndUnseal([restore, ...rest]);
    await expectAllBack();
    await expectHealthy();
  },
  TIMEOUT_MS,
);

test(
  'a backup from before a rekey needs the earlier keys, and a sealed server takes no restore',
  async () => {
    const rotate = 'bao operator rotate-keys -format=json';
    const { nonce } = JSON.parse(await type(`${rotate} -init -key-shares=5 -key-threshold=3`)) as { nonce: string };
    let output = '';
    for (const key of kept.keys.slice(0, 3)) output = await type(`${rotate} -nonce=${nonce} ${key}`);
    const { keys_base64: keys } = JSON.parse(output) as { keys_base64: string[] };
    expect(await terminal().type('kubectl openbao rehearse', { replies: typedKeys(keys) })).toEqual({
      code: 2,
      output: expect.stringMatching(/a\s+rekey\s+since\s+does\s+not\s+change\s+old\s+backups/),
    });
    expect(await type('kubectl openbao rehearse', { replies: typedKeys() })).toContain('level 3 of 4');

    await storeRestoreToken();
    await type('bao operator seal');
    await untilCondition(space(), CLUSTER, { type: 'Ready', status: 'False', reason: 'Sealed' });
    const restore = 'kubectl openbao restore --token-secret=restore-login --yes --wait=10s';
    expect((await terminal().type(restore)).output).toMatch(/Pending: [^]*is\s+sealed[^]*bao\s+operator\s+unseal/);
  },
  TIMEOUT_MS,
);

test('all examples are typed', () => expect(examples.left()).toEqual([]));
