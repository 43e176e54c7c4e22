import { expect, test } from '@jest/globals';
import { Failure } from '../../../base/failure.ts';
import { Random } from '../../../base/testing/oracle.ts';
import { contentsWith } from '../../../history/testing/days.ts';
import { doubtAboutFolder, flagsFor } from '../../../recovery/common/doubts.ts';
import { requireRecoverFlags } from '../../../recovery/common/flags.ts';
import { warningsAboutBackup } from '../../../recovery/common/other-backups.ts';
import { describeEnd } from '../../../recovery/kv/describe-folder.ts';
import { discardedNotice, outdatedFailure } from '../../../recovery/kv/not-back.ts';
import { warningsAboutVersions } from '../../../recovery/kv/versions.ts';
import { readFolder } from '../../inspect/read-folder.ts';
import { LATEST } from '../../repository/select.ts';
import { ago, backup, NOW, repositoryIn, storeWith } from '../../testing/backups.ts';
import { FULL, historyOf, HOUR, sandboxOf, times } from '../../testing/kv-history.ts';
import { findPreRestore } from './backups.ts';
import { searchFolder, searchSecret } from './recover.ts';
import type { SearchInput } from './search.ts';

test.each([
  ['the folder was removed', { id: 'old', names: ['other'] }],
  ['the engine was disabled', {}],
  ['the engine was enabled again empty', { id: 'new' }],
  ['its secrets were deleted, which no count shows', { ...FULL, deleted: ['app/a', 'app/b', 'app/c'] }],
])('RECOVER-5: the last backup with a folder is found 200 backups after %s', async (_what, after) => {
  const history = historyOf([...times(200, after), ...times(50, FULL)]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { backup: history.keys[200], secrets: { length: 3 }, older: [], unchecked: [] },
  });
});

test('a folder that has only grown has nothing more in older backups', async () => {
  const history = historyOf([FULL, FULL, { id: 'old', names: ['app/a'] }, { id: 'old' }, {}]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [], recreated: [], unchecked: [], unread: [] },
  });
});

test('RECOVER-5: of hundreds of older backups, the next ones and those before a loss are read, and the others named', async () => {
  const history = historyOf([...times(200, { id: 'old', names: ['app/a', 'other'] }), ...times(100, FULL)]);
  const found = await searchFolder(history, 'secret/app');
  if (!('folder' in found)) throw new Error('no folder');
  expect(history.opened).toEqual([...Array(31).keys(), 200]);
  expect(found.folder).toMatchObject({
    older: [{ backup: history.keys[200], names: ['b', 'c'] }],
    unchecked: [],
    unread: history.keys.filter((_key, at) => !history.opened.includes(at)),
  });
  expect(describeEnd(found.folder, 'it', 1)).toContain(`268 other backups were not read, from ${history.keys[31]}`);
});

test('RECOVER-5: a loss that no count shows is found', async () => {
  const history = historyOf([...times(20, { id: 'old', names: ['app/a', 'x', 'y', 'z'] }), ...times(10, FULL)]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [{ backup: history.keys[20], names: ['b', 'c'] }] },
  });
});

test.each([
  ['removed', { id: 'old', names: ['app/a', 'other'] }],
  ['deleted', { ...FULL, deleted: ['app/b', 'app/c'] }],
  ['lost with their engine', { id: 'new', names: ['app/a', 'x', 'y', 'z', 'zz'] }],
])('RECOVER-5: an older backup is named that has secrets which were %s before the latest', async (_what, after) => {
  const history = historyOf([...times(30, after), ...times(5, FULL)]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { backup: history.keys[0], older: [{ backup: history.keys[30], names: ['b', 'c'] }] },
  });
});

test('RECOVER-5: an older backup is named that has versions which were destroyed, which no count of secrets shows', async () => {
  const history = historyOf([...times(3, { ...FULL, destroyed: ['app/b', 'app/c'] }), FULL]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [{ backup: history.keys[3], names: ['b', 'c'] }] },
  });
});

