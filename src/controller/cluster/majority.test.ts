import { expect, test } from '@jest/globals';
import { specOf } from '../../api/cluster/resource.ts';
import { EndpointSlice } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { contextOf } from '../model/context.ts';
import { member } from '../testing/member.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { findMajority } from './majority.ts';
import { productionFinding } from './production.ts';

/** What ProductionReady says about members on these nodes. The first letter of a node is its zone, and x is none. */
async function adviceFor(nodes: (string | undefined)[], spec: object = {}, mayList = true, annotations = {}) {
  const kube = new OperatorFixture();
  const { metadata } = kube.putCluster('bao', { replicas: nodes.length, ...spec });
  const cluster = kube.api.patch(OpenBaoClusters, metadata, { metadata: { annotations } });
  kube.put(EndpointSlice, {
    metadata: { name: 'slice', labels: { 'kubernetes.io/service-name': 'bao-internal' } },
    endpoints: nodes.map((nodeName) => ({ nodeName, zone: nodeName?.match(/^[^x]/)?.[0] })),
  });
  if (!mayList) kube.forbid(EndpointSlice, 'list');
  const ctx = contextOf(kube.operator, cluster, new AbortController().signal);
  const majority = await findMajority(
    ctx,
    nodes.map((node, ordinal) => member(ordinal, { node })),
  );
  return /(node|zone) \w+ has the majority \(.*?\)/.exec(productionFinding(ctx.spec, [], { majority }).message)?.[0];
}

test.each([
  [['a1', 'b1', 'c1'], undefined],
  [['x1', 'x2', 'x3'], undefined],
  [['a1'], undefined],
  [['a1', undefined, undefined], undefined],
  [['a1', 'a1', 'b1', 'b1', 'c1'], undefined],
  [['a1', 'b1', 'a1'], 'node a1 has the majority (bao-0, bao-2)'],
  [['a1', 'b1', 'b2'], 'zone b has the majority (bao-1, bao-2)'],
])('members on %j are reported as: %s', async (nodes, expected) => {
  expect(await adviceFor(nodes)).toBe(expected);
});

test('a zone that the spec selects is accepted, but one node in it is not', async () => {
  const spec = { nodeSelector: { 'topology.kubernetes.io/zone': 'a' } };
  expect(await adviceFor(['a1', 'a2', 'a3'], spec)).toBeUndefined();
  expect(await adviceFor(['a1', 'a1', 'a3'], spec)).toMatch(/^node a1/);
});

test('two zones are accepted by the annotation that the advice names, but one node is not', async () => {
  const majority = { kind: 'zone', name: 'a', pods: ['bao-0', 'bao-1'] } as const;
  const { message } = productionFinding(specOf({ spec: {} }), [], { majority });
  const [, name = '', value] = /it takes three zones.* with (\S+)=(\w+)/.exec(message) ?? [];
  expect(await adviceFor(['a1', 'a2', 'b1'], {}, true, { [name]: value })).toBeUndefined();
  expect(await adviceFor(['a1', 'a2', 'b1'], {}, true, { [name]: 'false' })).toMatch(/^zone a/);
  expect(await adviceFor(['a1', 'a1', 'b1'], {}, true, { [name]: value })).toMatch(/^node a1/);
});

test('an operator that may not list endpoints continues without zones', async () => {
  expect(await adviceFor(['a1', 'a2', 'a3'], {}, false)).toBeUndefined();
});
