import { execFile } from 'node:child_process';
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { laterVersion, missingImage } from '../../emulators/versions.ts';
import { bundlePrograms } from '../../scripts/bundle.ts';
import { run } from '../../scripts/run.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { Job, Pod, Service, ServiceAccount } from '../../src/kube/kinds.ts';
import type { Overview } from '../../src/kubectl/diagnosis/overview.ts';
import { startProblemOf } from '../../src/model/members.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { followCard } from './harness/card.ts';
import { applyCluster, ManagedCluster, type SpecInput, untilCondition } from './harness/managed.ts';
import { TestNamespace } from './harness/namespace.ts';
import { nodeOf } from './harness/node.ts';
import { SERVICES } from './harness/stores/manifests.ts';
import { StoreInCluster } from './harness/stores/store.ts';

/** Planted where users have secrets: none may get into a report. */
const PLANTED = {
  password: 'planted-pass"word',
  variable: 'planted-in-a-variable',
  url: 'planted-in-a-url',
  ping: 'planted-in-a-ping',
  configuration: 'planted-in-the-configuration',
  annotation: 'planted-in-an-annotation',
};

/** Milliseconds for three pods that open a backup. */
const TIMEOUT_MS = 600_000;

const space = shared(() => TestNamespace.create('plugin'));
const s3 = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  const backup = await s3().backupFrom(space());
  const env = [
    { name: 'OTHER_PASSWORD', value: PLANTED.variable },
    { name: 'DOCUMENTATION', value: `http://user:${PLANTED.url}@localhost` },
  ];
  // Nothing listens there, in the pod of a Job.
  await space().kubectl(
    'create',
    'secret',
    'generic',
    'pings',
    `--from-literal=successUrl=http://127.0.0.1:1/${PLANTED.ping}`,
  );
  return ManagedCluster.start(space(), 'bao', {
    configuration: {
      audit: [{ file: { none: { description: PLANTED.configuration, options: { file_path: 'discard' } } } }],
    },
    podAnnotations: { 'example.com/novel': PLANTED.annotation },
    backup: { ...backup, env, notifySecretRef: { name: 'pings' }, rehearsal: {} },
  });
});
/** A folder where kubectl finds the plugin. */
const folder = shared(async () => {
  const path = await mkdtemp(join(tmpdir(), 'plugin-'));
  const plugin = join(path, 'kubectl-openbao');
  const program = join(path, 'programs/kubectl-openbao.mjs');
  await bundlePrograms(dirname(program), 'kubectl-openbao');
  await writeFile(plugin, `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`);
  await chmod(plugin, 0o755);
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true }) };
});

interface Ended {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `kubectl openbao` in the namespace, to its end. */
function plugin(...args: readonly string[]): Promise<Ended> {
  return pluginAs('', ...args);
}

/** The same for a user with a token of OpenBao. */
function pluginAs(token: string, ...args: readonly string[]): Promise<Ended> {
  const PATH = `${folder().path}${delimiter}${process.env.PATH ?? ''}`;
  const options = { env: { ...process.env, PATH, BAO_TOKEN: token }, cwd: folder().path };
  return new Promise((resolve) => {
    execFile('kubectl', ['openbao', ...args, `--namespace=${space().name}`], options, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr }),
    );
  });
}

async function overview(name: string): Promise<Overview> {
  const { stdout } = await plugin('status', name, '--output=json');
  return JSON.parse(stdout) as Overview;
}

test('backs up, waits for the verification, and then shows a healthy cluster', async () => {
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  const { code, stdout, stderr } = await plugin('backup', '--wait', '--output=json');
  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringMatching(/: verified, .* in /) });
  const { key } = JSON.parse(stdout) as { readonly key: string };
  const { status } = await bao().until('knows it', ({ backup }) => backup?.lastSuccess?.key === key);
  expect(status?.backup?.lastSuccess?.kind).toBe('manual');
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });

  expect(await overview('bao')).toMatchObject({
    state: 'healthy',
    leader: 'bao-0',
    attention: [],
    unchecked: [],
  });
  const shown = await plugin('status');
  expect(shown.stdout).toMatch(/^bao in the namespace \S+: healthy\n/);
  expect(shown.stdout).toContain(key);
});

