import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { describeArchive } from '../../src/archive/manifest.ts';
import { verifyStream } from '../../src/archive/verify-stream.ts';
import { isOtherLog, sharesNoMember } from '../../src/history/raft-log.ts';
import { initialize, start, stop, write } from './actions.ts';
import { Comparison } from './comparison.ts';
import { MEMBERS, type Name, OTHER } from './servers.ts';

const [FIRST, SECOND, THIRD] = MEMBERS;
const snapshot = (at: Name) => ({ type: 'snapshot', at }) as const;
const restore = (at: Name) => ({ type: 'restore', at, snapshot: 0, isForced: false }) as const;

test('snapshots of real servers and of the fake show a clone, and no change of one cluster looks like one', async () => {
  await using both = await Comparison.create();
  const leader = (): Name => MEMBERS.find((name) => both.fake.facts[name].state === 'active') ?? FIRST;
  await both.step(initialize(FIRST, 'k1'), initialize(OTHER, 'k1'), write(FIRST, 'secret', 'a', 1));
  await both.step(snapshot(FIRST));
  await both.step(restore(OTHER), restore(FIRST));
  await both.step(snapshot(OTHER), snapshot(FIRST), stop(OTHER));
  // A restart, two more members, and the first one's removal.
  await both.step(stop(FIRST), start(FIRST, 'k1'));
  await both.step(start(SECOND, 'k1'), start(THIRD, 'k1'));
  await both.step(snapshot(leader()));
  await both.step(stop(FIRST));
  await both.step({ type: 'remove peer', at: leader(), peer: FIRST });
  await both.step(snapshot(leader()));

  for (const taken of Object.values(both.snapshots)) {
    const archives = await Promise.all(taken.map(({ archive }) => verifyStream(Readable.from([archive]))));
    const [first, clone, ...later] = archives.map((archive) => describeArchive(archive, 'static'));
    if (first === undefined || clone === undefined) throw new Error('a snapshot is missing');
    const own = [first, ...later];
    expect(own.flatMap((one) => own.filter((other) => isOtherLog(one, other)))).toEqual([]);
    expect(own.slice(0, 2).map((one) => isOtherLog(one, clone))).toEqual([true, true]);
    expect(later.map((one) => sharesNoMember(first, one))).toEqual([false, false, true]);
    expect(later.map(({ raft }) => raft.membersIndex === first.raft.membersIndex)).toEqual([true, false, false]);
  }
});
