import { expect } from '@jest/globals';
import { ConfigMap, Secret } from '../../../src/kube/kinds.ts';
import type { Scenarios } from './stage.ts';

/** Server-side apply. */
export const APPLY: Scenarios = {
  async 'an apply drops the fields that it has applied before, and keeps those of others'(stage) {
    const { client, other, ref } = stage;
    await client.apply(ConfigMap, { metadata: { ...ref, labels: { a: '1' } }, data: { a: '1', b: '1' } });
    await other.apply(ConfigMap, { metadata: ref, data: { c: '1' } });
    await other.patch(ConfigMap, ref, { data: { d: '1' } });
    const now = await client.apply(ConfigMap, { metadata: ref, data: { a: '1' } });
    expect([now.metadata.labels, now.data]).toEqual([undefined, { a: '1', c: '1', d: '1' }]);
  },

  async 'a field stays while another manager applies the same value, or has changed it'(stage) {
    const { client, other, ref } = stage;
    await client.apply(ConfigMap, { metadata: ref, data: { shared: '1', changed: '1', repeated: '1' } });
    await other.apply(ConfigMap, { metadata: ref, data: { shared: '1' } });
    await other.patch(ConfigMap, ref, { data: { changed: '2', repeated: '1' } });
    expect((await client.apply(ConfigMap, { metadata: ref })).data).toEqual({ shared: '1', changed: '2' });
    expect((await other.apply(ConfigMap, { metadata: ref })).data).toEqual({ changed: '2' });
  },

  async 'an apply takes over a field that it changes'({ client, other, ref }) {
    await other.apply(ConfigMap, { metadata: ref, data: { a: '1', b: '1' } });
    expect((await client.apply(ConfigMap, { metadata: ref, data: { a: '2' } })).data?.a).toBe('2');
    expect((await client.apply(ConfigMap, { metadata: ref })).data).toEqual({ b: '1' });
  },

  async 'an apply does not drop what the same manager has created or patched'({ client, ref }) {
    await client.create(ConfigMap, { metadata: ref, data: { created: '1' } });
    await client.apply(ConfigMap, { metadata: ref, data: { created: '1', patched: '1' } });
    await client.patch(ConfigMap, ref, { data: { patched: '2' } });
    expect((await client.apply(ConfigMap, { metadata: ref })).data).toEqual({ created: '1', patched: '2' });
  },

  async 'a field that was removed has no owner any more'({ client, other, ref }) {
    await other.create(ConfigMap, { metadata: ref, data: { a: '1', b: '1' } });
    await other.patch(ConfigMap, ref, { data: { a: null } });
    await client.apply(ConfigMap, { metadata: ref, data: { a: '1' } });
    expect((await client.apply(ConfigMap, { metadata: ref })).data).toEqual({ b: '1' });
  },

  async 'a patch can give fields back to their earlier owners'({ client, other, ref }) {
    await other.apply(ConfigMap, { metadata: ref, data: { a: '1', b: '1' } });
    const { managedFields } = (await client.get(ConfigMap, ref))?.metadata ?? {};
    await client.delete(ConfigMap, ref);
    await client.create(ConfigMap, { metadata: { ...ref, managedFields }, data: { a: '1', b: '1' } });
    expect((await other.apply(ConfigMap, { metadata: ref, data: { b: '1' } })).data).toEqual({ a: '1', b: '1' });
    await client.patch(ConfigMap, ref, { metadata: { managedFields, labels: { c: '1' } } });
    const now = await other.apply(ConfigMap, { metadata: ref, data: { b: '1' } });
    expect([now.data, now.metadata.labels]).toEqual([{ b: '1' }, { c: '1' }]);
  },

  async 'a deletion can demand that nobody has written since'({ client, other, ref }) {
    const { resourceVersion } = (await client.create(ConfigMap, { metadata: ref })).metadata;
    const { metadata } = await other.apply(ConfigMap, { metadata: ref, data: { a: '1' } });
    await expect(client.delete(ConfigMap, ref, { resourceVersion })).rejects.toThrow('precondition');
    expect(await client.delete(ConfigMap, ref, { resourceVersion: metadata.resourceVersion })).toBe(true);
  },

  async 'the data of a Secret stays when its applied text is dropped'({ client, ref }) {
    await client.apply(Secret, { metadata: ref, stringData: { a: 'x' } });
    expect((await client.apply(Secret, { metadata: ref })).data).toEqual({ a: 'eA==' });
  },

  async 'each manager applies its own finalizers'({ client, other, ref }) {
    const object = await client.create(ConfigMap, { metadata: ref });
    await other.applyFinalizers(ConfigMap, object, ['example.com/theirs']);
    const both = await client.applyFinalizers(ConfigMap, object, ['example.com/ours']);
    expect(both.metadata.finalizers).toEqual(['example.com/theirs', 'example.com/ours']);
    const one = await client.applyFinalizers(ConfigMap, object, []);
    expect(one.metadata.finalizers).toEqual(['example.com/theirs']);
    expect((await other.applyFinalizers(ConfigMap, object, [])).metadata.finalizers).toBeUndefined();
  },

  async 'an object says who has written which part, and when'({ client, other, ref }) {
    await client.apply(Secret, { metadata: ref, data: { a: 'eA==' } });
    await other.patch(Secret, ref, { metadata: { labels: { a: '1' } } });
    const { managedFields = [] } = (await client.get(Secret, ref))?.metadata ?? {};
    const time = expect.stringMatching(/Z$/);
    expect(managedFields.map((entry) => ({ ...entry, parts: Object.keys(entry.fieldsV1 as object) }))).toMatchObject([
      { manager: 'contract', operation: 'Apply', time, parts: ['f:data'] },
      { manager: 'other', operation: 'Update', time, parts: ['f:metadata'] },
    ]);
  },
};
