import { expect, test } from '@jest/globals';
import { KubeClient } from '../../../src/kube/client.ts';
import { Lease } from '../../../src/kube/kinds.ts';
import { whileLeading } from '../../../src/kube/leader-election.ts';
import { createMetrics } from '../../../src/telemetry/metrics.ts';
import { TcpProxy } from '../../faults/tcp-proxy.ts';
import { until } from '../../servers/until.ts';
import { type KubeFixture, openKubeFixture } from './fixture.ts';

interface Candidate {
  leads(): boolean;
  stop(): void;
  readonly ended: Promise<void>;
}

/** A candidate that leads until it is stopped. */
function candidate(shop: KubeFixture, identity: string, client = shop.client): Candidate {
  const { log, namespace } = shop;
  const lease = { namespace, name: 'crown' };
  const stop = new AbortController();
  let leads = false;
  const ended = whileLeading(
    { client, lease, identity, log, metrics: createMetrics() },
    async ({ leading: signal }) => {
      leads = true;
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      leads = false;
    },
    AbortSignal.any([stop.signal, shop.stop.signal]),
  );
  return { leads: () => leads, stop: () => stop.abort(), ended };
}

test('one leads at a time, and releases the lease when it stops, even if others wrote to it', async () => {
  await using shop = await openKubeFixture();
  const { client, namespace } = shop;
  const first = candidate(shop, 'first');
  await until('the first leads', () => first.leads());
  const second = candidate(shop, 'second');
  await client.patch(Lease, { namespace, name: 'crown' }, { metadata: { labels: { touched: 'yes' } } });
  first.stop();
  await first.ended;
  const lease = await client.get(Lease, { namespace, name: 'crown' });
  expect(lease?.spec?.holderIdentity).not.toBe('first');
  await until('the second leads', () => second.leads());
});

test('work ends when another one has the lease', async () => {
  await using shop = await openKubeFixture();
  const { client, namespace } = shop;
  const leader = candidate(shop, 'leader');
  await until('it leads', () => leader.leads());
  await client.patch(Lease, { namespace, name: 'crown' }, { spec: { holderIdentity: 'usurper' } });
  await expect(leader.ended).rejects.toMatchObject({
    code: 'lease-lost',
    message: `lease ${namespace}/crown: usurper holds it now`,
  });
  expect(leader.leads()).toBe(false);
});

test('one that is cut off ends its work before another one begins', async () => {
  await using shop = await openKubeFixture();
  await using proxy = await TcpProxy.to(shop.connection.server);
  const remote = new KubeClient({ ...shop.connection, server: proxy.server }, { agent: 'workshop' });
  const first = candidate(shop, 'first', remote);
  await until('the first leads', () => first.leads());
  const second = candidate(shop, 'second');
  proxy.cut();
  const firstLeadsStill = until('the second leads', () => second.leads()).then(() => first.leads());
  await expect(first.ended).rejects.toMatchObject({ code: 'lease-lost' });
  expect(await firstLeadsStill).toBe(false);
  remote.close();
});
