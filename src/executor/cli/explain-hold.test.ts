import { expect, test } from '@jest/globals';
import type { Settings } from '../../api/settings.ts';
import { explainHold } from './explain-hold.ts';

const held = {
  reason: 'EntriesLost',
  message: 'new.snap: has 1 entry',
  key: 'new.snap',
  lastGood: 'good.snap',
} as const;

test.each<[string, Settings, string]>([
  [
    'in Kubernetes',
    { jobName: 'bao-backup-1', namespace: 'prod', cluster: 'bao' },
    'kubectl annotate openbaocluster bao --namespace=prod --overwrite openbao.org/accepted-backup=new.snap',
  ],
  [
    'with a configuration file',
    { config: '/etc/bao.yaml' },
    'write into /etc/bao.yaml: accepted-backup: new.snap',
  ],
  ['on the command line', {}, 'add --accepted-backup=new.snap, or set BACKUP_ACCEPTED, from now on'],
])('%s a hold explains how to accept it there', (_where, settings, how) => {
  expect(explainHold(held, settings)).toContain(how);
});

test('a hold names the good backup, and whether others are deleted', () => {
  expect(explainHold(held, {})).toContain('no backup is deleted');
  expect(explainHold(held, {}, false)).not.toContain('no backup is deleted');
  expect(explainHold(held, {}, false)).toContain('recover it from good.snap');
});

test('the key is one word in the command', () => {
  expect(explainHold({ ...held, key: 'a b/$(x).snap' }, {})).toContain(`'--accepted-backup=a b/$(x).snap'`);
});

test('a key that accepts something else is named', () => {
  const expected = 'accepted-backup is old.snap now, which does not cover this.';
  expect(explainHold(held, { acceptedBackup: 'old.snap' })).toContain(expected);
  expect(explainHold(held, {})).not.toContain('does not cover');
});
