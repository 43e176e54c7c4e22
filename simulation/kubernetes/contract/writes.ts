import { expect } from '@jest/globals';
import { CoreEvent } from '../../../src/kube/events.ts';
import { ConfigMap, Job, KubeEvent, Secret, Service, ServiceAccount, StatefulSet } from '../../../src/kube/kinds.ts';
import { type Scenarios, verdictOn } from './stage.ts';
import { jobOf, podSpec, statefulSetOf } from './workloads.ts';

const OTHER_UID = '00000000-0000-0000-0000-000000000000';

/** How objects are created, read and changed. */
export const WRITES: Scenarios = {
  async 'an object is created once, and read back with a UID and a time'({ client, ref }) {
    expect(await client.get(ConfigMap, ref)).toBeUndefined();
    const created = await client.create(ConfigMap, { metadata: ref, data: { a: '1' } });
    expect(created.metadata).toMatchObject({
      uid: expect.stringMatching(/^[\da-f-]{36}$/),
      creationTimestamp: expect.stringMatching(/T\d\d:\d\d:\d\dZ$/),
    });
    expect((await client.get(ConfigMap, ref))?.data).toEqual({ a: '1' });
    expect(await verdictOn(client.create(ConfigMap, { metadata: ref }))).toBe('409 AlreadyExists');
  },

  async 'a missing object cannot be changed, and a missing namespace takes no object'({ client, ref }) {
    const elsewhere = { ...ref, namespace: `${ref.namespace}-missing` };
    for (const write of [
      () => client.patch(ConfigMap, ref, {}),
      () => client.replace(ConfigMap, { metadata: ref }),
      () => client.applyStatus(StatefulSet, ref, { replicas: 0 }),
      () => client.create(ConfigMap, { metadata: elsewhere }),
    ])
      expect(await verdictOn(write())).toBe('404 NotFound');
    expect(await client.delete(ConfigMap, ref)).toBe(false);
    expect(await client.list(ConfigMap, { namespace: elsewhere.namespace })).toEqual([]);
  },

  async 'a list is sorted by name, and selects by labels and fields'(stage) {
    const { client, selection } = stage;
    for (const [suffix, tier] of [['c'], ['b', 'db'], ['a', 'web']] as const) {
      const labels = { ...stage.labels, ...(tier && { tier }) };
      await client.create(ConfigMap, { metadata: { ...stage.named(suffix), labels } });
    }
    const found = async (labels: string, fields?: string): Promise<string> => {
      const items = await client.list(ConfigMap, { ...selection, labels: selection.labels + labels, fields });
      return items.map(({ metadata }) => metadata.name.at(-1)).join('');
    };
    const expected = {
      '': 'abc',
      ',tier': 'ab',
      ',!tier': 'c',
      ',tier=db': 'b',
      ',tier!=db': 'ac',
      ',tier in (db, web)': 'ab',
      ',tier notin (web)': 'bc',
    };
    for (const [labels, names] of Object.entries(expected)) expect(await found(labels)).toBe(names);
    expect(await found('', `metadata.name=${stage.named('b').name}`)).toBe('b');
    expect(await verdictOn(found('', 'data.a=1'))).toBe('400 BadRequest');
  },

  async 'an object that is created again has another UID, which the old one does not reach'({ client, ref }) {
    const old = await client.create(ConfigMap, { metadata: ref });
    const metadata = { ...ref, uid: old.metadata.uid };
    expect(await client.delete(ConfigMap, ref, { uid: metadata.uid })).toBe(true);
    expect(await verdictOn(client.applyFinalizers(ConfigMap, old, []))).toBe('409 Conflict');
    expect(await verdictOn(client.create(ConfigMap, old))).toMatch(/^500 /);
    expect((await client.create(ConfigMap, { metadata })).metadata.uid).not.toBe(metadata.uid);
    expect({
      delete: await verdictOn(client.delete(ConfigMap, ref, { uid: metadata.uid })),
      replace: await verdictOn(client.replace(ConfigMap, { metadata })),
      patch: await verdictOn(client.patch(ConfigMap, ref, { metadata })),
      apply: await verdictOn(client.applyFinalizers(ConfigMap, old, [])),
    }).toEqual({
      delete: '409 Conflict',
      replace: '409 Conflict',
      patch: '422 Invalid',
      apply: '422 Invalid',
    });
  },

  async 'a write with an old resource version is refused, and one without any is not'({ client, ref }) {
    const old = await client.create(ConfigMap, { metadata: ref });
    const now = await client.replace(ConfigMap, { ...old, data: { a: '1' } });
    expect(Number(now.metadata.resourceVersion)).toBeGreaterThan(Number(old.metadata.resourceVersion));
    const stale = { metadata: { ...ref, resourceVersion: old.metadata.resourceVersion } };
    expect(await verdictOn(client.replace(ConfigMap, stale))).toBe('409 Conflict');
    expect(await verdictOn(client.patch(ConfigMap, ref, stale))).toBe('409 Conflict');
    expect(await verdictOn(client.apply(ConfigMap, stale))).toBe('409 Conflict');
    expect((await client.replace(ConfigMap, { metadata: ref })).data).toBeUndefined();
  },

  async 'a write that changes nothing keeps the resource version'({ client, ref }) {
    const object = { metadata: ref, data: { a: '1' } };
    const first = await client.apply(ConfigMap, object);
    expect(await client.apply(ConfigMap, object)).toEqual(first);
    expect(await client.patch(ConfigMap, ref, object)).toEqual(first);
    expect(await client.replace(ConfigMap, first)).toEqual(first);
  },

  async 'a merge patch removes what is null, merges maps, and replaces lists'({ client, ref }) {
    const metadata = { ...ref, labels: { a: '1', b: '2' }, annotations: { a: '1' } };
    await client.create(ServiceAccount, { metadata, imagePullSecrets: [{ name: 'a' }] });
    const now = await client.patch(ServiceAccount, ref, {
      metadata: { labels: { a: null, c: '3' }, annotations: { a: null }, finalizers: [] },
      imagePullSecrets: [{ name: 'b' }],
    });
    expect(now.metadata.labels).toEqual({ b: '2', c: '3' });
    expect([now.metadata.annotations, now.metadata.finalizers]).toEqual([undefined, undefined]);
    expect(now.imagePullSecrets).toEqual([{ name: 'b' }]);
  },

  async 'the generation counts changes of the spec and the deletion, in kinds that have one'(stage) {
    const { client, ref } = stage;
    const generationAfter = async (patch: Record<string, object>): Promise<unknown> =>
      (await client.patch(StatefulSet, ref, patch)).metadata.generation;
    await client.create(StatefulSet, statefulSetOf(stage, { replicas: 0 }));
    expect(await generationAfter({ metadata: { finalizers: ['example.com/a'] } })).toBe(1);
    expect(await generationAfter({ spec: { minReadySeconds: 1 } })).toBe(2);
    await client.delete(StatefulSet, ref);
    expect(await generationAfter({})).toBe(3);
    await generationAfter({ metadata: { finalizers: null } });
    const service = await client.create(Service, { metadata: ref, spec: { clusterIP: 'None' } });
    expect(service.metadata.generation).toBeUndefined();
  },

  async 'the status is written only through its subresource, which leaves the spec'({ client, ref }) {
    const status = { loadBalancer: { ingress: [{ hostname: 'a.example.com' }] } };
    const spec = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port: 80 }] };
    const created = await client.create(Service, { metadata: ref, spec, status });
    expect(created.status?.loadBalancer?.ingress).toBeUndefined();
    expect(await client.applyStatus(Service, ref, status)).toMatchObject({ spec, status });
    expect((await client.patch(Service, ref, { status: null })).status).toEqual(status);
    expect((await client.applyStatus(Service, ref, {})).status?.loadBalancer?.ingress).toBeUndefined();
  },

  async 'a status reaches its object after other changes, and never a successor with its name'({ client, ref }) {
    const status = { loadBalancer: { ingress: [{ hostname: 'a.example.com' }] } };
    const spec = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port: 80 }] };
    const { metadata } = await client.create(Service, { metadata: ref, spec });
    await client.patch(Service, ref, { metadata: { annotations: { changed: 'since' } } });
    const written = await client.applyStatus(Service, metadata, status);
    expect(written.status).toMatchObject(status);
    await client.delete(Service, ref);
    await client.create(Service, { metadata: ref, spec });
    expect(await verdictOn(client.applyStatus(Service, written.metadata, status))).toBe('409 Conflict');
    expect((await client.get(Service, ref))?.status?.loadBalancer?.ingress).toBeUndefined();
  },

  async 'a Secret stores its text as data, and an immutable one takes only new metadata'({ client, ref }) {
    const secret = await client.create(Secret, { metadata: ref, stringData: { a: 'x' }, immutable: true });
    expect([secret.data, secret.stringData, secret.type]).toEqual([{ a: 'eA==' }, undefined, 'Opaque']);
    for (const patch of [{ stringData: { a: 'y' } }, { data: { b: 'eA==' } }, { immutable: false }])
      expect(await verdictOn(client.patch(Secret, ref, patch))).toBe('422 Invalid');
    const same = { metadata: { ...ref, labels: { a: '1' } }, stringData: { a: 'x' }, immutable: true };
    expect((await client.apply(Secret, same)).metadata.labels).toEqual({ a: '1' });
  },

  async 'the template of a Job and the claims of a StatefulSet cannot be changed'(stage) {
    const { client, ref } = stage;
    await client.create(Job, jobOf(stage, podSpec(), { suspend: true }));
    for (const spec of [podSpec({ exit: 0 }), { serviceAccountName: 'a' }, { activeDeadlineSeconds: 1 }])
      expect(await verdictOn(client.patch(Job, ref, { spec: { template: { spec } } }))).toBe('422 Invalid');
    const deadline = { spec: { activeDeadlineSeconds: 60 } };
    expect(await client.patch(Job, ref, deadline)).toMatchObject(deadline);
    await client.create(StatefulSet, statefulSetOf(stage, { replicas: 0 }));
    const { volumeClaimTemplates: [claim] = [] } = statefulSetOf(stage).spec ?? {};
    const larger = { ...claim, spec: { ...claim?.spec, resources: { requests: { storage: '2Mi' } } } };
    for (const spec of [{ volumeClaimTemplates: [larger] }, { serviceName: 'a' }])
      expect(await verdictOn(client.patch(StatefulSet, ref, { spec }))).toBe('422 Invalid');
  },

  async 'an event is read through both of its APIs'({ client, ref, labels, selection }) {
    const regarding = { kind: 'Pod', ...ref, uid: OTHER_UID };
    const event = {
      metadata: { ...ref, labels },
      type: 'Warning',
      reason: 'Tested',
      action: 'Test',
      note: 'a note',
      regarding,
      reportingController: 'example.com/test',
      reportingInstance: 'a',
      eventTime: '2026-12-18T10:00:00.000000Z',
    };
    expect(await verdictOn(client.create(KubeEvent, { ...event, note: 'x'.repeat(1_025) }))).toBe('422 Invalid');
    await client.create(KubeEvent, event);
    const fields = `regarding.kind=Pod,regarding.name=${ref.name},reason=Tested`;
    expect(await client.list(KubeEvent, { ...selection, fields })).toMatchObject([event]);
    expect(await client.list(CoreEvent, selection)).toMatchObject([
      { type: 'Warning', reason: 'Tested', message: 'a note', involvedObject: regarding },
    ]);
  },

  async 'a token needs its ServiceAccount, and lasts at least ten minutes'({ client, ref }) {
    const ask = (seconds: number): Promise<string> => client.createToken(ref, { audience: 'bao', seconds });
    expect(await verdictOn(ask(600))).toBe('404 NotFound');
    await client.create(ServiceAccount, { metadata: ref });
    expect(await verdictOn(ask(599))).toBe('422 Invalid');
    const [, claims = ''] = (await ask(600)).split('.');
    const { issuer } = (await client.read('/.well-known/openid-configuration')) as { issuer: string };
    expect(JSON.parse(Buffer.from(claims, 'base64url').toString())).toMatchObject({
      iss: issuer,
      sub: `system:serviceaccount:${ref.namespace}:${ref.name}`,
      aud: [issuer, 'bao'],
    });
  },
};
