import { expect, test } from '@jest/globals';
import { ConfigMap, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { CONFIGURATION_FILE } from './configuration.ts';

const sha256 = '0123456789abcdef'.repeat(4);
const plugin = { image: 'ghcr.io/openbao/openbao-plugin-kms-aws', version: 'v0.1.0', sha256 };
const awskms = { type: 'awskms', config: { kms_key_id: 'alias/openbao' } };

/** A cluster with a seal of AWS that runs 2.6.2, after a reconcile with a changed spec. */
async function from26(spec: object): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  const before = { version: '2.6.2', unseal: awskms };
  kube.putCluster('bao', before, { initialized: true });
  await kube.reconcile('bao');
  for (const ordinal of [0, 1, 2]) {
    const labels = { 'openbao-active': String(ordinal === 0), 'openbao-version': '2.6.2' };
    kube.putMember('bao', `bao-${ordinal}`, { ready: true, labels });
  }
  kube.openbao.serve(['bao-0', 'bao-1', 'bao-2'], { sealKey: null });
  kube.putCluster('bao', { ...before, ...spec }, { initialized: true });
  await kube.reconcile('bao');
  return kube;
}

const imageIn = (kube: OperatorFixture) => kube.get(StatefulSet, 'bao')?.spec?.template.spec?.containers[0]?.image;
const configurationIn = (kube: OperatorFixture): Record<string, unknown> =>
  JSON.parse(kube.get(ConfigMap, 'bao-config')?.data?.[CONFIGURATION_FILE] ?? '{}') as Record<string, unknown>;
const stalledIn = (kube: OperatorFixture) =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');

test('no member gets a version that no longer includes its seal', async () => {
  const kube = await from26({ version: '2.7.0' });
  expect(imageIn(kube)).toBe('openbao:2.6.2');
  expect(stalledIn(kube)).toMatchObject({
    status: 'True',
    reason: 'SealNeedsPlugin',
    message: expect.stringContaining('spec.unseal.plugin is missing') as unknown,
  });
});

test.each([
  ['the seal names its plugin', { version: '2.7.0', unseal: { ...awskms, plugin } }, '2.7.0'],
  [
    'the settings declare it',
    { version: '2.7.0', configuration: { plugin: [{ kms: { awskms: { image: 'x' } } }] } },
    '2.7.0',
  ],
  ['the version is one that brings it', { version: '2.6.3' }, '2.6.3'],
])('members get a new version where %s', async (_when, spec, version) => {
  expect(imageIn(await from26(spec))).toBe(`openbao:${version}`);
});

test('a cluster keeps running if its image tags are not OpenBao versions', async () => {
  const image = 'registry.example.com/bao:12.0';
  const kube = new OperatorFixture();
  const spec = { image: `${image}.0`, unseal: { ...awskms } };
  kube.putCluster('bao', { ...spec, unseal: { type: 'transit' } }, { initialized: true });
  await kube.reconcile('bao');
  kube.putMember('bao', 'bao-0', { ready: true, labels: { 'openbao-version': '2.4.0' } });
  kube.putCluster('bao', spec, { initialized: true });
  await kube.reconcile('bao');
  expect(stalledIn(kube)).toMatchObject({ status: 'False' });
});

test('an image without a version in its tag is accepted', async () => {
  expect(imageIn(await from26({ image: 'registry.example.com/bao:stable' }))).toBe('registry.example.com/bao:stable');
});

test('a plugin that members need stays in their configuration when it is taken out of the spec', async () => {
  const kube = await from26({ version: '2.7.0', unseal: { ...awskms, plugin } });
  const before = configurationIn(kube);
  expect(before).toHaveProperty('plugin');
  kube.putCluster('bao', { version: '2.7.0', unseal: awskms }, { initialized: true });
  await kube.reconcile('bao');
  expect(configurationIn(kube)).toEqual(before);
  expect(stalledIn(kube)).toMatchObject({ status: 'True', reason: 'NeedsAttention' });
});

test('a new cluster starts with an image whose tags are not OpenBao versions', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { image: 'registry.example.com/bao:12.0.0', unseal: awskms });
  await kube.reconcile('bao');
  expect(imageIn(kube)).toBe('registry.example.com/bao:12.0.0');
});

test('a new cluster whose members could not unseal is not started', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { version: '2.7.0', unseal: awskms });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')).toBeUndefined();
  expect(kube.get(Secret, 'bao-bootstrap')).toBeUndefined();
  expect(stalledIn(kube)?.message).toContain('does not include the seal awskms');
});

test('OpenBao learns of the plugin beside those that the user declares', async () => {
  const others = { plugin_auto_register: true, plugin: { secret: { aws: { image: 'x' } } } };
  const pullSecretRef = { name: 'registry' };
  const kube = await from26({
    version: '2.7.0',
    unseal: { ...awskms, plugin: { ...plugin, pullSecretRef } },
    configuration: others,
  });
  expect(configurationIn(kube)).toMatchObject({
    plugin_directory: '/openbao/data/plugins',
    plugin_auto_download: true,
    plugin_auto_register: true,
    plugin: [
      { secret: { aws: { image: 'x' } } },
      { kms: { awskms: { image: plugin.image, version: 'v0.1.0', sha256sum: sha256 } } },
    ],
  });
  const pod = kube.get(StatefulSet, 'bao')?.spec?.template.spec;
  expect(pod?.containers[0]?.env).toContainEqual({ name: 'DOCKER_CONFIG', value: '/openbao/registry' });
  const items = [{ key: '.dockerconfigjson', path: 'config.json' }];
  expect(pod?.volumes).toContainEqual({ name: 'registry', secret: { secretName: 'registry', items } });
});

test('a plugin in the image of the members is run from there', async () => {
  const file = '/usr/lib/openbao/openbao-plugin-kms-pkcs11';
  const configuration = { plugin_directory: '/usr/lib/openbao/' };
  const unseal = { ...awskms, plugin: { file, sha256 } };
  expect(imageIn(await from26({ version: '2.7.0', unseal, configuration }))).toBe('openbao:2.7.0');
  const kube = await from26({ version: '2.7.0', unseal });
  const { plugin_directory, plugin: declared, ...others } = configurationIn(kube);
  expect(plugin_directory).toBe('/usr/lib/openbao');
  expect(declared).toEqual([{ kms: { awskms: { command: 'openbao-plugin-kms-pkcs11', sha256sum: sha256 } } }]);
  expect(others).not.toHaveProperty('plugin_auto_download');
});

test('a plugin in a folder where OpenBao does not look is refused before a member needs it', async () => {
  const file = '/usr/lib/openbao/plugin';
  const configuration = { plugin_directory: '/openbao/data/others' };
  const kube = await from26({
    version: '2.7.0',
    unseal: { ...awskms, plugin: { file, sha256 } },
    configuration,
  });
  expect(stalledIn(kube)?.message).toContain('put them into one folder');
  expect(configurationIn(kube)).not.toHaveProperty('plugin');
});

test('a version with a built-in seal gets no plugin', async () => {
  const kube = await from26({ unseal: { ...awskms, plugin } });
  expect(configurationIn(kube)).not.toHaveProperty('plugin');
});

test.each(['openbao:2.6.2', 'openbao:stable'])(
  '%s learns how the plugin is called in its image, which OpenBao 2.6 does not find out',
  async (image) => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', { image, unseal: { type: 'ovhcloud', plugin } });
    await kube.reconcile('bao');
    const names = { binary_name: 'openbao-plugin-kms-aws' };
    expect(configurationIn(kube)).toMatchObject({ plugin: [{ kms: { ovhcloud: names } }] });
  },
);