test('REC-2, KEYFILE-6: the commands of the card restore the latest backup without Kubernetes, and it has no secret', async () => {
  await bao().setSecret('in-the-safe', 'as it was');
  const token = await bao().adminToken();
  const { key } = JSON.parse((await plugin('backup', '--wait', '--output=json')).stdout) as {
    readonly key: string;
  };
  const { spec } = await bao().until('knows it', ({ backup }) => backup?.lastSuccess?.key === key);
  await bao().setSecret('in-the-safe', 'later');
  const { code, stdout: card } = await plugin('card');
  expect({ code, card }).toEqual({ code: 0, card: expect.stringContaining(key) });
  const { credentials, namespace } = s3();
  const sealKey = await space().kubectl('get', 'secret', 'bao-unseal-key', '--output=jsonpath={.data.key}');
  for (const secret of [sealKey, ...Object.values(credentials)]) expect(card).not.toContain(secret);

  const bucket = (spec as SpecInput).backup?.target.bucket ?? '';
  const service = await space().client.get(Service, { namespace, name: SERVICES.s3 });
  const node = nodeOf(await space().until(Pod, 'bao-0', 'is there', () => true));
  const network = { node, hosts: `${service?.spec?.clusterIP} ${bucket}.${namespace}.svc` };
  expect(await plugin('seal-key', 'save', '--file=bao-seal-key.yaml')).toMatchObject({ code: 0, stderr: '' });
  const printed = await followCard(card, {
    credentials,
    keyFile: join(folder().path, 'bao-seal-key.yaml'),
    backup: shortId(key),
    network,
    token,
    secret: 'secret/in-the-safe',
  });
  expect(printed).toMatch(/as it was$/);
});

test(
  'REC-1: a deleted secret comes back from a backup, for those who may read it, and leaves no trace in Kubernetes',
  async () => {
    const value = 'planted-in-a-secret';
    await bao().write('sys/mounts/versioned', { type: 'kv', options: { version: '2' } });
    await until('the new engine takes writes', () =>
      bao()
        .write('versioned/data/app/db', { data: { password: value } })
        .then(() => true),
    );
    expect((await plugin('backup', '--wait')).code).toBe(0);
    const path = 'versioned/app/db';
    await bao().request('DELETE', 'versioned/metadata/app/db');

    const poor = await bao().request('POST', 'auth/token/create', { policies: ['default'] });
    const { auth } = JSON.parse(poor.body.toString()) as { auth: { client_token: string } };
    const refused = await pluginAs(auth.client_token, 'recover', path, '--yes');
    expect(refused.stderr).toContain('your token may not read it');
    expect(refused.stdout + refused.stderr).not.toMatch(/planted|password/);

    const token = await bao().adminToken();
    const shown = await pluginAs(token, 'recover', path);
    expect(shown).toMatchObject({ code: 0, stderr: expect.stringMatching(/version 1, .*: password\n/) });
    expect((await bao().request('GET', 'versioned/data/app/db')).status).toBe(404);

    const { code, stderr } = await pluginAs(token, 'recover', path, '--yes');
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining('is back as version 1') });
    expect(await bao().read('versioned/data/app/db')).toMatchObject({ data: { password: value } });
    expect(shown.stderr + stderr).not.toContain(value);
    const traces = await space().kubectl('get', 'events,jobs,pods', '--output=json');
    expect(traces).not.toContain(value);
    expect(traces).not.toContain(token);
  },
  TIMEOUT_MS,
);

test('shows the differences between two backups', async () => {
  const { status } = await bao().until('has two backups', ({ backup }) => (backup?.count ?? 0) >= 2);
  const first = status?.backup?.recent?.at(-1)?.key ?? '';
  const { stdout } = await pluginAs(await bao().adminToken(), 'compare', first, 'latest');
  expect(stdout).toContain('  + versioned/app/db');
  expect(stdout).toMatch(/ versioned\/ \(UUID [0-9a-f]{8}\)/);
});

