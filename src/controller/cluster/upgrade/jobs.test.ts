import { expect, test } from '@jest/globals';
import { Job } from '../../../kube/kinds.ts';
import { contextOf } from '../../model/context.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { runPrePromotionHook } from './jobs.ts';

test('the check of new members carries what backups carry, and runs where they do', async () => {
  const kube = new OperatorFixture();
  const podLabels = { 'sidecar.istio.io/inject': 'false' };
  const podAnnotations = { 'linkerd.io/inject': 'disabled' };
  const backup = {
    jwtAuthRole: 'backup',
    target: { bucket: 'b' },
    podLabels,
    podAnnotations,
    nodeSelector: { pool: 'batch' },
  };
  const cluster = kube.putCluster('bao', { backup });
  const ctx = contextOf(kube.operator, cluster, new AbortController().signal);
  const hook = { image: 'check', timeoutSeconds: 60 };
  await runPrePromotionHook(ctx, hook, { names: ctx.names, occasion: 'first' });
  expect(kube.get(Job, 'bao-verification')?.spec?.template).toMatchObject({
    metadata: {
      labels: podLabels,
      annotations: { ...podAnnotations, 'karpenter.sh/do-not-disrupt': 'true' },
    },
    spec: { nodeSelector: { pool: 'batch', 'kubernetes.io/os': 'linux' } },
  });
});
