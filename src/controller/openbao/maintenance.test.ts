import { expect, test } from '@jest/globals';
import { Failure } from '../../base/failure.ts';
import { type ClusterContext, contextOf } from '../model/context.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { maintainRaft } from './maintenance.ts';
import { accessFinding } from './operator-access.ts';

/** The context of a cluster that is to have one member, and was never maintained. */
function aContext(kube: OperatorFixture): ClusterContext {
  const cluster = kube.putCluster('bao', { replicas: 1 });
  const { operator } = kube;
  operator.maintenanceSchedule.forget(cluster.metadata);
  return contextOf(operator, cluster, new AbortController().signal);
}

test('the condition reports whether the operator is refused, or does not reach a leader', () => {
  const hint = 'Give it a token.';
  expect(accessFinding(new Failure('login-refused', 'invalid audience', { hint }))).toMatchObject({
    reason: 'LoginRefused',
    message: 'invalid audience (login-refused). Give it a token.',
  });
  expect(accessFinding(new Failure('no-leader', 'there is no leader', { hint: 'Wait.' }))).toMatchObject({
    reason: 'Unreachable',
    message: 'there is no leader (no-leader). Wait.',
  });
});

test('members that have left the Raft cluster may go, though OpenBao refuses all else', async () => {
  const kube = new OperatorFixture();
  kube.openbao.serve(['bao-0']);
  kube.openbao.intercept = ({ path }) =>
    /^(sys\/auth|auth\/jwt\/)/.test(path) ? { status: 500, body: { errors: ['no'] } } : undefined;
  const maintenance = await maintainRaft(aContext(kube), { ready: ['bao-0'], shrinks: true });
  expect(maintenance.mayShrink).toBe(true);
});

test('a cluster that refuses the operator is left alone for some seconds', async () => {
  const kube = new OperatorFixture();
  kube.openbao.serve(['bao-0'], { foreign: true });
  const ctx = aContext(kube);
  const around = { ready: [], shrinks: false };
  const { findings } = await maintainRaft(ctx, around);
  expect(findings).toMatchObject([{ status: 'False', reason: 'LoginRefused' }]);
  expect(findings[0]?.message).toContain(
    'bao token create -orphan -ttl=1h -field=token | kubectl create secret generic bao-admin-token ' +
      '--from-file=token=/dev/stdin --namespace=',
  );
  kube.operator.maintenanceSchedule.markStored(ctx.cluster.metadata);
  expect(await maintainRaft(ctx, around)).toMatchObject({ findings: [], requeueAfter: 10_000 });
  expect(kube.openbao.writes).toEqual(['POST auth/openbao-operator/login operator']);
});
