import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../simulation/kubernetes/api-fixture.ts';
import { Applier, desired, matches } from './apply.ts';
import { ServiceAccount } from './kinds.ts';
import { stored } from './object.ts';

const service = {
  metadata: { name: 'main', uid: '1', labels: { app: 'bao', added: 'x' } },
  spec: { clusterIP: '10.0.0.1', ports: [{ name: 'api', port: 8200, protocol: 'TCP' }] },
};

test('ignores defaults, foreign fields and empty values', () => {
  const wanted = {
    metadata: { labels: { app: 'bao' }, annotations: {} },
    spec: { ports: [{ name: 'api', port: 8200 }] },
  };
  expect(matches(service, wanted)).toBe(true);
  expect(matches(service, { ...wanted, status: undefined })).toBe(true);
});

test.each([
  ['another value', { metadata: { labels: { app: 'other' } } }],
  ['a field that is missing', { spec: { selector: { app: 'bao' } } }],
  ['an extra item', { spec: { ports: [{ port: 8200 }, { port: 8201 }] } }],
  ['a missing item', { spec: { ports: [] } }],
  ['a list that is missing', { spec: { externalIPs: ['10.0.0.2'] } }],
])('%s does', (_what, wanted) => {
  expect(matches(service, wanted)).toBe(false);
});

/** Objects that no informer knows, and an applier for them. */
function shelf(...names: readonly string[]): { kube: ApiFixture; applier: Applier } {
  const kube = new ApiFixture();
  for (const name of names) kube.put(ServiceAccount, { metadata: { name } });
  const options = { client: kube.client, name: 'shelf', annotation: 'test/applied', informers: [] };
  return { kube, applier: new Applier(options) };
}

const Shelf = { apiVersion: 'test/v1', kind: 'Shelf', plural: 'shelves', namespaced: false };
const owner = stored(Shelf, { metadata: { name: 'mine', uid: '1' } });
const account = (name: string, labels?: Record<string, string>) =>
  desired(ServiceAccount, { metadata: { namespace: 'team', name, labels } });
const { signal } = new AbortController();

test('a foreign object is not taken over', async () => {
  const { kube, applier } = shelf('admin');
  const admin = kube.get(ServiceAccount, 'admin');
  await expect(applier.apply(owner, [account('new'), account('admin')], signal)).rejects.toMatchObject({
    code: 'config',
    message: 'ServiceAccount admin already exists, and was not created by the operator',
    hint: 'Delete it if nothing needs it, or use another name for the Shelf.',
  });
  expect(kube.api.list(ServiceAccount)).toEqual([admin]);
});

test('our own object is updated even before an informer has seen it', async () => {
  const { applier } = shelf();
  expect(await applier.apply(owner, [account('new')], signal)).toEqual(['applied ServiceAccount team/new']);
  expect(await applier.apply(owner, [account('new')], signal)).toEqual([]);
  const labelled = account('new', { a: 'b' });
  expect(await applier.apply(owner, [labelled], signal)).toEqual(['applied ServiceAccount team/new']);
});

test('an object is not given to another owner, but to its recreated owner', async () => {
  const { applier } = shelf();
  await applier.apply(owner, [account('main')], signal);
  const other = stored(Shelf, { metadata: { name: 'other', uid: '2' } });
  await expect(applier.apply(other, [account('new'), account('main')], signal)).rejects.toMatchObject({
    code: 'config',
    message: 'ServiceAccount main already exists and belongs to Shelf mine',
    hint: 'Use another name for the Shelf other.',
  });
  const again = stored(Shelf, { metadata: { name: 'mine', uid: '3' } });
  expect(await applier.apply(again, [account('main')], signal)).toEqual(['applied ServiceAccount team/main']);
});

test('an optional object that cannot be applied does not block the others', async () => {
  const { kube, applier } = shelf('admin');
  const reported: string[] = [];
  const admin = { ...account('admin'), refused: ({ message }: Error) => reported.push(message) };
  await applier.apply(owner, [admin, account('new')], signal);
  expect(reported).toEqual(['ServiceAccount admin already exists, and was not created by the operator']);
  expect(kube.all()).toEqual(['ServiceAccount team/admin', 'ServiceAccount team/new']);
  expect(kube.get(ServiceAccount, 'admin')?.metadata.annotations).toBeUndefined();
});