test(
  'shows what a restore would change in the live data, and leaves neither a value nor the token',
  async () => {
    await bao().write('versioned/data/app/later', { data: { password: 'planted-after-the-backup' } });
    const token = await bao().adminToken();
    const { code, stdout, stderr } = await pluginAs(token, 'compare', 'latest', 'live');
    expect({ code, stderr, stdout }).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^ {2}disappears {2}versioned\/app\/later$[^]*^No key changes/m),
    });
    const traces = stdout + stderr + (await space().kubectl('get', 'events,jobs,pods', '--output=json'));
    for (const secret of [token, 'planted-after-the-backup']) expect(traces).not.toContain(secret);
  },
  TIMEOUT_MS,
);

test('lists all backups with their IDs, which restore takes too, and leaves no Job', async () => {
  const { status } = await bao().until('has a backup', ({ backup }) => backup?.lastSuccess !== undefined);
  const key = status?.backup?.lastSuccess?.key ?? '';
  const { code, stdout, stderr } = await plugin('list', '--quiet');
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  expect(stdout).toMatch(/^ID +FINISHED \(UTC\) /);
  expect(stdout.split('\n').find((line) => line.startsWith(shortId(key)))).toContain(key);
  // Without a terminal it shows the backup, and restores nothing.
  const asked = await plugin('restore', `--backup=${shortId(key)}`);
  expect(asked).toMatchObject({ code: 2, stderr: expect.stringContaining('no terminal to ask on') });
  expect(asked.stderr).toContain(key);
  expect(asked.stderr).toContain(`kubectl openbao compare ${shortId(key)} live bao --namespace=`);
  const jobs = await space().client.list(Job, { namespace: space().name });
  expect(jobs.filter(({ metadata }) => metadata.name.startsWith('bao-list-'))).toEqual([]);
});

test('NOT-1: a Job with the name of a scheduled one calls the URL in notifySecretRef, and succeeds although that fails', async () => {
  await space().kubectl('create', 'job', 'bao-backup-29000000', '--from=cronjob/bao-backup');
  await space().kubectl('wait', '--for=condition=Complete', 'job/bao-backup-29000000', '--timeout=120s');
  const log = await space().kubectl('logs', 'job/bao-backup-29000000');
  expect(log).toContain('warning: the success was not reported to BACKUP_SUCCESS_URL: connection refused');
  expect(log).not.toContain(PLANTED.ping);
});

test('tests login and bucket from inside the cluster, prints the policy, and leaves no Job', async () => {
  const { code, stdout } = await plugin('doctor', 'bao');
  expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('"s3:PutObject"') });
  expect(stdout.match(/^ok .*$/gm)).toHaveLength(8);
  const jobs = await space().client.list(Job, { namespace: space().name });
  expect(jobs.filter(({ metadata }) => metadata.name.includes('doctor'))).toEqual([]);
});

test('read-only commands work for a reader without Secrets; the others name the missing permission', async () => {
  await space().client.create(ServiceAccount, { metadata: { name: 'reader', namespace: space().name } });
  const resources = 'openbaoclusters.openbao.org,openbaorestores.openbao.org,pods,pods/log';
  await space().kubectl('create', 'role', 'reader', '--verb=get,list', `--resource=${resources}`);
  await space().kubectl('create', 'rolebinding', 'reader', '--role=reader', `--serviceaccount=${space().name}:reader`);
  const kubeconfig = join(folder().path, 'reader.yaml');
  const own = await run('kubectl', ['config', 'view', '--raw', '--minify', '--flatten', '--output=json']);
  const config = JSON.parse(own) as { users: { user: object }[] };
  config.users = config.users.map((one) => ({ ...one, user: {} }));
  const token = await space().kubectl('create', 'token', 'reader');
  await writeFile(kubeconfig, JSON.stringify(config).replace('"user":{}', `"user":${JSON.stringify({ token })}`));

  const reader = `--kubeconfig=${kubeconfig}`;
  expect(await plugin('status', 'bao', reader)).toMatchObject({
    code: 0,
    stderr: '',
    stdout: expect.stringMatching(/Unchecked whether the operator runs[^]*the seal key: you may not read/),
  });
  expect((await plugin('logs', 'bao', '--from=members', reader)).stdout).toContain('[pod/bao-0/openbao]');
  expect(await plugin('report', 'bao', reader)).toMatchObject({ code: 0, stderr: '' });
  expect(await plugin('backup', 'bao', reader)).toMatchObject({
    code: 51,
    stderr: expect.stringContaining('cronjobs'),
  });
  const impersonated = `--as=system:serviceaccount:${space().name}:reader`;
  expect(await plugin('backup', 'bao', impersonated)).toMatchObject({ code: 51 });
  expect(await plugin('status', '--all-namespaces', reader)).toMatchObject({
    code: 51,
    stderr: expect.stringContaining('you may not list OpenBaoClusters in all namespaces'),
  });
});

