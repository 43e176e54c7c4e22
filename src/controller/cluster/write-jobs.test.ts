import { expect, jest, test } from '@jest/globals';
import { SMALLEST } from '../../api/testing/examples.ts';
import { Job } from '../../kube/kinds.ts';
import { labelsOf } from '../../model/names.ts';
import { contextOf } from '../model/context.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { replaceJob } from './write-jobs.ts';

test.each([
  ['is deleted where it is of an earlier cluster', { kind: 'OpenBaoCluster', name: 'bao' }, 1],
  ['is deleted where it is an orphan', undefined, 1],
  ['stays where it was created on demand', { kind: 'CronJob', name: 'bao-backup' }, 0],
])('a Job that has the name of one to come %s', async (_what, owner, deletions) => {
  const kube = new OperatorFixture();
  const cluster = kube.putCluster('bao', SMALLEST.spec);
  const metadata = { name: 'bao-verification', namespace: 'team' };
  const ownerReferences = owner && [{ apiVersion: 'v1', uid: 'earlier', controller: true, ...owner }];
  const there = { ...metadata, labels: labelsOf('bao', 'backup'), ownerReferences };
  kube.put(Job, { metadata: there, spec: { template: {} } });
  const remove = jest.spyOn(kube.operator.client, 'delete');
  const ctx = contextOf(kube.operator, cluster, new AbortController().signal);
  await replaceJob(ctx, { metadata: { ...metadata, labels: there.labels }, spec: { template: {} } }, undefined);
  expect(remove).toHaveBeenCalledTimes(deletions);
});
