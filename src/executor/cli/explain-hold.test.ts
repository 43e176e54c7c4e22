import { expect, test } from '@jest/globals';
import type { Settings } from '../../api/settings.ts';
import { shortId } from '../../archive/short-id.ts';
import type { Hold } from '../../history/retention-holds.ts';
import { backup } from '../testing/backups.ts';
import { explainHold } from './explain-hold.ts';

const explain = (...args: Parameters<typeof explainHold>): string => String(explainHold(...args));

const held = {
  reason: 'EntriesLost',
  message: 'new.snap: has 1 entry',
  key: 'new.snap',
  lastGood: 'good.snap',
  losses: [{ what: 'the entry', backup: 'good.snap' }],
} satisfies Hold;

test.each<[string, Settings, string]>([
  [
    'in Kubernetes',
    { jobName: 'bao-backup-1', namespace: 'prod', cluster: 'bao' },
    'kubectl annotate --overwrite openbaocluster bao openbao.org/accepted-backup=new.snap --namespace=prod',
  ],
  ['with a configuration file', { config: '/etc/bao.yaml' }, 'write into /etc/bao.yaml: accepted-backup: new.snap'],
  ['on the command line', {}, 'add --accepted-backup=new.snap to the next backup, or set BACKUP_ACCEPTED for it'],
])('%s a hold explains how to accept it there', (_where, settings, how) => {
  expect(explain(held, settings)).toContain(how);
});

test('a hold names the good backup, and whether others are deleted', () => {
  expect(explain(held, {})).toContain('no backup is deleted');
  expect(explain(held, {}, false)).not.toContain('no backup is deleted');
  expect(explain(held, {}, false)).toContain('last in backup good.snap');
});

test('a good backup in the folder of another cluster keeps its full name, since its ID is not found here', () => {
  const { key } = backup(0);
  const lastGood = `elsewhere/${backup(1000).key}`;
  const text = explain({ ...held, key, lastGood, losses: [{ what: 'it', backup: lastGood }] }, {});
  expect(text).toContain(`last in backup ${lastGood}`);
  expect(text).toContain(`compare ${lastGood} ${shortId(key)}`);
});

test('the key is one word in the command', () => {
  expect(explain({ ...held, key: 'a b/$(x).snap' }, {})).toContain(`'--accepted-backup=a b/$(x).snap'`);
});

test('a key that accepts something else is named', () => {
  const expected = 'accepted-backup is old.snap now, which does not cover this.';
  expect(explain(held, { acceptedBackup: 'old.snap' })).toContain(expected);
  expect(explain(held, {})).not.toContain('does not cover');
});

test('a hold gives the command that shows the loss, with IDs and only the flags that compare takes', () => {
  const lastGood = backup(1).key;
  const key = backup(0).key;
  const text = explain({ ...held, key, lastGood, losses: [{ what: 'it', backup: shortId(lastGood) }] }, {}, true, {
    bucket: 'b',
    maxCount: '2',
  });
  expect(text).toContain(`backup-executor compare ${shortId(lastGood)} ${shortId(key)} --bucket=b --seal-file=FILE`);
  expect(text).toContain(`--accepted-backup=${key}`);
});

test('compare needs a seal file, unless the seal is Shamir', () => {
  expect(explain(held, {})).toContain('--seal-file=FILE');
  expect(explain({ ...held, isShamir: true }, {})).not.toContain('--seal-file');
});