test('OPS-3: a report has objects, events and logs, and none of the secrets that were planted', async () => {
  // selfInit runs only once, but stays readable in the spec.
  const admin = { name: 'admin', path: 'auth/userpass/users/admin', data: { password: PLANTED.password } };
  await bao().change({ selfInit: { requests: [{ ...admin, operation: 'update' }] } });
  const { code } = await plugin('report', 'bao', '--file=report.tar.gz');
  expect(code).toBe(0);
  await run('tar', ['-xzf', 'report.tar.gz'], { cwd: folder().path });
  const read = (name: string): Promise<string> => readFile(join(folder().path, 'openbao-report', name), 'utf8');
  const files = ['openbaocluster.json', 'cronjobs.json', 'pods.json', 'events.txt', 'members.log', 'operator.log'];
  const texts = await Promise.all(files.map(read));
  expect(texts.every((text) => text.length > 200)).toBe(true);
  const secrets = [...Object.values(PLANTED), ...Object.values(s3().credentials)];
  for (const secret of secrets) expect(texts.join('\n')).not.toContain(secret);
});

test('restores the latest backup once although the command is repeated, and refuses without --yes when there is no terminal', async () => {
  await bao().setSecret('greeting', 'after the backup');
  expect(await plugin('restore', 'bao')).toMatchObject({ code: 2, stderr: expect.stringContaining('--yes') });
  expect((await plugin('restore', 'bao', '--yes', '--wait=1s')).stderr).toContain('stopped waiting');
  const { code, stderr } = await plugin('restore', 'bao', '--yes', '--wait');
  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringMatching(/No second one is started.*Completed/s) });
  expect(await space().kubectl('get', 'openbaorestores', '--output=name')).toMatch(/^\S+\s*$/);
  expect(stderr).toMatch(/^Context \S+, server https:\/\/\S+, namespace \S+\n/);
  expect(
    await bao()
      .secret('greeting')
      .catch(() => undefined),
  ).not.toBe('after the backup');
});

test('after doctor has found the bucket empty, status is not healthy and restore offers no backup', async () => {
  const { spec } = await bao().until('has a backup', ({ backup }) => backup?.lastSuccess !== undefined);
  await s3().empty((spec as SpecInput).backup?.target.bucket ?? '');
  expect(await plugin('doctor')).toMatchObject({
    code: 25,
    stdout: expect.stringContaining('has no backup'),
  });
  expect((await overview('bao')).state).toBe('needs attention');
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'False', reason: 'BackupMissing' });
  expect(await plugin('restore', '--yes')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('had no backup'),
  });
});

test('shows the problem of a broken cluster, with the command for it', async () => {
  const backup = await s3().backupFrom(space());
  const target = { ...backup.target, credentialsSecretRef: { name: 'nowhere' } };
  await applyCluster(space(), 'secretless', { replicas: 1, backup: { ...backup, target } });
  await applyCluster(space(), 'stuck', { replicas: 1, image: missingImage(laterVersion(1)) });
  await untilCondition(space(), 'secretless', { type: 'Initialized', status: 'False', reason: 'SourceUnusable' });
  const { attention } = await overview('secretless');
  const commands = attention.flatMap((advice) => advice.commands);
  expect(commands.join()).toContain('kubectl create secret generic nowhere --from-literal=accessKeyId=');
  expect(await plugin('doctor', 'secretless')).toMatchObject({
    code: 2,
    stdout: expect.stringContaining('nowhere'),
  });

  const stuck = await space().until(
    Pod,
    'stuck-0',
    'cannot pull its image',
    (pod) => startProblemOf(pod) !== undefined,
  );
  expect(stuck.metadata.name).toBe('stuck-0');
  expect(await plugin('status')).toMatchObject({
    stdout: expect.stringMatching(/stuck +0\/1 .* needs attention/),
  });
  expect(await plugin('backup')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('bao, secretless, stuck'),
  });
});
