/** Types the manual's pages on the plugin, monitoring, the installation and the seal key, with one small cluster. */
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { APP_IMAGES } from '../../../scripts/app-images.ts';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import { digestOf } from '../../../src/base/digest.ts';
import { podSecurity } from '../../../src/controller/manifests/security-context.ts';
import { desired } from '../../../src/kube/apply.ts';
import { CronJob, Pod, Secret } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { isReady } from '../../../src/model/members.ts';
import { formatSealKeyFile, keysInData } from '../../../src/seal-keys/key-file.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { markKeysSaved } from '../harness/seal-keys.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const ROOT = join(import.meta.dirname, '../../..');

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('admin'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));

/** Types the next block under a heading of a page. */
const reading = (page: string) => (section: string, differences?: Differences) =>
  typeExample(terminal(), space().name, examples.take(`docs/${page}.md`, section), differences);

const plugin = reading('reference/plugin');
const monitoring = reading('run/monitoring');
const installation = reading('start/installation');
const sealKey = reading('run/seal-key');
const existingServers = reading('run/existing-servers');

const refTo = (name: string) => ({ namespace: space().name, name });
const keysInSecret = async () => keysInData((await space().client.get(Secret, refTo('bao-unseal-key')))?.data);

/** Does something that restarts the member, and waits until the new pod serves. */
async function restarting(change: () => Promise<unknown>): Promise<void> {
  const before = await space().client.get(Pod, refTo('bao-0'));
  await change();
  await space().until(Pod, 'bao-0', 'is replaced', (pod) => pod.metadata.uid !== before?.metadata.uid && isReady(pod));
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False' });
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
}

/** Starts a receiver of notifications that logs the path of each request, and returns its URL. */
async function startMonitor(): Promise<string> {
  const server = `http.createServer((request, response) => { console.log(request.url); response.end(); }).listen(8080)`;
  const container = {
    name: 'main',
    image: APP_IMAGES['backup-executor'],
    command: ['/app/node', '--eval', server],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const spec = {
    securityContext: podSecurity({}),
    terminationGracePeriodSeconds: 1,
    containers: [container],
  };
  await space().apply(desired(Pod, { metadata: { name: 'monitor' }, spec }));
  await space().untilReady('monitor');
  return `http://${await space().kubectl('get', 'pod/monitor', '--output=jsonpath={.status.podIP}')}:8080`;
}

beforeAll(async () => {
  const { target } = await store().backupFrom(space());
  await applyCluster(space(), 'bao', { replicas: 1, backup: { schedule: '0 3 * * *', target } });
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  await markKeysSaved(space().client, space().name);
  const write = 'bao secrets enable -path=secret kv && bao write secret/greeting value=hello';
  expect(await terminal().inLogin('bao', write)).toMatchObject(succeeds());
});

test('the plugin shows a healthy cluster, and writes a report and a recovery card', async () => {
  await plugin('kubectl plugin');
  expect(await terminal().type('kubectl openbao --help')).toEqual(succeeds('show members, seal, backups'));
  await plugin('Status and reports');
  await plugin('Bug reports');
  await plugin('Recovery card');
});

test('a made-up failure reaches the monitor, and the bucket is listed on request', async () => {
  await monitoring('What kubectl get shows');
  await monitoring('Notifications', { replace: { 'https://hc-ping.com': await startMonitor() } });
  await space().until(CronJob, 'bao-backup', 'has the URLs', ({ spec }) => JSON.stringify(spec).includes('"pings"'));
  await monitoring('Notifications');
  expect(await space().kubectl('logs', 'monitor')).toContain('/UUID/fail');
  await monitoring('How soon a loss is detected');
});

test("the installation's commands that need no Helm work", async () => {
  await installation('If the installation fails');
  const system = `${space().name}-system`;
  try {
    const replace = { 'openbao-system': system, ' default;': ` ${space().name};` };
    await installation('A registry that needs a login', {
      replace,
      env: { user: 'me', password: 'made-up' },
    });
  } finally {
    await space().kubectl('delete', 'namespace', system, '--ignore-not-found', '--wait=false');
  }
  await installation('Argo CD', {
    replace: { 'namespace argocd': `namespace ${space().name}`, '=docs/': `=${ROOT}/docs/` },
  });
  // The clusters of other suites may be in any state.
  await installation('Uninstall', { replace: { ' --all-namespaces': '' } });
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'waiting');
  await installation('If the hook has not run', { replace: { NAME: 'waiting' } });
});

