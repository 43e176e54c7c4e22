import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { APP_IMAGES } from '../../../scripts/app-images.ts';
import { messageOf } from '../../../src/base/failure.ts';
import { isOlder } from '../../../src/base/version.ts';
import { desired } from '../../../src/kube/apply.ts';
import { NetworkPolicy, Pod } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, chooseEmptyStart, ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { PolicyEnforcer } from '../harness/policy-enforcer.ts';
import { restore } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('hardened'));
const enforcer = shared(() => PolicyEnforcer.start(space().name));
const store = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  const starting = ManagedCluster.start(space(), 'bao', {
    profile: 'Hardened',
    replicas: 3,
    unseal: { acceptKeyInSecret: true },
    backup: await store().backupFrom(space()),
  });
  const { message } = await untilCondition(space(), 'bao', {
    type: 'Initialized',
    status: 'False',
    reason: 'SourceUnusable',
  });
  expect(message).toContain('spec.network.allow.storage is empty');
  await chooseEmptyStart(space(), 'bao');
  return starting;
});

/** Checks from a new pod whether a port can be reached within some milliseconds. */
async function tryToReach(host: string, port: number, app: string, within = 8_000): Promise<string> {
  const name = `try-${randomUUID()}`;
  const program = `
    const finish = (what) => { console.log(what); process.exit(); };
    process.on('SIGTERM', () => process.exit());
    console.log('trying');
    const attempt = () => {
      const socket = require('node:net').connect({ host: '${host}', port: ${port}, timeout: 1_000 });
      socket.on('connect', () => finish('open')).on('timeout', () => socket.destroy(new Error('timeout')));
      socket.on('error', () => setTimeout(attempt, 500));
    };
    attempt();`;
  const container = {
    name: 'main',
    image: APP_IMAGES['backup-executor'],
    command: ['/app/node', '--eval', program],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const securityContext = { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } };
  const spec = { restartPolicy: 'Never', securityContext, containers: [container] };
  await space().apply(desired(Pod, { metadata: { name, labels: { app } }, spec }));
  const hasLogged = async (word: string): Promise<boolean> => (await space().kubectl('logs', name)).includes(word);
  // The enforcer hears of the pod's address from its status, which a busy node reports late.
  await space().until(Pod, name, 'has an address', ({ status }) => status?.podIP !== undefined);
  await until('the pod tries', () => hasLogged('trying'));
  await until('it connects', () => hasLogged('open'), within).catch(() => undefined);
  const result = (await hasLogged('open')) ? 'open' : 'closed';
  await space().client.delete(Pod, { namespace: space().name, name });
  return result;
}

test('a hardened cluster comes up with its network closed, and lets in only who is listed', async () => {
  expect(enforcer()).toBeDefined();
  await untilCondition(space(), 'bao', { type: 'OperatorAccess', status: 'True' });
  const service = `${bao().names.cluster}.${space().name}.svc`;
  expect(await tryToReach(service, 8200, 'client')).toBe('closed');
  await bao().change({
    network: { allow: { clients: [{ podSelector: { matchLabels: { app: 'client' } } }] } },
  });
  await space().until(NetworkPolicy, 'bao', 'lets clients in', ({ spec }) =>
    JSON.stringify(spec?.ingress).includes('client'),
  );
  expect(await tryToReach(service, 8200, 'client', 60_000)).toBe('open');
  expect(await tryToReach(service, 8200, 'other')).toBe('closed');
});

test('NET-1: backups reach the store when the network lets them, and name the field when it does not', async () => {
  const closed = await untilCondition(space(), 'bao', {
    type: 'BackupReady',
    reason: 'NetworkClosed',
    status: 'False',
  });
  expect(closed.message).toContain('spec.network.allow.storage is empty');
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'closed');
  expect(await endOf(space(), 'closed')).toMatchObject({ failure: { code: 'store-unreachable' } });
  const unwell = await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'False' });
  expect(unwell.message).toContain('spec.network.allow.storage is empty');

  const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': store().namespace } };
  await bao().change({ network: { allow: { storage: [{ to: [{ namespaceSelector }] }] } } });
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'open');
  expect(await endOf(space(), 'open')).toMatchObject({ succeeded: true });
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });
});

test('a partial restore reaches the store and the members through the closed network', async () => {
  await bao().write('sys/mounts/apps', { type: 'kv' });
  await bao().write('apps/db', { value: 'kept' });
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'before-loss');
  const { key } = (await endOf(space(), 'before-loss')).report?.backup ?? {};
  await bao().request('DELETE', 'sys/mounts/apps');
  await bao().setSecret('later', 'stays');
  const status = await restore(space(), 'apps', { cluster: 'bao', partial: { only: ['apps'] }, source: { key } });
  expect(status).toMatchObject({ phase: 'Completed', partial: { summary: '1 secrets engine' } });
  expect(await bao().read('apps/db')).toEqual({ value: 'kept' });
  expect(await bao().secret('later')).toBe('stays');
});

test('a namespace for hardened clusters takes no others, and its clusters report what they lack', async () => {
  const { message } = await untilCondition(space(), 'bao', { type: 'ProductionReady', status: 'False' });
  expect(message).toContain('spec.backup.schedule');
  expect(/spec\.version: .*GHSA-j6wc-jpvg-xfxq/.test(message)).toBe(isOlder(VERSIONS.openbao, '2.6.3'));
  expect(message.includes('gets no more security fixes')).toBe(isOlder(VERSIONS.openbao, '2.7.0'));
  await space().kubectl('label', 'namespace', space().name, 'openbao.org/profile=Hardened');
  const refusal = `the namespace ${space().name} is labelled openbao.org/profile=Hardened: set spec.profile`;
  // The API server hears of labels a moment later.
  await until('it is refused', () =>
    applyCluster(space(), 'soft', {}, '--dry-run=server').then(
      () => false,
      (error: unknown) => messageOf(error).includes(refusal),
    ),
  );
  const external = { addresses: ['https://openbao-internal:8200'] };
  const backup = { jwtAuthRole: 'backup', target: { bucket: 'backups' } };
  await applyCluster(space(), 'theirs', { external, backup }, '--dry-run=server');
});
