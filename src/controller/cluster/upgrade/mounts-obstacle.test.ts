import { describe, expect, test } from '@jest/globals';
import { StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { imageIn } from '../../../model/server-pod.ts';
import type { Origin } from '../../testing/origin.ts';
import { RunningCluster, type SpecFields } from '../../testing/running-cluster.ts';
import { SKIP_MOUNT_CHECK } from './mounts-obstacle.ts';

const OLD = 'openbao:2.6.3';
const NEW = 'openbao:2.7.0';

/** A cluster of 2.6.3 with mounts of these types, by their paths below `sys/`. */
async function withMounts(
  mounts: Readonly<Record<string, string>>,
  spec: SpecFields = {},
  origin: Origin = {},
): Promise<RunningCluster> {
  const kube = await new RunningCluster().start({ version: '2.6.3', ...spec }, origin);
  for (const [path, type] of Object.entries(mounts)) kube.openbao.request('POST', `sys/${path}`, { type });
  return kube;
}

/** The image of the newest set of members after one reconcile with a version. */
async function upgrade(kube: RunningCluster, version = '2.7.0'): Promise<string | undefined> {
  kube.change({ version });
  await kube.reconcile('bao');
  return imageIn(kube.get(StatefulSet, 'bao-green') ?? kube.get(StatefulSet, 'bao'));
}

function skip({ api, cluster }: RunningCluster, value: string): void {
  api.patch(OpenBaoClusters, cluster.metadata, { metadata: { annotations: { [SKIP_MOUNT_CHECK]: value } } });
}

/** Lets the operator get this response at a path. */
function respond({ openbao }: RunningCluster, at: string, status: number, body: object): void {
  openbao.intercept = ({ path }) => (path === at ? { status, body } : undefined);
}

const condition = ({ cluster }: RunningCluster, wanted: string) =>
  cluster.status?.conditions?.find(({ type }) => type === wanted);

describe.each(['RollingUpdate', 'BlueGreen'])('%s to 2.7', (strategy) => {
  const spec = { upgrade: { strategy } };

  test('waits for mounts that it no longer includes, and continues when they are gone', async () => {
    const mounts = {
      'auth/staff': 'ldap',
      'auth/domain': 'kerberos',
      'auth/vpn': 'radius',
      'mounts/accounts': 'ldap',
      'mounts/older': 'openldap',
    };
    const kube = await withMounts(mounts, spec);
    expect(await upgrade(kube)).toBe(OLD);
    await kube.run(2);
    expect(kube.restarted).toEqual([]);
    expect(condition(kube, 'Stalled')).toMatchObject({ status: 'True', reason: 'MountsNeedPlugins' });
    const { message } = condition(kube, 'Upgraded') ?? {};
    for (const [path, type] of Object.entries(mounts))
      expect(message).toContain(`${path.replace('mounts/', '')}/ (${type})`);
    expect(message).toMatch(/^spec\.version: OpenBao 2\.7\.0 .* plugin/);
    for (const path of Object.keys(mounts)) kube.openbao.request('DELETE', `sys/${path}`);
    expect(await upgrade(kube)).toBe(NEW);
  });

  test('begins with mounts that only have such a name', async () => {
    const kube = await withMounts({ 'auth/ldap': 'userpass', 'mounts/openldap': 'kv' }, spec);
    expect(await upgrade(kube)).toBe(NEW);
  });

  test('continues once it has begun', async () => {
    const kube = await withMounts({}, spec);
    await upgrade(kube);
    await kube.pass(30_000);
    kube.openbao.request('POST', 'sys/auth/late', { type: 'ldap' });
    await kube.run(12);
    expect(kube.cluster.status).toMatchObject({ version: '2.7.0', upgrade: { phase: 'Complete' } });
  });
});

test('no pre-upgrade backup is made while mounts are in the way', async () => {
  const kube = await withMounts({ 'auth/ldap': 'ldap' }, { upgrade: { preUpgradeSnapshot: true } });
  await upgrade(kube);
  expect(condition(kube, 'Upgraded')).toMatchObject({ reason: 'MountsNeedPlugins' });
});

test.each([
  ['2.6.3', '2.6.4', 'openbao:2.6.4'],
  ['2.7.0', '2.7.1', 'openbao:2.7.1'],
  ['2.4.0', '2.8.0', 'openbao:2.4.0'],
])('with LDAP, members of %s that are to run %s get %s', async (version, next, image) => {
  expect(await upgrade(await withMounts({ 'auth/ldap': 'ldap' }, { version }), next)).toBe(image);
});

test.each([
  ['a plugin runs it', { plugin_version: 'v0.1.0', running_sha256: 'ab12' }, NEW],
  ['a plugin without a version runs it', { plugin_version: '', running_sha256: 'ab12' }, NEW],
  ['its plugin has not run yet', { plugin_version: 'v0.1.0', running_sha256: '' }, OLD],
  ['it is to leave its plugin', { plugin_version: 'v2.6.3+builtin.bao', running_sha256: 'ab12' }, OLD],
])('a mount is judged by what runs it: %s', async (_when, fields, image) => {
  const kube = await withMounts({});
  respond(kube, 'sys/mounts', 200, { data: { 'ldap/': { type: 'ldap', ...fields } } });
  expect(await upgrade(kube)).toBe(image);
});

describe('what the operator may not read', () => {
  test('in data of an earlier release are the secrets engines and namespaces', async () => {
    const kube = await withMounts({}, {}, { released: true });
    expect(await upgrade(kube)).toBe(OLD);
    expect(condition(kube, 'Stalled')).toMatchObject({
      reason: 'MountsNotChecked',
      message: expect.stringMatching(/sys\/mounts, sys\/namespaces.*skip-mount-check=unreadable/),
    });
    skip(kube, 'unreadable');
    expect(await upgrade(kube)).toBe(NEW);
  });

  test('are the mounts in namespaces', async () => {
    const kube = await withMounts({});
    respond(kube, 'sys/namespaces', 200, { data: { keys: ['team/'] } });
    expect(await upgrade(kube)).toBe(OLD);
    expect(condition(kube, 'Stalled')?.message).toContain('the namespace team/');
  });

  test.each([200, 500])('is left to the rehearsal, if there is one, after a response with %d', async (status) => {
    const kube = await withMounts({}, { backup: { target: { bucket: 'backups' } }, upgrade: { rehearse: true } });
    respond(kube, 'sys/namespaces', status, { data: { keys: ['team/'] } });
    expect(await upgrade(kube)).toBe(OLD);
    expect(condition(kube, 'Upgraded')?.reason).toBe('Snapshot');
  });

  test('can be skipped without skipping what it may read', async () => {
    const kube = await withMounts({ 'auth/ldap': 'ldap' }, {}, { released: true });
    for (const value of ['true', 'unreadable']) {
      skip(kube, value);
      expect(await upgrade(kube)).toBe(OLD);
      expect(condition(kube, 'Stalled')).toMatchObject({ reason: 'MountsNeedPlugins' });
    }
    skip(kube, 'all');
    expect(await upgrade(kube)).toBe(NEW);
  });
});

test.each([
  [500, { errors: ['internal error'] }],
  [200, { data: null }],
])('a read that fails is not taken for an empty list, and is repeated: %d %j', async (status, body) => {
  const kube = await withMounts({});
  skip(kube, 'unreadable');
  respond(kube, 'sys/mounts', status, body);
  expect(await upgrade(kube)).toBe(OLD);
  expect(condition(kube, 'Upgraded')).toMatchObject({ reason: 'MountsNotChecked' });
  expect(condition(kube, 'Stalled')).toMatchObject({ status: 'False' });
  kube.openbao.intercept = () => undefined;
  expect(await upgrade(kube)).toBe(NEW);
});

test('a cluster that is down gets 2.7 once the check is skipped, and any 2.6 at once', async () => {
  const kube = await withMounts({});
  kube.down.add('bao-0');
  await kube.restart();
  expect(await upgrade(kube)).toBe(OLD);
  expect(condition(kube, 'Upgraded')?.message).toContain('skip-mount-check=all');
  expect(await upgrade(kube, '2.6.4')).toBe('openbao:2.6.4');
  skip(kube, 'all');
  expect(await upgrade(kube)).toBe(NEW);
});
