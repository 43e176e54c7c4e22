import { expect, test } from '@jest/globals';
import { Applier, desired } from '../../../src/kube/apply.ts';
import { owns, reconciles, runController } from '../../../src/kube/controller.ts';
import { Informer } from '../../../src/kube/informer.ts';
import { ConfigMap, Service } from '../../../src/kube/kinds.ts';
import { createMetrics } from '../../../src/telemetry/metrics.ts';
import { until } from '../../servers/until.ts';
import { openKubeFixture } from './fixture.ts';

/** A minimal operator: each ConfigMap `plan` lists the Services that must exist, and `!` makes it throw. */
test('converges on the desired state despite interference, and a failing object blocks no other', async () => {
  await using shop = await openKubeFixture();
  const { client, log, logged, namespace, note, stop } = shop;
  const metrics = createMetrics();
  const plans = new Informer(client, ConfigMap, { namespaces: [namespace], labels: 'test=plan', log });
  const services = new Informer(client, Service, { namespaces: [namespace], log });
  const applier = new Applier({
    client,
    name: 'plans',
    annotation: 'test.org/applied',
    informers: [services],
  });
  const changes: string[] = [];
  const running = Promise.all([
    plans.run(stop.signal),
    services.run(stop.signal),
    runController(
      {
        name: 'plans',
        workers: 2,
        log,
        metrics,
        sources: [reconciles(plans), owns(services, ConfigMap)],
        async reconcile(key, signal) {
          const plan = plans.get(key);
          if (plan === undefined) return;
          const names = plan.data?.text?.split(' ').filter((name) => name !== '') ?? [];
          if (names.includes('!')) throw new TypeError('what a plan');
          const wanted = names.map((name) =>
            desired(Service, {
              metadata: { namespace, name },
              spec: { clusterIP: 'None', ports: [{ port: 80 }], publishNotReadyAddresses: true },
            }),
          );
          changes.push(...(await applier.apply(plan, wanted, signal)));
        },
      },
      stop.signal,
    ),
  ]);
  const plan = (name: string, text: string): Promise<unknown> =>
    client.apply(ConfigMap, note(name, text, { test: 'plan' }));
  const there = async (...names: string[]): Promise<boolean> =>
    (await client.list(Service, { namespace })).map(({ metadata }) => metadata.name).join() === names.join();

  await plan('bad', '!');
  await plan('good', 'a b');
  await until('both are there', () => there('a', 'b'));
  await client.delete(Service, { namespace, name: 'a' });
  await until('one that was deleted comes back', () => there('a', 'b'));
  await client.patch(Service, { namespace, name: 'b' }, { spec: { publishNotReadyAddresses: false } });
  await until('one that was changed is put right', async () => {
    const b = await client.get(Service, { namespace, name: 'b' });
    return b?.spec?.publishNotReadyAddresses;
  });
  await plan('good', 'b c');
  await until('one that is no longer wanted goes', () => there('b', 'c'));

  const { values } = await metrics.reconciles.get();
  expect(values.find(({ labels }) => labels.outcome === 'panicked')?.value).toBeGreaterThan(0);
  expect(logged).toContainEqual(expect.objectContaining({ level: 'error', key: `${namespace}/bad` }));

  const before = changes.length;
  await plan('good', 'b c ');
  await until('it has looked again', () => plans.get(`${namespace}/good`)?.data?.text === 'b c ');
  stop.abort();
  await running;
  expect(changes.slice(before)).toEqual([]);
});
