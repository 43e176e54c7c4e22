import { expect, test } from '@jest/globals';
import { KubeClient } from '../../../src/kube/client.ts';
import { Informer } from '../../../src/kube/informer.ts';
import { ConfigMap } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { TcpProxy } from '../../faults/tcp-proxy.ts';
import { until } from '../../servers/until.ts';
import { openKubeFixture } from './fixture.ts';

test('it knows what changed while the API server could not be reached', async () => {
  await using shop = await openKubeFixture();
  const { connection, log, logged, namespace, note, stop } = shop;
  await using proxy = await TcpProxy.to(connection.server);
  const client = new KubeClient({ ...connection, server: proxy.server }, { agent: 'workshop' });
  const informer = new Informer(client, ConfigMap, { namespaces: [namespace], labels: 'test=cable', log });
  const changes: string[] = [];
  informer.onChange((now, before) => changes.push(`${before?.data?.text ?? '-'} → ${now?.data?.text ?? '-'}`));
  const running = informer.run(stop.signal);

  const text = (name: string): string | undefined => informer.get(`${namespace}/${name}`)?.data?.text;
  const write = (name: string, what: string): Promise<Stored<ConfigMap>> =>
    shop.client.apply(ConfigMap, note(name, what, { test: 'cable' }));
  await informer.synced;
  await write('stays', 'a');
  await write('goes', 'x');
  await until('the watch reports both', () => text('stays') === 'a' && text('goes') === 'x');

  proxy.cut();
  await write('stays', 'b');
  await write('comes', 'y');
  await shop.client.delete(ConfigMap, { namespace, name: 'goes' });
  await until('it logs that it cannot watch', () => logged.some(({ level }) => level === 'warn'));
  expect(informer.lastError).toContain('watch ConfigMap');
  expect(text('stays')).toBe('a');

  informer.learn(await write('stays', 'c'));
  expect(text('stays')).toBe('c');

  proxy.reconnect();
  await until('it has caught up', () => text('stays') === 'c' && text('comes') === 'y');
  await until('it saw one go', () => informer.list().length === 2);
  await until('it watches again', () => informer.lastError === undefined);
  expect(changes.sort()).toEqual(['- → a', '- → x', '- → y', 'a → c', 'x → -']);
  expect(logged.map(({ msg }) => msg)).toContain('watching again');

  stop.abort();
  await running;
  client.close();
});

test('a watch from an expired resourceVersion fails', async () => {
  await using shop = await openKubeFixture();
  const { client, namespace, note } = shop;
  const watch = async (): Promise<unknown> => {
    const events = await client.watch(ConfigMap, { namespace, resourceVersion: '1' }, AbortSignal.timeout(60_000));
    for await (const { type } of events) return type;
    return 'ended';
  };
  // A new cluster remembers all events, until later ones have pushed the first out of its cache.
  const failure = await until('the first events are forgotten', async () => {
    for (let index = 0; index < 50; index += 1) await client.apply(ConfigMap, note('filler', String(index)));
    return watch().then(
      () => undefined,
      (error: unknown) => error,
    );
  });
  expect(failure).toMatchObject({ reason: expect.stringMatching(/^(Expired|Gone)$/) });
});
