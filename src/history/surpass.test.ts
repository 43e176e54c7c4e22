import { expect, test } from '@jest/globals';
import type { BackupManifest } from '../archive/manifest.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { forAll, oracleTimeout } from '../base/testing/oracle.ts';
import { countSurpassing, surpasses } from './order.ts';

/** The rule as decision 7 states it. */
function isNewer(one: BackupManifest, other: BackupManifest): boolean {
  const further = one.raft.index - other.raft.index || one.raft.term - other.raft.term;
  const later = one.started.getTime() - other.started.getTime();
  return further === 0 && later === 0 ? one.key > other.key : further >= 0 && later >= 0;
}

test(
  'counting by sorting equals comparing all pairs, with ties and a log that goes back',
  async () => {
    await forAll(50, (random) => {
      const backups = random
        .list(0, 30, () => ({
          started: new Date(random.int(0, 6)),
          raft: { index: random.int(0, 6), term: random.int(1, 2) },
        }))
        .map((changes, at) => aManifest({ ...changes, key: String(at) }));
      const countBy = (rule: typeof surpasses): number[] =>
        backups.map((each) => backups.filter((other) => rule(other, each)).length);
      const counts = countSurpassing(backups);
      expect(backups.map((each) => counts.get(each))).toEqual(countBy(isNewer));
      expect(countBy(surpasses)).toEqual(countBy(isNewer));
    });
  },
  oracleTimeout(),
);
