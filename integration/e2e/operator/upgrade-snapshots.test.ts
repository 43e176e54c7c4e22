import { describe, expect, test } from '@jest/globals';
import { IMAGES } from '../../../emulators/images.ts';
import { laterVersion } from '../../../emulators/versions.ts';
import { shared } from '../../servers/shared.ts';
import { ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { nameRelease } from '../harness/node.ts';
import { PROVIDERS, StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('upgrade-snapshots'));
const bao = shared(() => ManagedCluster.start(space(), 'bao', { image: IMAGES.openbao }));

describe.each(PROVIDERS)('with a bucket at %s', (provider) => {
  const store = shared(() => StoreInCluster.open(provider));

  test('KIT-2: the snapshot before an upgrade is in it', async () => {
    const bucket = await store().newBucket();
    await space().apply(store().secret(provider));
    const target = { ...store().target(bucket), credentialsSecretRef: { name: provider } };
    const image = await nameRelease(laterVersion(1 + PROVIDERS.indexOf(provider)));
    // All of it in one write, and without what the provider before has left.
    const nothing = { endpoint: null, usePathStyle: null, azure: null, gcs: null };
    const backup = { jwtAuthRole: 'backup', target: { ...nothing, ...target } };
    await bao().change({ image, backup, upgrade: { preUpgradeSnapshot: true } } as SpecInput);
    await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
    const { status } = await bao().until('reports it', ({ upgrade }) => upgrade?.to === image.replace(/.*:/, ''));
    const keys = (await store().objects(bucket)).map(({ key }) => key);
    expect(keys).toContain(status?.upgrade?.snapshot);
  });
});
