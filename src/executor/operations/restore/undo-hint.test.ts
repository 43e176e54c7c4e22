import { expect, test } from '@jest/globals';
import { Failure } from '../../../base/failure.ts';
import { STILL_SEALED } from '../../../openbao/wait-until-restored.ts';
import { backup, NOW, repositoryIn, storeWith } from '../../testing/backups.ts';
import { startRecord } from './records.ts';
import { addUndoHint } from './track.ts';

const { signal } = new AbortController();
const PLAN = { backup: { key: 'a/b/restored.snap' }, steps: { kinds: [], lines: [] } };
const unsettled = (state: string, reason?: string): Failure =>
  new Failure('restore-unsettled', `https://a: ${state}`, { reason });

test('the undo says what to do if servers stay sealed', () => {
  expect(addUndoHint(unsettled('is sealed', STILL_SEALED), 'undo', {}, PLAN).hint).toMatch(
    /To undo: undo\n.*initialize empty servers/,
  );
  expect(addUndoHint(unsettled('is a standby'), 'undo', {}, PLAN).hint).toMatch(/To undo: undo$/);
});

test('a backup from before an earlier restore is not offered as the undo', async () => {
  const saved = { ...backup(8), kind: 'pre-restore' as const };
  const store = storeWith(saved);
  const clusterId = saved.cluster.id;
  const hint = async (): Promise<string | undefined> => {
    const { replaced } = await startRecord(repositoryIn(store), { restored: 'restored', time: NOW }, signal, {
      clusterId,
    });
    return addUndoHint(unsettled('is down'), undefined, replaced, PLAN).hint;
  };
  expect(await hint()).toContain(`To undo: restore ${saved.key}`);
  const second = await hint();
  expect(second).toContain('was not backed up');
  expect(second).not.toContain('To undo');
});

test('the backup that was just restored is not offered as the undo, even from another prefix', () => {
  const { hint } = addUndoHint(
    unsettled('is down'),
    undefined,
    { key: 'a/b/restored.snap' },
    { ...PLAN, backup: { key: 'copy/a/b/restored.snap' } },
  );
  expect(hint).toMatch(/was not backed up: the last backup is the one that was restored\.$/);
});