test.each([
  ['deleted', ['app/a'], { ...FULL, deleted: ['app/b', 'app/c'] }, ['b', 'c']],
  ['destroyed', ['app/a'], { ...FULL, destroyed: ['app/b', 'app/c'] }, ['b', 'c']],
  ['all deleted', ['app/new'], { ...FULL, deleted: ['app/a', 'app/b', 'app/c'] }, ['a', 'b', 'c']],
])(
  'RECOVER-5: an older backup is named that has secrets which were %s, and removed later',
  async (_what, left, between, names) => {
    const history = historyOf([{ id: 'old', names: left }, ...times(3, between), FULL]);
    expect(await searchFolder(history, 'secret/app')).toMatchObject({
      folder: { older: [{ backup: history.keys[4], names }], unchecked: [] },
    });
  },
);

test('RECOVER-5: an older backup is named that has a secret whose next version was written and destroyed between two backups', async () => {
  const after = { ...FULL, deleted: [], destroyed: ['app/b'], recent: ['app/b'] };
  const history = historyOf([after, after, FULL, FULL]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [{ backup: history.keys[2], names: ['b'] }], unchecked: [] },
  });
});

test('RECOVER-5: a loss is not hidden by a new secret in the folder that was removed later', async () => {
  const history = historyOf([
    { id: 'old', names: ['app/a'] },
    { id: 'old', names: ['app/a', 'app/new'], created: { 'app/new': ago(1.5 * HOUR) } },
    { id: 'old', names: ['app/a', 'app/b'] },
  ]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [{ names: ['new'] }, { backup: history.keys[2], names: ['b'] }], unchecked: [] },
  });
});

test('RECOVER-5: values are named that only an older backup has, as deleted', async () => {
  const between = {
    id: 'old',
    names: [...FULL.names, 'app/new'],
    deleted: ['app/b', 'app/new'],
    rewritten: ['app/b'],
    recent: ['app/new'],
  };
  const history = historyOf([{ id: 'old', names: ['app/a', 'app/c'] }, between, FULL]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { shortLived: ['new'], outdated: [{ name: 'b', backup: history.keys[1] }] },
  });
});

test.each([
  ['the whole folder', ['app/a', 'app/b', 'app/c']],
  ['part of the folder', ['app/a', 'app/b']],
])('RECOVER-5: a later version is named that was deleted with %s', async (_what, deleted) => {
  const history = historyOf([{ ...FULL, deleted, rewritten: ['app/b'] }, FULL]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { outdated: [{ name: 'b', backup: history.keys[0] }] },
  });
});

test('RECOVER-5: a secret is named that was created after the backup, and deleted with its folder', async () => {
  const names = ['app/a', 'app/b', 'app/c', 'app/new'];
  const history = historyOf([{ id: 'old', names, deleted: names }, FULL]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({ folder: { deletedLater: ['new'] } });
});

test('RECOVER-5: a secret that was deleted in the backup counts as deleted later only if it was written again', async () => {
  const names = ['app/a', 'app/b', 'app/c'];
  const history = historyOf([
    { id: 'old', names, deleted: names, rewritten: ['app/b'] },
    { id: 'old', names, deleted: ['app/b', 'app/c'] },
  ]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { deletedLater: ['b'], shortLived: [] },
  });
});

test('RECOVER-5: a secret is named that was written and deleted between two backups', async () => {
  const after = {
    id: 'old',
    names: [...FULL.names, 'app/new'],
    deleted: ['app/b', 'app/new'],
    recent: ['app/new'],
  };
  expect(await searchFolder(historyOf([after, after, FULL]), 'secret/app')).toMatchObject({
    folder: { shortLived: ['new'], older: [{ names: ['b'] }] },
  });
  expect(await searchFolder(historyOf([after, after]), 'secret/app')).toMatchObject({
    folder: { shortLived: [] },
  });
});

test('RECOVER-5: a folder that backups have only as deleted is not taken for a wrong path', async () => {
  const history = historyOf([{}, { id: 'old', names: ['app/a'], deleted: ['app/a'] }]);
  const message = expect.stringContaining(`${history.keys[1]} has secrets there, but only as deleted`);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    miss: {
      failure: { code: 'object-missing', message, hint: expect.stringContaining('without --recursive') },
    },
  });
});

test('RECOVER-5: a recovery fails only if it leaves a secret with an outdated version', () => {
  const folder = { path: 'secret/app/', outdated: [{ name: 'b', backup: 'newer' }] };
  expect(outdatedFailure(folder, ['a', 'b'])).toMatchObject({ code: 'object-missing' });
  expect(outdatedFailure(folder, ['a'])).toBeUndefined();
});

