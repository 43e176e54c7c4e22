import { afterAll, expect, test } from '@jest/globals';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { installOperator, RELEASE } from '../harness/release.ts';

const CONTROLLER = `--as=system:serviceaccount:${RELEASE.namespace}:${RELEASE.name}`;

const listed = [shared(() => TestNamespace.create('listed')), shared(() => TestNamespace.create('listed'))];
const unlisted = shared(() => TestNamespace.create('unlisted'));

afterAll(() => installOperator());

test('an operator for a list of namespaces serves each of them, and has no rights in others', async () => {
  const spaces = listed.map((space) => space());
  await installOperator(`watchNamespaces={${spaces.map(({ name }) => name).join(',')}}`);
  for (const space of [unlisted(), ...spaces]) await applyCluster(space, 'bao', { replicas: 1 });
  for (const space of spaces) await untilCondition(space, 'bao', { type: 'Ready', status: 'True' });

  const ref = { namespace: unlisted().name, name: 'bao' };
  expect((await unlisted().client.get(OpenBaoClusters, ref))?.status?.conditions).toBeUndefined();
  expect(await unlisted().kubectl('get', 'statefulsets,networkpolicies,secrets', '--output=name')).toBe('');
  for (const what of ['openbaoclusters', 'pods', 'secret/any']) {
    await expect(unlisted().kubectl('get', what, CONTROLLER)).rejects.toThrow('Forbidden');
  }
});
