import { expect, test } from '@jest/globals';
import { DAY_MS } from '../../history/testing/days.ts';
import { ago, LOCATION, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { describeForeignSnapshots, findSnapshotAgent } from './foreign-snapshots.ts';

const { signal } = new AbortController();

/** A store with snapshots of the chart's agent, one every 15 minutes until `age` milliseconds ago. */
function withAgent(folder: string, count: number, age = 0) {
  const store = storeWith();
  for (let index = 0; index < count; index += 1) {
    const time = ago(age + index * 15 * 60_000);
    const stamp = time.toISOString().slice(0, 16).replace('T', '-').replace(':', '');
    store.bucket.put(`${folder}bao_${stamp}.snapshot`, Buffer.from('x'), time);
  }
  return store;
}

test.each([
  [20_000, true],
  [20_001, false],
])('with %i snapshots of another tool, the listing is complete and one is called the newest: %s', async (count, is) => {
  const [note] = await describeForeignSnapshots(repositoryIn(withAgent('', count)), true, signal);
  expect(JSON.stringify(note).includes('the newest')).toBe(is);
  expect(JSON.stringify(note).includes('at least 20000')).toBe(!is);
});

test.each([
  ['', 0, ''],
  ['snapshots/', 0, 'snapshots/'],
  ['snapshots/ours/security/prod/', 0, 'snapshots/ours/security/prod/'],
  ['snapshots/', 7 * DAY_MS, 'snapshots/'],
  ['snapshots/', 9 * DAY_MS, undefined],
  ['snapshots/agent/', 0, undefined],
  ['snap', 0, undefined],
])('an agent that wrote to "%s" %i ms ago is found above our folder at %j', async (folder, age, expected) => {
  const repository = repositoryIn(withAgent(folder, 3, age), { ...LOCATION, pathPrefix: 'snapshots/ours' });
  expect(await findSnapshotAgent(repository, NOW, signal)).toBe(expected);
});