test('a deleted seal key comes back from a member, from a file, and without the plugin', async () => {
  const keys = await keysInSecret();
  await sealKey('Save it');
  for (const section of ['Put it back', 'Put it back', 'The Secret with the seal key is gone']) {
    await space().kubectl('delete', 'secret', 'bao-unseal-key');
    await sealKey(section);
    expect(await keysInSecret()).toEqual(keys);
    await markKeysSaved(space().client, space().name);
  }
});

test('a wrong seal key is replaced, and a retired one is removed', async () => {
  const keys = await keysInSecret();
  const other = randomBytes(32);
  await writeFile(join(terminal().folder, 'other.yaml'), formatSealKeyFile('bao-unseal-key', { key: other }));
  const putOther = 'kubectl replace --force --filename=other.yaml';
  expect(await terminal().type(putOther)).toMatchObject(succeeds());
  const section = 'The Secret holds another seal key';
  await sealKey(section);
  expect(await keysInSecret()).toEqual(keys);
  await markKeysSaved(space().client, space().name);
  const ID = (await sealKey(section)).trim();
  expect(ID).toBe(digestOf(keys.key ?? ''));
  await sealKey(section, { replace: { ID } });

  const retire = `${putOther} && kubectl openbao seal-key load bao-seal-key.yaml`;
  expect(await terminal().type(retire)).toMatchObject(succeeds(`retired-${digestOf(other)}`));
  expect(await sealKey('Earlier backups')).toContain(ID);
  await sealKey('Earlier backups', { replace: { '3d137fef': digestOf(other) } });
  expect(await keysInSecret()).toEqual(keys);
});

test('a rotation that has not started is cancelled', async () => {
  const pause = (paused: boolean) => space().client.patch(OpenBaoClusters, refTo('bao'), { spec: { paused } });
  const keys = await keysInSecret();
  await pause(true);
  await terminal().type('kubectl openbao seal-key rotate --file=unused.yaml --yes', { closeAt: /Waiting: / });
  await sealKey('Cancel a rotation');
  await pause(false);
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'False' });
  expect(await keysInSecret()).toEqual(keys);
});

test('a seal key that is changed by hand opens the data, without the old one', async () => {
  const step = (differences?: Differences) => sealKey('Change the seal key', differences);
  const OLD_ID = (await step()).trim();
  await restarting(() => step({ replace: { OLD_ID } }));
  await step();
  const lastSuccess = await step();
  expect(lastSuccess).toContain('"rootKeyRead":true');
  expect(lastSuccess).not.toContain('rootSealKeyId');
  await step();
  await restarting(step);
  await step();
  expect((await keysInSecret()).key).toEqual(await readFile(join(terminal().folder, 'new.key')));
  expect(await terminal().inLogin('bao', 'bao read secret/greeting')).toMatchObject(succeeds('hello'));
});

test('the data moves out into a plain server', async () => {
  const id = (await existingServers('Move out')).trim();
  const seal = `seal "static" {
    current_key_id = "${id}"
    current_key    = "file:///secrets/seal/seal.key"
  }`;
  await space().kubectl('create', 'secret', 'generic', 'seal', `--from-file=${join(terminal().folder, 'seal.key')}`);
  const plain = await ForeignOpenBao.start(space(), 'plain', { seal, secrets: ['seal'] });
  await using forward = await space().forward('plain-0', 8200);
  const as = (token: string) => ({ env: { BAO_ADDR: `http://${forward.host}`, BAO_TOKEN: token.trim() } });
  await existingServers('Move out');
  await existingServers('Move out', as(await plain.bao(['print', 'token'])));

  const password = await space().kubectl(
    'get',
    'secret/bao-admin',
    '--output=go-template={{base64decode .data.password}}',
  );
  const login = ['login', '-token-only', '-method=userpass', 'username=admin', `password=${password}`];
  const administrator = as(await until('the administrator of the cluster logs in', () => plain.bao(login)));
  expect(await terminal().type('bao read secret/greeting', administrator)).toMatchObject(succeeds('hello'));
  expect(await existingServers('Change to a Shamir seal', administrator)).toContain('keys_base64');
});

test('all examples are typed', () => expect(examples.left()).toEqual([]));
