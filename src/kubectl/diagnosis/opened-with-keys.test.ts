import { expect, test } from '@jest/globals';
import { OPENED_WITH_KEYS } from '../../health/opened-with-keys.ts';
import { changedCluster, stateOf } from '../testing/states.ts';
import { overviewOf } from './overview.ts';

function overviewWith(annotations: Record<string, string>) {
  const cluster = changedCluster({ external: { sealType: 'shamir' } }, { annotations });
  const spec = { ...(cluster.spec as object), external: { addresses: ['http://openbao-internal:8200'] } };
  return overviewOf(stateOf('prod', { cluster: { ...cluster, spec } }));
}

test('a rehearsal with unseal keys shows at once, before the operator has put it into the status', () => {
  expect(JSON.stringify(overviewWith({}).hints)).toContain('No backup has been opened yet');

  const opened = { time: '2027-01-01T03:00:00.000Z', backup: 'last-night.snap', level: 4 };
  const { backups, hints } = overviewWith({ [OPENED_WITH_KEYS]: JSON.stringify(opened) });
  expect(backups?.openedWithKeys).toEqual(opened);
  expect(JSON.stringify(hints)).not.toContain('No backup has been opened yet');
});
