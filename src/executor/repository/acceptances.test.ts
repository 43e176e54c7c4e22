import { describe, expect, jest, test } from '@jest/globals';
import { acceptedKey, manifestKey } from '../../archive/keys.ts';
import { Failure } from '../../base/failure.ts';
import type { Words } from '../../base/words.ts';
import { contentsWith, DAY_MS } from '../../history/testing/days.ts';
import { runMaintenance } from '../maintenance/maintenance.ts';
import { prune } from '../operations/prune/prune.ts';
import { startRecord } from '../operations/restore/records.ts';
import { addBackup, emptyStore, NOW, repositoryIn, snapshotsIn } from '../testing/backups.ts';
import { parseManifest } from './manifest-io.ts';

const { signal } = new AbortController();

/** The input of a run that accepts the loss of an engine. The store refuses new objects whose keys have `refused`. */
async function accepting(refused?: string, code: Failure['code'] = 'store-forbidden') {
  const store = emptyStore();
  const good = await addBackup(store, 2 * DAY_MS, 1, { contents: contentsWith('a:90 b:9') });
  const accepted = await addBackup(store, DAY_MS, 2, { contents: contentsWith('a:90') });
  const made = parseManifest(String(store.bucket.get(manifestKey(accepted))?.body));
  const putNew = store.putNew.bind(store);
  jest
    .spyOn(store, 'putNew')
    .mockImplementation((key, ...rest) =>
      refused !== undefined && key.includes(refused) ? Promise.reject(new Failure(code, 'no')) : putNew(key, ...rest),
    );
  const policy = { maxCount: 1, abandonedAfter: DAY_MS };
  return { store, good, repository: repositoryIn(store), policy, made, accepted, now: NOW, signal };
}

type Input = Awaited<ReturnType<typeof accepting>>;

const aboutAcceptance = (notes: readonly Words[]): string[] =>
  notes.map(String).filter((note) => note.includes('acceptance'));

async function restore({ repository, accepted }: Input, notes: Words[] = []): Promise<{ notes: Words[] }> {
  const noted = (note: Words) => notes.push(note);
  await startRecord(repository, { restored: accepted, time: NOW }, signal, { accepted, noted });
  return { notes };
}

describe.each([
  ['a backup', runMaintenance],
  ['prune', (input: Input) => prune({ ...input, dryRun: false })],
  ['a restore', restore],
])('%s', (_name, run) => {
  test('stores its acceptance without a note', async () => {
    const input = await accepting();
    expect(aboutAcceptance((await run(input)).notes)).toEqual([]);
    expect(input.store.bucket.get(acceptedKey(input.accepted))).toBeDefined();
  });

  test('says that it may not store its acceptance, and which name has to stay in the settings', async () => {
    const input = await accepting('/accepted-');
    expect(aboutAcceptance((await run(input)).notes)).toEqual([
      expect.stringMatching(new RegExp(`was not stored \\(no\\).* the name ${input.accepted}`)),
    ]);
  });

  test('has no note if another run has just stored the acceptance', async () => {
    expect(aboutAcceptance((await run(await accepting('/accepted-', 'object-exists'))).notes)).toEqual([]);
  });
});

test('a backup deletes nothing if the store fails to take its acceptance', async () => {
  const input = await accepting('/accepted-', 'store-failed');
  expect((await runMaintenance(input)).failure?.code).toBe('retention-failed');
  expect(await snapshotsIn(input.store)).toContain(input.good);
});

test('a restore goes on if the store fails to take its acceptance, and says so', async () => {
  expect(aboutAcceptance((await restore(await accepting('/accepted-', 'store-failed'))).notes)).toHaveLength(1);
});

test('a restore that cannot be recorded says that its acceptance is not stored either', async () => {
  const notes: Words[] = [];
  await expect(restore(await accepting(''), notes)).rejects.toThrow('no');
  expect(aboutAcceptance(notes)).toHaveLength(1);
});
