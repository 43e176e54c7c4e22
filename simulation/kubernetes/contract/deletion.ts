import { expect } from '@jest/globals';
import { controllerReference } from '../../../src/kube/apply.ts';
import { ConfigMap, Namespace, Secret, ServiceAccount } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { isTerminating } from '../objects.ts';
import { type Scenarios, type Stage, verdictOn } from './stage.ts';

const HELD = { finalizers: ['example.com/held'] };
const RELEASE = { metadata: { finalizers: null } };

/** Creates a ConfigMap with these owners, and further metadata. */
function create(
  stage: Stage,
  suffix: string,
  owners: readonly Stored<ConfigMap>[] = [],
  more: object = {},
): Promise<Stored<ConfigMap>> {
  const ownerReferences = owners.map((owner) => ({ ...controllerReference(owner), controller: false }));
  return stage.client.create(ConfigMap, { metadata: { ...stage.named(suffix), ownerReferences, ...more } });
}

/** Finalizers, garbage collection, and the end of a namespace. */
export const DELETION: Scenarios = {
  async 'a finalizer keeps a deleted object, which takes no new one'(stage) {
    const { client } = stage;
    const { metadata } = await create(stage, 'held', [], HELD);
    expect(await client.delete(ConfigMap, metadata)).toBe(true);
    const held = await client.patch(ConfigMap, metadata, {
      metadata: { deletionTimestamp: null },
      data: { a: '1' },
    });
    expect([isTerminating(held), held.data]).toEqual([true, { a: '1' }]);
    expect(await verdictOn(create(stage, 'held'))).toBe('409 AlreadyExists');
    expect(await verdictOn(client.applyFinalizers(ConfigMap, held, ['example.com/new']))).toBe('422 Invalid');
    await client.patch(ConfigMap, metadata, RELEASE);
    expect(await client.get(ConfigMap, metadata)).toBeUndefined();
  },

  async 'dependents go after their last owner'(stage) {
    const owner = await create(stage, 'owner');
    const second = await create(stage, 'second');
    const grandchild = await create(stage, 'grandchild', [await create(stage, 'child', [owner])]);
    const shared = await create(stage, 'shared', [owner, second]);
    await stage.client.delete(ConfigMap, owner.metadata);
    expect(await stage.client.get(ConfigMap, owner.metadata)).toBeUndefined();
    await stage.untilGone(ConfigMap, grandchild.metadata);
    const kept = await stage.untilIs(
      ConfigMap,
      shared.metadata,
      ({ metadata }) => metadata.ownerReferences?.length === 1,
    );
    expect(kept.metadata.ownerReferences).toMatchObject([{ uid: second.metadata.uid }]);
  },

  async 'an owner that is created again does not keep the dependents of the old one'(stage) {
    const old = await create(stage, 'owner');
    await stage.client.delete(ConfigMap, old.metadata);
    const now = await create(stage, 'owner');
    await stage.untilGone(ConfigMap, (await create(stage, 'child', [old])).metadata);
    expect(await stage.client.get(ConfigMap, now.metadata)).toBeDefined();
  },

  async 'a deletion in the foreground waits for all dependents that block it'(stage) {
    const { client } = stage;
    const owner = await create(stage, 'owner');
    const grandchild = await create(stage, 'grandchild', [await create(stage, 'child', [owner])], HELD);
    const ownerReferences = [{ ...controllerReference(owner), blockOwnerDeletion: false }];
    const loose = await create(stage, 'loose', [], { ...HELD, ownerReferences });
    await stage.idle();
    await client.delete(ConfigMap, owner.metadata, { dependents: 'Foreground' });
    for (const { metadata } of [grandchild, loose]) await stage.untilIs(ConfigMap, metadata, isTerminating);
    await stage.idle();
    expect((await client.get(ConfigMap, owner.metadata))?.metadata.finalizers).toEqual(['foregroundDeletion']);
    await client.patch(ConfigMap, grandchild.metadata, RELEASE);
    await stage.untilGone(ConfigMap, owner.metadata);
    await client.patch(ConfigMap, loose.metadata, RELEASE);
  },

  async 'orphans stay, without their owner reference'(stage) {
    const owner = await create(stage, 'owner');
    const child = await create(stage, 'child', [owner]);
    await stage.idle();
    await stage.client.delete(ConfigMap, owner.metadata, { dependents: 'Orphan' });
    await stage.untilGone(ConfigMap, owner.metadata);
    const { metadata } = await stage.untilIs(ConfigMap, child.metadata);
    expect([metadata.uid, metadata.ownerReferences]).toEqual([child.metadata.uid, undefined]);
  },

  async 'a namespace gets a CA and an account, and its deletion waits for all its objects'(stage) {
    const { client } = stage;
    const own = { name: `${stage.namespace}-${stage.ref.name}` };
    const inside = (name: string): Stage['ref'] => ({ namespace: own.name, name });
    expect((await client.create(Namespace, { metadata: own })).status?.phase).toBe('Active');
    expect((await stage.untilIs(ConfigMap, inside('kube-root-ca.crt'))).data).toHaveProperty(['ca.crt']);
    await stage.untilIs(ServiceAccount, inside('default'));
    await client.create(Secret, { metadata: inside('plain') });
    await client.create(Secret, { metadata: { ...inside('held'), ...HELD } });
    await client.delete(Namespace, own);
    await stage.untilGone(Secret, inside('plain'));
    expect(await verdictOn(client.create(Secret, { metadata: inside('new') }))).toBe('403 Forbidden');
    expect((await client.get(Namespace, own))?.status?.phase).toBe('Terminating');
    await client.patch(Secret, inside('held'), RELEASE);
    await stage.untilGone(Namespace, own);
  },
};