test('RECOVER-5: an upgrade to KV version 2 hides no loss', async () => {
  const plain = { id: 'old', names: ['app/a'], isPlain: true };
  const before = { ...FULL, isPlain: true };
  const history = historyOf([
    { id: 'old', names: ['app/a'], created: { 'app/a': ago(HOUR / 2) } },
    plain,
    plain,
    before,
  ]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [{ backup: history.keys[3], names: ['b', 'c'] }], recreated: [] },
  });
});

test('RECOVER-5: an engine that had the path is found, although it was moved away before it was disabled', async () => {
  const now = { id: 'new', names: ['app/a'] };
  const history = historyOf([now, { id: 'old', names: ['app/a'], replacedBy: 'new' }, FULL, FULL]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [{ backup: history.keys[2], names: ['b', 'c'] }] },
  });
});

test('RECOVER-5: the latest loss is found, however large the earlier ones are', async () => {
  const earlier = [0, 2, 4, 6].map((count) => ({
    id: 'old',
    names: ['app/a', 'app/b', ...'uvwxyz'.slice(0, count).split('')],
  }));
  const history = historyOf([{ id: 'old', names: ['app/a'] }, ...earlier]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [{ backup: history.keys[1], names: ['b'] }], unchecked: [] },
  });
});

test('RECOVER-5: a backup from before a loss counts as not read if the engine had another path in it', async () => {
  const history = historyOf([
    { id: 'old', names: ['app/a'] },
    { ...FULL, isElsewhere: true },
  ]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { unchecked: [history.keys[1]] },
  });
});

test('RECOVER-5: a newer backup counts as not read if the engine was moved before it', async () => {
  const history = historyOf([{}, { ...FULL, isElsewhere: true }, FULL]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { backup: history.keys[2], moved: [history.keys[1]], unchecked: [] },
  });
});

test.each([
  ['has the engine', 'other:1 old:9:3:3', true],
  ['has an engine that is gone since', 'other:1 gone:9:3:3', true],
  ['does not list its engines', undefined, true],
  ['has only other engines', 'other:1', false],
])(
  'RECOVER-5: a pre-restore backup that %s is named if it may have the path, and is not opened',
  async (_what, engines, isNamed) => {
    const contents = engines ? contentsWith(engines) : undefined;
    const saved = { ...backup(HOUR / 2), kind: 'pre-restore', contents } as const;
    const history = historyOf([FULL]);
    const selector = { wanted: LATEST, now: ago(0), withoutManifest: false };
    const findReplaced: SearchInput['findReplaced'] = (mayHave) =>
      findPreRestore(repositoryIn(storeWith(saved)), selector, new AbortController().signal, mayHave);
    expect(await searchFolder({ ...history, findReplaced }, 'secret/app')).toMatchObject({
      folder: { replaced: isNamed ? saved.key : undefined },
    });
    expect(history.opened).toEqual([0]);
  },
);

test('RECOVER-5: a backup from before a loss counts as not read if another engine had the path in it', async () => {
  const history = historyOf([
    { id: 'old', names: ['app/a'] },
    { id: 'old', names: ['app/a', 'other'], replacedBy: 'green' },
  ]);
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { older: [], unchecked: [history.keys[1]] },
  });
});

test('RECOVER-5: one secret comes with a warning if a newer backup has its engine at another path', async () => {
  const warnings = async (history: SearchInput): Promise<string[] | false> => {
    const result = await searchSecret(history, 'secret/app/a');
    return 'secret' in result && warningsAboutVersions(result.secret);
  };
  const history = historyOf([{}, { ...FULL, isElsewhere: true }, FULL]);
  expect(await warnings(history)).toEqual([
    expect.stringContaining(`${history.keys[1]} is newer, and has this engine at another path`),
  ]);
  expect(await warnings(historyOf([{}, { id: 'old' }, FULL]))).toEqual([]);
});

