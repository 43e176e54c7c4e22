import { expect } from '@jest/globals';
import { ConfigMap } from '../../../src/kube/kinds.ts';
import { OpenBaoRestores } from '../../../src/model/restores.ts';
import { type Scenarios, type Stage, verdictOn } from './stage.ts';

/** Starts to watch the scenario's ConfigMaps. The result waits for events, and has their types and texts. */
async function watch(stage: Stage, resourceVersion: string): Promise<(count: number) => Promise<string[]>> {
  const events = await stage.client.watch(ConfigMap, { ...stage.selection, resourceVersion }, stage.signal);
  return async (count) => {
    const seen: string[] = [];
    const read = async (): Promise<void> => {
      for await (const { type, object } of events) {
        if (type !== 'BOOKMARK' && seen.push(`${type} ${object.data?.text ?? ''}`) === count) return;
      }
    };
    await Promise.all([read(), stage.until(() => seen.length === count)]);
    return seen;
  };
}

/** Watches. */
export const WATCHES: Scenarios = {
  async 'a watch reports each change since a list, in order'(stage) {
    const { client, ref, labels } = stage;
    await client.create(ConfigMap, { metadata: { ...stage.named('listed'), labels } });
    const { resourceVersion } = await client.snapshot(ConfigMap, stage.selection);
    await client.create(ConfigMap, { metadata: { ...ref, labels }, data: { text: 'a' } });
    const next = await watch(stage, resourceVersion);
    for (const text of ['b', 'b']) await client.patch(ConfigMap, ref, { data: { text } });
    await client.create(ConfigMap, { metadata: stage.named('unselected') });
    await client.delete(ConfigMap, ref);
    expect(await next(3)).toEqual(['ADDED a', 'MODIFIED b', 'DELETED b']);
  },

  async 'an object that leaves the selection is deleted for a watch, and one that enters it is added'(stage) {
    const { client, ref, labels } = stage;
    const { metadata } = await client.create(ConfigMap, {
      metadata: { ...ref, labels },
      data: { text: 'a' },
    });
    const next = await watch(stage, metadata.resourceVersion);
    await client.patch(ConfigMap, ref, { metadata: { labels: null }, data: { text: 'b' } });
    await client.patch(ConfigMap, ref, { metadata: { labels }, data: { text: 'c' } });
    expect(await next(2)).toEqual(['DELETED a', 'ADDED c']);
  },

  async 'an object with a finalizer is modified by its deletion, and deleted with the finalizer'(stage) {
    const { client, ref, labels } = stage;
    const metadata = { ...ref, labels, finalizers: ['example.com/held'] };
    const created = await client.create(ConfigMap, { metadata, data: { text: 'a' } });
    const next = await watch(stage, created.metadata.resourceVersion);
    await client.delete(ConfigMap, ref);
    await client.patch(ConfigMap, ref, { metadata: { finalizers: null } });
    expect(await next(2)).toEqual(['MODIFIED a', 'DELETED a']);
  },

  async 'a watch from a version that is too old begins, and then fails'({ client, selection, signal }) {
    // The history of a built-in kind reaches back to the start of a young cluster.
    const events = await client.watch(OpenBaoRestores, { ...selection, resourceVersion: '1' }, signal);
    expect(await verdictOn(events.next())).toBe('410 Expired');
  },
};
