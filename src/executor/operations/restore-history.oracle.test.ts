import { expect, test } from '@jest/globals';
import { forAll, oracleTimeout, Random } from '../../base/testing/oracle.ts';
import { checkLife } from '../testing/check-life.ts';

const STEPS = 14;

test(
  'after any backups, restores, rebuilds, prunes and copies, the backup of the live data is kept, and latest gives or names it',
  async () => {
    expect(await forAll(25, (random) => checkLife(random, STEPS))).toBeGreaterThan(0);
  },
  oracleTimeout(),
);

// Other steps or policies in the model give these seeds other histories.
test.each([
  ['three clusters, and the first is restored', 75],
  ['a cluster with only pre-restore backups is restored', 94],
  ['the same, and it is rebuilt afterwards', 1723],
  ['the record is beside a backup that the copy would delete', 97],
  ['the source has missed a restore of another cluster', 1198],
  ['the copy has missed the backups of two clusters', 2060],
  ['a rebuilt cluster is chosen by restoring its own backup', 2285],
  ['a third cluster is restored while two are undecided', 2312],
  ['an ID returns by a restore from the copy', 2499],
  ['a refusal offers no backup of the cluster that was restored last', 3018825428],
])('a rare history: %s', async (_history, seed) => {
  await expect(checkLife(new Random(seed), STEPS)).resolves.toBeUndefined();
});