test('RECOVER-5: values that a restore has discarded come with a warning, and for a folder with exit code 25', async () => {
  const restored = backup(NOW.getTime() - Date.parse('2020-01-01T12:00:00Z')).key;
  const history = {
    ...historyOf([{ ...FULL, rewritten: ['app/b'] }]),
    findRolledBack: () => Promise.resolve({ key: restored, sharedUntil: new Date('2020-01-01T12:00:00Z') }),
  };
  const warning = [expect.stringContaining(`--backup=${restored}`)];
  const one = await searchSecret(history, 'secret/app/b');
  expect('secret' in one && warningsAboutVersions(one.secret)).toEqual(warning);
  const found = await searchFolder(history, 'secret/app');
  if (!('folder' in found)) throw new Error('no folder');
  expect(warningsAboutBackup(found.folder)).toEqual(warning);
  const doubt = (names: string[]) => doubtAboutFolder(found.folder, names, () => true, flagsFor);
  expect(doubt(['a', 'c'])).toBeUndefined();
  expect(doubt(['a', 'b'])).toMatchObject({
    exitCode: 25,
    message: expect.stringMatching(/of 1 secret: b$/),
  });
  expect(discardedNotice(found.folder, ['a', 'c'], () => true)).toMatchObject({
    exitCode: 25,
    message: expect.stringContaining('settings and the list of secrets may differ'),
  });
  expect(discardedNotice(found.folder, ['a', 'b'], () => true)).toMatchObject({
    exitCode: 25,
    message: 'secret/app/: 1 secret may have values that a restore had discarded: b',
  });
});

test('RECOVER-5: a named backup that a restore has discarded comes with a warning, and no exit code', async () => {
  const findRolledBack = () => Promise.resolve({ key: 'good.snap' });
  const found = await searchFolder({ ...historyOf([FULL]), findRolledBack, isNamed: true }, 'secret/app');
  if (!('folder' in found)) throw new Error('no folder');
  expect(warningsAboutBackup(found.folder)).toEqual([expect.stringContaining('--backup=good.snap')]);
  expect(discardedNotice(found.folder, ['a'], () => true)).toBeUndefined();
});

test('RECOVER-5: an older backup with more secrets is marked if a restore has discarded it', async () => {
  const history = historyOf([{ ...FULL, names: ['app/a'] }, FULL]);
  const findRolledBack: SearchInput['findRolledBack'] = ({ key }) =>
    Promise.resolve(key === history.keys[1] ? { key: 'good.snap' } : undefined);
  expect(await searchFolder({ ...history, findRolledBack }, 'secret/app')).toMatchObject({
    folder: { older: [{ backup: history.keys[1], names: ['b', 'c'], rolledBackTo: 'good.snap' }] },
  });
});

test('RECOVER-5: a restored backup that is deleted is ruled out for the secrets of a discarded one', async () => {
  const history = historyOf([{ ...FULL, names: ['app/a'] }, FULL]);
  const findRolledBack: SearchInput['findRolledBack'] = ({ key }) =>
    Promise.resolve(key === history.keys[1] ? { key: `${key}-deleted` } : undefined);
  expect(await searchFolder({ ...history, findRolledBack }, 'secret/app')).toMatchObject({
    folder: { older: [{ backup: history.keys[1], isRestoredSearched: true }] },
  });
});

test('RECOVER-5: all values count as discarded if the backup does not continue from the restored one', async () => {
  const history = { ...historyOf([FULL]), findRolledBack: () => Promise.resolve({ key: 'good.snap' }) };
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { rolledBackTo: 'good.snap', discarded: ['a', 'b', 'c'] },
  });
});

test('RECOVER-5: deleted versions that a restore has discarded are not recommended', async () => {
  const history = historyOf([{ ...FULL, deleted: FULL.names, rewritten: ['app/b'] }, FULL]);
  const [newer, older = ''] = history.keys;
  const afterRestoreOf = (key: string) => {
    const findRolledBack: SearchInput['findRolledBack'] = (each) =>
      Promise.resolve(each.key === key ? undefined : { key });
    return searchFolder({ ...history, findRolledBack }, 'secret/app');
  };
  expect(await afterRestoreOf(older)).toMatchObject({ folder: { backup: older, outdated: [] } });
  expect(await afterRestoreOf('other.snap')).toMatchObject({
    folder: { outdated: [{ name: 'b', backup: newer }] },
  });
});

test('older backups that may have more and were not read are named, and do not stop the recovery', async () => {
  const shrinking = [0, 1, 2, 3, 4].map((count) => ({
    id: 'old',
    names: ['app/a', ...'wxyz'.slice(0, count).split('')],
  }));
  const failure = new Failure('rehearsal-failed', 'needs another seal key');
  const history = historyOf(shrinking.map((engine, at) => (at === 1 ? { ...engine, failure } : engine)));
  expect(await searchFolder(history, 'secret/app')).toMatchObject({
    folder: { backup: history.keys[0], older: [], unchecked: [history.keys[1]], unread: [] },
  });
});

