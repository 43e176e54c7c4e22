import { merge, SMALLEST } from '../../src/api/testing/examples.ts';
import type { Rule } from './member-rules.ts';

/** The smallest cluster, with these changes of `spec.backup`. */
export const backup = (changes: unknown): unknown => merge(SMALLEST, { spec: { backup: changes } });

/** The rules for which backups are kept, and for their pods. */
export const BACKUP_RULES: readonly Rule[] = [
  ['count', backup({ retention: { maxCount: 0 } }), backup({ retention: { maxCount: -1 } }), 'equal to 0'],
  ['age in months', backup({ retention: { maxAge: '180d' } }), backup({ retention: { maxAge: '6m' } }), 'not months'],
  ['age', backup({ retention: { maxAge: '168h' } }), backup({ retention: { maxAge: '-1h' } }), 'like 168h'],
  [
    'calendar',
    backup({ retention: { keep: { daily: 0, yearly: 1 } } }),
    backup({ retention: { keep: { daily: 0 } } }),
    'keeps no backup',
  ],
  [
    'pin',
    backup({
      retention: { minAge: '72h', pinned: ['a/b/20261218T030000.123Z-manual-1a2b3c4d.snap', 'kqzmtbxw'] },
    }),
    backup({ retention: { pinned: ['latest'] } }),
    'is not the key or ID of a backup',
  ],
  [
    'prefix',
    backup({ target: { pathPrefix: 'prüfung/a b' } }),
    backup({ target: { pathPrefix: 'prod\n' } }),
    'has a line break',
  ],
  [
    'name of the bucket',
    backup({ target: { bucket: 'b' } }),
    backup({ target: { bucket: 'b\r' } }),
    'has a line break',
  ],
  ['timeout', backup({ timeout: '1h30m' }), backup({ timeout: '90' }), 'is not a duration'],
  [
    'variables of backups',
    backup({
      env: [
        { name: 'BACKUP_MIN_RATE', value: '0' },
        { name: 'KEY', valueFrom: { secretKeyRef: { name: 'keys', key: 'one' } } },
      ],
    }),
    backup({ env: [{ name: 'BACKUP_BUCKET', value: 'other' }] }),
    'the operator sets this variable itself: leave it out, and use the fields of spec.backup',
  ],
  [
    'a variable has one value',
    backup({ env: [{ name: 'A', value: '1' }] }),
    backup({
      env: [
        { name: 'A', value: '1' },
        { name: 'A', value: '2' },
      ],
    }),
    'spec.backup.env: duplicate entries for key [name="A"]',
  ],
  [
    'tolerations of backups',
    backup({ tolerations: [{ operator: 'Exists' }, { key: 'a', value: 'b', effect: 'NoSchedule' }] }),
    backup({ tolerations: [{ effect: 'NoSchedule' }] }),
    'set operator to Exists, or set key',
  ],
];
