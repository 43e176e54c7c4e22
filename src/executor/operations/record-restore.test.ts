import { expect, test } from '@jest/globals';
import { manifestKey } from '../../snapshot/keys.ts';
import { backup, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { recordRestore } from './record-restore.ts';

const { signal } = new AbortController();

test('a restore is repeated if the same servers were restored since the last ordinary backup', async () => {
  const store = storeWith();
  const steps = ['backup', 'scratch', 'here', 'failed', 'here', 'backup', 'here'];
  for (const [at, step] of steps.entries()) {
    const made = { ...backup(99 - at), kind: step === 'backup' ? 'manual' : 'pre-restore' };
    store.set(made.key, Buffer.from('snap'));
    store.set(manifestKey(made.key), Buffer.from(JSON.stringify(made)));
    if (step === 'backup' || step === 'failed') continue;
    const clusterId = made.cluster.id;
    const record = { key: 'restored', raftIndex: 1, clusterId, addresses: [step], proven: true };
    await recordRestore(repositoryIn(store), { origin: undefined, clusterId, time: NOW }, record, signal);
  }
  const { backups } = await repositoryIn(store).list(signal);
  const repeated = backups.map(({ replacedBy }) => replacedBy && replacedBy.repeated === true);
  expect(repeated).toEqual([undefined, false, false, undefined, true, undefined, false]);
});
