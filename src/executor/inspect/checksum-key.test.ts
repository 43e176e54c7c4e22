import { expect, test } from '@jest/globals';
import { sealIn } from '../../sandbox/seal-configuration.ts';
import { requireChecksumKey } from './checksum-key.ts';

const TWO_KEYS = { sealKeyId: 'new', rootKeyId: 'old' };
const staticSeal = (options: object) => sealIn({ seal: { static: options } });

test('a backup with two keys fails with a seal that has only the earlier one', () => {
  const seal = staticSeal({ current_key_id: 'old' });
  expect(() => requireChecksumKey(TWO_KEYS, { seal, env: {} })).toThrow(/signed with seal key new,/);
});

test.each<[object, Record<string, string>]>([
  [{ current_key_id: 'new', previous_key_id: 'old' }, {}],
  [{ current_key_id: 'old', previous_key_id: 'new' }, {}],
  [{ previous_key_id: 'old' }, { BAO_STATIC_SEAL_CURRENT_KEY_ID: 'new' }],
  [{ current_key_id: 'file:///id', previous_key_id: 'old' }, {}],
])('a backup with two keys passes with the seal %j and the variables %j', (options, env) => {
  expect(() => requireChecksumKey(TWO_KEYS, { seal: staticSeal(options), env })).not.toThrow();
});

test.each([undefined, sealIn({ seal: { transit: {} } })])('the seal %j has no IDs to check', (seal) => {
  expect(() => requireChecksumKey(TWO_KEYS, { seal, env: {} })).not.toThrow();
});
