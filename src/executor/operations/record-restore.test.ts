import { expect, test } from '@jest/globals';
import { manifestKey, objectKey } from '../../snapshot/keys.ts';
import { judge } from '../../history/verdict.ts';
import { backup, LOCATION, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { recordRestore, warningsOf } from './record-restore.ts';
import { startRecord } from './restore-records.ts';

const { signal } = new AbortController();

test('a restore is repeated if the same servers were restored since the last ordinary backup', async () => {
  const store = storeWith();
  const steps = ['backup', 'scratch', 'here', 'failed', 'here', 'backup', 'here'];
  for (const [at, step] of steps.entries()) {
    const made = { ...backup(99 - at), kind: step === 'backup' ? 'manual' : 'pre-restore' };
    store.bucket.put(made.key, Buffer.from('snap'));
    store.bucket.put(manifestKey(made.key), Buffer.from(JSON.stringify(made)));
    if (step === 'backup' || step === 'failed') continue;
    const clusterId = made.cluster.id;
    const record = { key: 'restored', raftIndex: 1, clusterId, addresses: [step], proven: true };
    await recordRestore(repositoryIn(store), { origin: undefined, clusterId, time: NOW }, record, signal);
  }
  const { backups } = await repositoryIn(store).list(signal);
  const repeated = backups.map(({ replacedBy }) => replacedBy && replacedBy.repeated === true);
  expect(repeated).toEqual([undefined, false, false, undefined, true, undefined, false]);
});

test.each([
  ['has another origin', 'pre-restore', 'prod', 'here', 'Give restore the same location and --origin'],
  ['follows no pre-restore backup', 'manual', undefined, 'here', 'is no pre-restore backup'],
  [
    'goes to another address',
    'pre-restore',
    undefined,
    'alias',
    'backups come from here, so it counts as a test',
  ],
] as const)('a restore that %s is reported', async (...[, kind, origin, address, problem]) => {
  const store = storeWith(
    { ...backup(9), source: { role: 'leader', address: 'here' } },
    { ...backup(8), kind },
  );
  const clusterId = backup(9).cluster.id;
  const record = { key: 'restored', raftIndex: 1, clusterId, addresses: [address], proven: true };
  const recorded = await recordRestore(repositoryIn(store), { origin, clusterId, time: NOW }, record, signal);
  expect(recorded.problem).toContain(problem);
});

test.each([
  ['here', 'second'],
  ['scratch', 'first'],
])(
  'after a restore into a rebuilt cluster and another into %s, the record names the %s',
  async (address, named) => {
    const [lost, made] = [backup(9), backup(8)];
    const cluster = { id: '22222222', name: '' };
    const key = objectKey({ ...LOCATION, time: made.started, kind: 'pre-restore', clusterId: cluster.id });
    const store = storeWith(lost, { ...made, key, kind: 'pre-restore', cluster });
    const restore = (clusterId: string, key: string, addresses: string[]) =>
      recordRestore(
        repositoryIn(store),
        { origin: undefined, clusterId, time: NOW },
        { key, raftIndex: 1, clusterId: lost.cluster.id, addresses, proven: true },
        signal,
      );
    await restore(cluster.id, 'first', ['here']);
    const { problem } = await restore(lost.cluster.id, 'second', [address]);
    const { backups } = await repositoryIn(store).list(signal);
    expect(backups.map(({ replacedBy }) => replacedBy?.key)).toEqual([undefined, named]);
    expect(problem === undefined).toBe(named === 'second');
  },
);

const AS_TEST = 'backups have the origin prod and restore was given none, so it counts as a test';

// A backup is its origin and its server, oldest first.
test.each([
  ['prod here', undefined, false, [AS_TEST]],
  ['prod here', undefined, true, [AS_TEST, 'this store is a copy']],
  ['prod lost', undefined, true, [AS_TEST, 'this store is a copy']],
  ['none here, prod here, test scratch', undefined, false, [AS_TEST]],
  ['none here, test scratch', undefined, false, []],
  ['prod here', 'prod', false, []],
  ['prod here', 'test', false, []],
])('after the backups "%s", a restore with the origin %s (in a copy: %s) warns of %j', async (...row) => {
  const [history, origin, isCopied, expected] = row;
  const backups = history.split(', ').map((step, at) => {
    const [name = '', address = ''] = step.split(' ');
    return {
      ...backup(20 - at),
      source: { role: 'leader' as const, address },
      ...(name !== 'none' && { origin: name }),
      ...(isCopied && { firstStored: NOW }),
    };
  });
  const store = storeWith(...backups, { ...backup(8), kind: 'pre-restore', ...(origin && { origin }) });
  const clusterId = backup(8).cluster.id;
  const record = { key: 'restored', raftIndex: 1, clusterId, addresses: ['here'], proven: true };
  const recorded = await recordRestore(repositoryIn(store), { origin, clusterId, time: NOW }, record, signal);
  expect(warningsOf(recorded)).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test('a restore from a copy warns that the first store has no record', () => {
  expect(warningsOf({ key: 'backup', isInCopy: false })).toEqual([]);
  expect(warningsOf({ key: 'backup', isInCopy: true })).toEqual([
    expect.stringContaining('the first store has no record'),
  ]);
});

// A step is the server, the restored backup (C is the latest), and how: after a pre-restore backup, the same in an empty server, or without.
test.each([
  ['here A backup, scratch C skip', 'A'],
  ['here A skip, scratch C backup, scratch B skip', 'A'],
  ['scratch C empty, here A skip', 'A'],
  ['here A backup, scratch C empty, here B skip', 'B'],
  ['here A backup, scratch C backup, here B skip, scratch C skip', 'B'],
  ['here B backup, scratch A backup', 'B'],
  ['here B backup, scratch A backup, scratch C backup', 'B'],
  ['here A backup, scratch C empty, here C skip', 'A'],
  ['alias A backup, here C skip', 'A'],
])('a test restore hides no rollback: after %s, that is to %s', async (steps, expected) => {
  const madeBy = (address: string, age: number) => ({
    ...backup(age),
    raft: { ...backup(age).raft, index: 1000 - age },
    source: { role: 'leader' as const, address },
  });
  const ordinary = { A: madeBy('here', 99), B: madeBy('here', 98), C: madeBy('here', 97) };
  const store = storeWith(...Object.values(ordinary));
  const { id } = ordinary.C.cluster;
  for (const [at, step] of steps.split(', ').entries()) {
    const [address = '', name, how] = step.split(' ');
    const made = madeBy(address, 90 - at);
    const cluster = { id: how === 'empty' ? '22222222' : id, name: '' };
    const key = objectKey({ ...LOCATION, time: made.started, kind: 'pre-restore', clusterId: cluster.id });
    if (how !== 'skip') {
      store.bucket.put(key, Buffer.from('snap'), made.finished);
      const manifest = { ...made, key, kind: 'pre-restore', cluster };
      store.bucket.put(manifestKey(key), Buffer.from(JSON.stringify(manifest)), made.finished);
    }
    const restored = ordinary[name as keyof typeof ordinary];
    await startRecord(repositoryIn(store), { restored: restored.key, time: made.finished }, signal);
    await recordRestore(
      repositoryIn(store),
      { origin: undefined, clusterId: cluster.id, time: made.finished },
      {
        key: restored.key,
        raftIndex: restored.raft.index,
        clusterId: id,
        addresses: [address],
        proven: true,
      },
      signal,
    );
  }
  const { doubts } = judge(await repositoryIn(store).list(signal), { now: NOW });
  expect(doubts.map((doubt) => doubt.alternative)).toContain(ordinary[expected as 'A' | 'B'].key);
});
