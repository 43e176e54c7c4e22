import { expect, test } from '@jest/globals';
import { specOf } from '../../api/cluster/resource.ts';
import { withSafeDefaults } from './safe-defaults.ts';

const target = { bucket: 'backups' };
const BACKED_UP = { status: { backup: { lastSuccess: { key: 'a.snap' } } } } as never;
const resolved = (spec: object, cluster = BACKED_UP) => withSafeDefaults(specOf({ spec }), cluster);

test.each([
  [{}, [true, true]],
  [{ upgrade: { rehearse: false } }, [true, false]],
  [{ upgrade: { preUpgradeSnapshot: false } }, [false, false]],
  [{ upgrade: { preUpgradeSnapshot: false, rehearse: true } }, [false, true]],
  [{ unseal: { type: 'pkcs11', config: { lib: '/lib.so' } } }, [true, false]],
  [{ backup: undefined }, [undefined, undefined]],
  [{ external: { addresses: ['https://bao:8200'] }, backup: { target, jwtAuthRole: 'r' } }, [undefined, undefined]],
])('UPG-7: with %j, whether an upgrade is backed up and rehearsed first is %j', (spec, expected) => {
  const { preUpgradeSnapshot, rehearse } = resolved({ backup: { target }, ...spec }).upgrade;
  expect([preUpgradeSnapshot, rehearse]).toEqual(expected);
});

test.each([
  [undefined, { schedule: '0 5 * * 0' }],
  [{ secretPath: 'secret/canary' }, { secretPath: 'secret/canary', schedule: '0 5 * * 0' }],
  [{ schedule: '0 6 * * *' }, { schedule: '0 6 * * *' }],
  [{ afterBackups: 3 }, { afterBackups: 3 }],
  [{ schedule: '0 6 * * *', afterBackups: 3, suspend: true }, { suspend: true }],
])('UPG-7: the rehearsals %j run as %j', (rehearsal, expected) => {
  expect(resolved({ backup: { target, ...(rehearsal && { rehearsal }) } }).backup?.rehearsal).toEqual(expected);
});

test('no rehearsal is scheduled before the first backup, or for external servers', () => {
  expect(resolved({ backup: { target } }, {} as never).backup?.rehearsal).toEqual({});
  const external = { external: { addresses: ['https://bao:8200'] }, backup: { target, jwtAuthRole: 'r' } };
  expect(resolved(external).backup?.rehearsal).toBeUndefined();
});