test('RECOVER-5: the search for a secret ends where opening every backup would, or nowhere', async () => {
  const random = new Random(32);
  for (let round = 0; round < 200; round += 1) {
    const length = random.list(1, 20, () => 0).length;
    const [newest = 0, oldest = 0] = [0, 1].map(() => random.list(0, 24, () => 0).length).sort((a, b) => a - b);
    const engines = Array.from({ length }, (_engine, at) => ({
      id: 'old',
      // Another secret takes its place, so that the counts stay the same.
      names: [at >= newest && at < oldest ? 'a' : 'b', ...(random.chance(0.1) ? ['c'] : [])],
      ...(at > 0 && random.chance(0.1) && { failure: new Failure('snapshot-unproven', 'cut') }),
    }));
    const history = historyOf(engines);
    const expected = history.keys[engines.findIndex(({ names, failure }) => names.includes('a') && !failure)];
    const result = await searchSecret(history, 'secret/a');
    expect({ round, key: 'secret' in result ? result.secret.backup : undefined }).toEqual({
      round,
      key: expected,
    });
    expect(new Set(history.opened).size).toBe(history.opened.length);
  }
});

test.each([
  ['secret/other', 'is a secret, not a folder'],
  ['apps/ssh', 'of type ssh'],
  ['apps', 'only the beginning of the path'],
])('%s is refused without opening every backup: %s', async (path, message) => {
  const history = historyOf(times(100, FULL));
  expect(await searchFolder(history, path)).toMatchObject({
    miss: {
      failure: {
        message: expect.stringContaining(message),
        hint: expect.stringContaining('69 other backups were not read'),
      },
    },
  });
  expect(history.opened).toHaveLength(31);
});

test('RECOVER-5: behind a folder of the same name, the last backup with a secret is found too', async () => {
  const history = historyOf([
    ...times(50, { id: 'old', names: ['app/a', 'other'] }),
    ...times(10, { id: 'old', names: ['app', 'app/a'] }),
    { id: 'old', names: ['app', 'app/a', 'other'] },
  ]);
  expect(await searchSecret(history, 'secret/app')).toMatchObject({ secret: { backup: history.keys[50] } });
});

test.each([
  ['is damaged', { failure: new Failure('snapshot-unproven', 'cut') }],
  ['has this engine at another path', { ...FULL, isElsewhere: true }],
  ['has a later, deleted version of 1 secret', { ...FULL, deleted: FULL.names, rewritten: ['app/b'] }],
])('RECOVER-7: a folder is refused if a newer backup %s', async (reason, newer) => {
  const history = historyOf([newer, FULL]);
  const found = await searchFolder(history, 'secret/app');
  const failure = {
    code: 'object-missing',
    message: expect.stringContaining(reason),
    hint: expect.stringContaining(`--backup=${history.keys[1]}`),
  };
  expect('folder' in found && doubtAboutFolder(found.folder, ['b'], () => true, flagsFor)).toMatchObject(failure);
});

test('RECOVER-8: names that no request can have are kept apart', async () => {
  const names = ['app/a', 'app/../hr', 'app/x\ty'];
  const opened = sandboxOf({ id: 'old', names, deleted: ['app/x\ty'] }, ago(0));
  expect(await readFolder(opened, 'secret/app')).toMatchObject({
    folder: { secrets: [{ name: 'a' }], fileOnly: [{ name: '../hr' }], unreadable: ['../hr'] },
    deletions: new Map(),
  });
});

test('a folder that is too large for one run is refused', async () => {
  await expect(readFolder(sandboxOf(FULL, ago(0)), 'secret', 100)).rejects.toMatchObject({
    hint: 'Recover its folders one at a time.',
  });
});

test.each([
  [{ recursive: true, secretVersion: '1' }, '--secret-version'],
  [{ overwrite: true }, '--overwrite'],
  [{ recursive: true, overwrite: true, file: 'a' }, '--overwrite'],
])('the flags %j are refused', (flags, name) => {
  expect(() => requireRecoverFlags(flags, { mayBeItem: false })).toThrow(`${name}: works only`);
});
