import { expect, jest, test } from '@jest/globals';
import { PersistentVolumeClaim, Pod, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { searched, serve } from './testing/searches.ts';
import { CHOSEN_BACKUP, expectWaiting, failure } from './testing/waiting.ts';

test('a source without a latest backup offers to name another one, such as a pre-restore backup', async () => {
  const kube = await searched(failure('object-missing'));
  expectWaiting(kube, 'SourceUnusable', `${CHOSEN_BACKUP}=KEY`);
  expectWaiting(kube, 'SourceUnusable', 'kubectl openbao list bao');
});

test('a discarded first member is not started again while the cache still has its StatefulSet', async () => {
  const kube = await searched(undefined, { upgrade: { strategy: 'BlueGreen' } });
  serve(kube, 'placeholder');
  const discarded = kube.get(StatefulSet, 'bao');
  await kube.reconcile('bao');
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.initFrom?.emptySets).toEqual(['bao']);
  kube.delete(Pod, 'bao-0');
  if (kube.get(PersistentVolumeClaim, 'data-bao-0')) kube.delete(PersistentVolumeClaim, 'data-bao-0');
  const cache = kube.operator.statefulSets;
  jest.spyOn(cache, 'get').mockImplementation((key) => (key === 'team/bao' ? discarded : undefined));
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')).toBeUndefined();
});
