import { expect, test } from '@jest/globals';
import { describeKeyChanges, stepsForKeys } from '../../api/key-changes.ts';
import { field } from '../../archive/testing/entries.ts';
import { keyChangesOf, type KeySides } from './key-changes.ts';

/** What a server has written. Each number stands for the ciphertext of one write. */
interface Data {
  readonly sealType: string;
  readonly clusterId?: string;
  readonly sealKeyId?: string;
  readonly root?: number;
  readonly unseal?: number;
  readonly recovery?: number;
  readonly threshold?: number;
  readonly term?: number;
}

function sideOf({ sealType, clusterId = 'a', sealKeyId, ...data }: Data) {
  const { root = 1, unseal, recovery, threshold = 3, term = 1 } = data;
  const sealed = (write: number): Buffer =>
    Buffer.concat([field(1, `write ${write}`), ...(sealKeyId ? [field(5, field(3, sealKeyId))] : [])]);
  const entries = new Map([
    ['core/hsm/barrier-unseal-keys', sealed(root)],
    ['core/root-key', Buffer.from([0, 0, 0, term, 2, Math.random() * 256])],
  ]);
  if (unseal) entries.set('core/shamir-kek', Buffer.from([unseal]));
  if (recovery) {
    const config = { type: 'shamir', secret_shares: 5, secret_threshold: threshold };
    entries.set('core/recovery-key', sealed(recovery));
    entries.set('core/recovery-config', Buffer.from(JSON.stringify(config)));
  }
  return { sealType, clusterId, entries, shares: (unseal ?? recovery) ? `${threshold}/5` : undefined };
}

const SHAMIR: Data = { sealType: 'shamir', unseal: 1 };
const STATIC: Data = { sealType: 'static', sealKeyId: 'k1', recovery: 1 };
const SELF_INIT: Data = { sealType: 'static', sealKeyId: 'k1' };

function sides(backup: Data, since: Partial<Data>, how = ''): KeySides {
  const live = sideOf({ ...backup, ...since });
  return {
    backup: sideOf(backup),
    live: how.includes('unread') ? { ...live, entries: undefined } : live,
    isForced: how.includes('forced'),
  };
}

test.each<[string, Data, Partial<Data>, string, string]>([
  ['nothing', SHAMIR, {}, 'forced', ''],
  ['nothing', STATIC, {}, 'forced', ''],
  ['nothing', SELF_INIT, {}, '', ''],
  ['a rekey', SHAMIR, { root: 2, unseal: 2 }, 'forced', 'UnsealKeys RootKey'],
  ['a new root key', SHAMIR, { root: 2 }, 'forced', 'RootKey'],
  ['a new root key', STATIC, { root: 2 }, '', 'RootKey'],
  ['a new encryption key', SHAMIR, { term: 2 }, '', 'EncryptionKey'],
  ['new recovery keys', STATIC, { recovery: 2 }, '', 'RecoveryKeys'],
  ['the first recovery keys', SELF_INIT, { recovery: 1 }, '', 'RecoveryKeys'],
  ['a new seal key', STATIC, { sealKeyId: 'k2' }, '', 'SealKey RecoveryKeys? RootKey?'],
  ['a new seal key', SELF_INIT, { sealKeyId: 'k2', term: 2 }, '', 'SealKey RootKey? EncryptionKey'],
  [
    'a migration to a key with the same ID',
    STATIC,
    { root: 2, recovery: 2 },
    'forced',
    'SealKey? RecoveryKeys? RootKey?',
  ],
  ['a migration to Shamir', STATIC, { ...SHAMIR, recovery: 0, root: 2 }, 'forced', 'SealKey RecoveryKeys RootKey?'],
  ['another cluster', SHAMIR, { clusterId: 'b' }, 'forced unread', 'UnsealKeys RootKey EncryptionKey'],
  ['another cluster', STATIC, { clusterId: 'b' }, 'unread', 'RecoveryKeys RootKey EncryptionKey'],
  ['another cluster', SELF_INIT, { clusterId: 'b' }, 'unread', 'RootKey EncryptionKey'],
  ['anything', SHAMIR, {}, 'forced unread', 'UnsealKeys? RootKey? EncryptionKey?'],
  ['anything', SHAMIR, {}, 'unread', 'RootKey? EncryptionKey?'],
  ['anything', STATIC, {}, 'unread', 'RecoveryKeys? RootKey? EncryptionKey?'],
  ['another threshold', STATIC, { threshold: 2 }, 'unread', 'RecoveryKeys RootKey? EncryptionKey?'],
])('after %s, a backup with %j and live data with %j, %s: %s', (...[, backup, since, how, expected]) => {
  const keys = keyChangesOf(sides(backup, since, how));
  expect(keys.changes.map(({ key, isCertain }) => key + (isCertain ? '' : '?')).join(' ')).toBe(expected);
  const lines = [...describeKeyChanges(keys), ...stepsForKeys(keys, 'openbao', backup.sealType)];
  expect(lines.length === 0).toBe(expected === '');
  expect(lines.join('\n')).not.toMatch(/undefined|0 of 0/);
});

test('a backup from before a rekey names the keys that apply from now on, and the next rekey', () => {
  const keys = keyChangesOf(sides(SHAMIR, { root: 2, unseal: 2 }, 'forced'));
  expect(describeKeyChanges(keys)).toEqual([
    'The unseal keys of the backup (3 of 5) come back, and the current keys stop working. ' +
      'The servers and all new backups then open only with the keys of the backup.',
    'The root key of the backup comes back.',
  ]);
  expect(stepsForKeys(keys, 'vault', 'shamir')).toEqual([
    'Keep the unseal keys of the backup. If they were retired, use them to make new ones: ' +
      'run vault operator rekey -init -key-shares=SHARES -key-threshold=THRESHOLD, ' +
      'and then once for each key: vault operator rekey',
  ]);
});

test('sys/rotate/root is never advised under a Shamir seal, whose keys OpenBao 2.4 loses with it', () => {
  const stepsFor = (data: Data) => stepsForKeys(keyChangesOf(sides(data, { root: 2 })), 'openbao', data.sealType);
  expect(stepsFor(SHAMIR)).toEqual([expect.stringMatching(/: bao operator rotate-keys$/)]);
  expect(stepsFor(STATIC)).toEqual([expect.stringMatching(/: bao write -f sys\/rotate\/root$/)]);
});

test('unseal keys that go into servers with another seal become the recovery keys', () => {
  const keys = keyChangesOf(sides(SHAMIR, { ...STATIC, unseal: 0, root: 2 }, 'forced'));
  expect(describeKeyChanges(keys)[0]).toMatch(/^The unseal keys of the backup \(3 of 5\) become the recovery keys/);
  expect(stepsForKeys(keys, 'openbao', 'shamir')[0]).toMatch(/rotate-keys -target=recovery$/);
});

test('without a manifest, the entries show that a snapshot is of another cluster', () => {
  const { backup, live } = sides(SHAMIR, { root: 2 });
  const isOther = (info: string) =>
    keyChangesOf({
      backup: {
        ...backup,
        clusterId: undefined,
        entries: new Map(backup.entries).set('core/cluster/local/info', Buffer.from('a')),
      },
      live: { ...live, entries: new Map(live.entries).set('core/cluster/local/info', Buffer.from(info)) },
      isForced: true,
    }).isOtherCluster;
  expect([isOther('a'), isOther('b')]).toEqual([undefined, true]);
});
