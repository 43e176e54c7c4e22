import { expect, test } from '@jest/globals';
import { isOtherLog } from './raft-log.ts';

const at = (index: number, term: number, membersIndex: number, members: string) => ({
  raft: { index, term, membersIndex, members: members.split(' ') },
});

// The figures are those of OpenBao 2.4.0.
test.each([
  ['a clone', at(33, 3, 1, 'a'), at(45, 4, 1, 'x'), true],
  ['the cluster after its clone', at(45, 4, 1, 'x'), at(34, 3, 1, 'a'), true],
  ['a clone of three', at(95, 3, 30, 'a b c'), at(109, 6, 36, 'x y z'), true],
  ['peers.json with a new address', at(143, 9, 1, 'a'), at(149, 10, 1, 'x'), true],
  ['new servers with the old names', at(137, 7, 1, 'a'), at(150, 3, 1, 'a'), true],
  ['a clone that has grown', at(34, 3, 1, 'a'), at(49, 4, 48, 'x y'), false],
  ['a rollback', at(95, 3, 1, 'a'), at(107, 4, 1, 'a'), false],
  ['two more members', at(107, 4, 1, 'a'), at(112, 4, 111, 'a b c'), false],
  ['all members replaced', at(112, 4, 111, 'a b c'), at(137, 7, 136, 'd e f'), false],
  ['peers.json with one survivor', at(137, 7, 136, 'd e f'), at(143, 9, 1, 'd'), false],
  ['a manifest of an earlier release', { raft: { index: 33, term: 9 } }, at(45, 4, 1, 'x'), false],
])(
  'whether two snapshots are of different logs is decided alike in either order for %s',
  (_what, one, other, expected) => {
    expect([isOtherLog(one, other), isOtherLog(other, one)]).toEqual([expected, expected]);
  },
);
