import { describe, expect, test } from '@jest/globals';
import { Job, StatefulSet } from '../../../kube/kinds.ts';
import type { OperatorFixture } from '../../testing/operator-fixture.ts';
import { BACKUP, change, find, KEY, searched } from './testing/searches.ts';
import { CHOSEN_BACKUP, condition, expectWaiting, failure, reason } from './testing/waiting.ts';

describe('INIT-4: a backup from after the creation of the cluster', () => {
  const FRESH = { verified: { ...BACKUP, started: '2026-12-18T09:30:00Z' } };

  test('makes it wait until the user names that backup', async () => {
    const kube = await searched(FRESH);
    expectWaiting(kube, 'SourceInUse', `${CHOSEN_BACKUP}=${KEY}`);
    change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: KEY } } });
    await find(kube, FRESH);
    expect(kube.get(Job, 'bao-find')?.spec?.template.spec?.containers[0]?.args).toContain(KEY);
    await find(kube, FRESH, 'bao-find-1');
    expect(reason(kube)).toBe('Restoring');
  });

  const LAST = { verified: { ...BACKUP, key: 'last.snap', started: '2026-12-18T09:31:00Z' } };
  async function confirm(kube: OperatorFixture, report: typeof FRESH): Promise<OperatorFixture> {
    change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: report.verified.key } } });
    await find(kube, report);
    return kube;
  }

  test('does not hide a last backup that the old cluster has made since the message', async () => {
    const kube = await confirm(await searched(FRESH), FRESH);
    expect(kube.get(Job, 'bao-find-1')?.spec?.template.spec?.containers[0]?.args).toContain('latest');
    await find(kube, LAST, 'bao-find-1');
    expectWaiting(kube, 'SourceInUse', `${CHOSEN_BACKUP}=last.snap`);
    await confirm(kube, LAST);
    expect(kube.get(StatefulSet, 'bao')).toBeUndefined();
    await find(kube, LAST, 'bao-find-1');
    expect(condition(kube)?.message).toBe('starting the first member for last.snap');
  });

  test('is restored if the later one is damaged, or if the spec names it too', async () => {
    const kube = await confirm(await searched(FRESH), FRESH);
    await find(kube, failure('snapshot-unproven'), 'bao-find-1');
    const named = await confirm(await searched(FRESH, { initFrom: { source: { key: KEY } } }), FRESH);
    expect([reason(kube), reason(named)]).toEqual(['Restoring', 'Restoring']);
  });

  test('is restored although the store marks it as discarded', async () => {
    const kube = await confirm(await searched(FRESH), FRESH);
    await find(kube, { verified: { ...FRESH.verified, discarded: { restored: 'old.snap' } } }, 'bao-find-1');
    expect(reason(kube)).toBe('Restoring');
  });

  test('is not confirmed by the annotation in an export of an earlier cluster', async () => {
    const kube = await searched(FRESH);
    change(kube, { metadata: { annotations: { 'openbao.org/init-from-earlier': 'old.snap' } } });
    await find(kube, FRESH);
    expect(kube.get(Job, 'bao-find')?.spec?.template.spec?.containers[0]?.args).toContain('latest');
    expect(reason(kube)).toBe('SourceInUse');
  });

  test('names the annotation if that is mistyped', async () => {
    const kube = await searched(FRESH);
    change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: 'typo' } } });
    await find(kube, failure('object-missing'));
    expectWaiting(kube, 'SourceUnusable', `the annotation ${CHOSEN_BACKUP} selects the backup`);
  });

  test('is restored into an isolated cluster', async () => {
    expect(reason(await searched(FRESH, { network: { isolated: true } }))).toBe('Restoring');
  });
});
