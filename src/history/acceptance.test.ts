import { expect, test } from '@jest/globals';
import { acceptsBackup, isAccepted } from './acceptance.ts';

const key = (day: number, id: string, folder = 'ns/bao'): string =>
  `${folder}/202701${day}T000000.000Z-scheduled-${id.repeat(8)}.snap`;
const predecessor = key(15, 'a');
const newest = key(20, 'b');

test.each<[string, string | undefined, boolean, boolean]>([
  ['the newest backup', newest, true, true],
  ['a backup that was deleted since', key(17, 'b'), true, true],
  ['a key under the prefix of a copied bucket', key(20, 'b', 'old/ns/bao'), true, true],
  ['the backup with the data itself', predecessor, false, false],
  ['an older backup of the current cluster', key(12, 'b'), false, true],
  ['an older backup of the predecessor', key(12, 'a'), false, false],
  ['a key after the newest backup', key(21, 'b'), false, false],
  ['a key of another cluster name', key(17, 'b', 'ns/other'), false, false],
  ['a key with an unknown cluster ID', key(17, '0'), false, false],
  ['a word', 'yes', false, false],
  ['nothing', undefined, false, false],
])(
  'accepting %s covers a loss or a predecessor only if the key is valid for it',
  (_what, accepted, acceptsLoss, acceptsPredecessor) => {
    const current = { accepted, newest, clusterIds: ['bbbbbbbb-0000'] };
    expect(isAccepted(predecessor, current)).toBe(acceptsLoss);
    expect(acceptsBackup(accepted, newest)).toBe(acceptsPredecessor);
  },
);

test('nothing is accepted before the new cluster has a backup', () => {
  expect(acceptsBackup(predecessor, '')).toBe(false);
});
