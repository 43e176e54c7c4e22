import { describe, expect, test } from '@jest/globals';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { disksOfCluster } from '../../model/disks.ts';
import { describeAttention } from '../render/attention.ts';
import { changedCluster, stateOf } from '../testing/states.ts';
import { overviewOf } from './overview.ts';

const { now } = stateOf('prod');
const ago = (minutes: number): string => new Date(now.getTime() - minutes * 60_000).toISOString();
/** Made an hour ago. The cluster was created ten minutes ago. */
const KEY = `team/prod/${ago(60).replace(/[-:]/g, '')}-manual-56153d23.snap`;

type Phase = 'Bound' | 'Released' | 'Available';

function volume(name: string, member: string, [created, phase, since = 5]: [number, Phase, number?], more = {}) {
  const { namespace } = stateOf('prod').cluster.metadata;
  const claimRef = { namespace, name: `data-${member}`, uid: phase === 'Available' ? undefined : 'claim' };
  return {
    metadata: { name, creationTimestamp: ago(created), ...more },
    spec: { claimRef, persistentVolumeReclaimPolicy: 'Retain', capacity: { storage: '1Gi' } },
    status: { phase, lastPhaseTransitionTime: ago(since) },
  };
}

const condition = (type: string, reason: string, status = 'True') => ({
  type,
  status,
  reason,
  message: reason,
  lastTransitionTime: ago(5),
});
const stalled = (reason: string, more: object = {}) => ({ conditions: [condition('Stalled', reason)], ...more });
const backupAhead = (raftIndex: number) =>
  stalled('BackupAhead', {
    diskCheck: { result: 'BackupAhead', raftIndex, hasLed: true, backup: { key: KEY, raftIndex: 104 } },
  });

function overview(status: object, volumes: readonly object[] | 'forbidden', age = 10) {
  const changed = { ...status, backup: { lastSuccess: undefined, ...(status as ClusterStatus).backup } };
  const cluster = changedCluster(changed, { creationTimestamp: ago(age) });
  const disks = volumes === 'forbidden' ? volumes : disksOfCluster(cluster, volumes as never);
  return overviewOf(stateOf('prod', { cluster, disks }));
}

/** What each printed command does, in their order. */
function choices(...args: Parameters<typeof overview>): string[] {
  return overview(...args)
    .attention.flatMap(({ commands }) => commands)
    .map((command) => {
      const disks = [...command.matchAll(/"volumeName":"([^"]+)"/g)].map(([, name]) => name);
      if (disks.length > 0) return `start from ${disks.join()}`;
      return /accept-disks|delete openbaocluster|openbao \w+|get pv$/.exec(command)?.[0] ?? command;
    });
}

const RETIRED = volume('retired', 'prod-0', [600, 'Released', 30]);
const GREEN = volume('green', 'prod-green-0', [40, 'Bound']);

describe('a backup of other members', () => {
  test('is not called newer, and comes after disks that were created since', () => {
    const { attention } = overview(backupAhead(372), [RETIRED, GREEN]);
    expect(choices(backupAhead(372), [RETIRED, GREEN])).toEqual(['accept-disks', 'delete openbaocluster']);
    expect(JSON.stringify(attention)).not.toContain('newer');
    expect(attention.filter(({ says }) => says.includes('give up the writes that only'))).toHaveLength(2);
    expect(describeAttention(attention, now).join('\n')).toContain(
      '- retired of prod-0: created 10 h ago, released 30 min ago',
    );
  });

  test('comes first if it has the higher index, after the disk that may be later still', () => {
    const volumes = [volume('copy', 'prod-0', [20, 'Bound']), volume('right', 'prod-0', [600, 'Released', 30])];
    expect(choices(backupAhead(90), volumes)).toEqual(['start from right', 'delete openbaocluster', 'accept-disks']);
  });

  test('is followed by no advice to back up', () => {
    const conditions = [...backupAhead(372).conditions, condition('BackupHealthy', 'Late', 'False')];
    expect(choices({ ...backupAhead(372), conditions }, [])).not.toContain('openbao backup');
    expect(choices({ conditions: conditions.slice(1) }, [])).toContain('openbao backup');
  });
});

describe('a lost quorum', () => {
  const used = volume('retired', 'prod-0', [600, 'Bound']);

  test('of a retired disk leads to the disk of the other set first', () => {
    const green = volume('green', 'prod-green-0', [40, 'Available']);
    expect(choices(stalled('QuorumLost'), [used, green])).toEqual(['start from green', 'openbao rescue']);
  });

  test('of the only disk that was freed leads to all disks of its set', () => {
    const others = [1, 2].map((index) => volume(`other-${index}`, `prod-${index}`, [601, 'Released']));
    expect(choices(stalled('QuorumLost'), [used, ...others])[0]).toBe('start from retired,other-1,other-2');
  });

  test("of the cluster's own data names the disk of a predecessor, and does not lead to it", () => {
    const volumes = [volume('own', 'prod-0', [9, 'Bound']), volume('old', 'prod-green-0', [600, 'Available'])];
    expect(choices(stalled('QuorumLost'), volumes)).toEqual(['openbao rescue']);
    expect(overview(stalled('QuorumLost'), volumes).attention[0]?.unusedDisks).toMatchObject([{ volume: 'old' }]);
  });
});

test('after the loss of all claims, their retained disks come before the backup', () => {
  const status = stalled('DataMissing', { backup: { lastSuccess: { key: KEY, time: ago(60) } } });
  const volumes = [volume('last', 'prod-0', [500, 'Released']), volume('old', 'prod-green-0', [550, 'Released', 490])];
  expect(choices(status, volumes, 600)).toEqual(['start from last', 'delete openbaocluster']);
});

test('disks that no seal key opens are not given up before the unused ones are named', () => {
  const unusableSecrets = [{ field: 'spec.unseal', name: 'prod-unseal-key', exists: true }];
  const { attention } = overview(stalled('NeedsAttention', { unusableSecrets, leader: undefined }), [RETIRED, GREEN]);
  expect(attention.flatMap((advice) => advice.unusedDisks ?? [])).toMatchObject([{ volume: 'retired' }]);
});

describe('a cluster that came back empty beside a green disk', () => {
  const volumes = [volume('empty', 'prod-0', [9, 'Bound']), volume('green', 'prod-green-0', [400, 'Available'])];
  const undecided = {
    conditions: [condition('PredecessorBackups', 'Undecided')],
    backup: { predecessor: { backup: KEY, count: 1, time: ago(60) } },
  };

  test('offers that disk before the restore', () => {
    expect(choices(undecided, volumes).slice(0, 2)).toEqual(['start from green', 'openbao restore']);
  });

  test('only names a disk that a person has set aside', () => {
    const aside = volume('green', 'prod-green-0', [400, 'Released'], {
      annotations: { 'openbao.org/set-aside': 'true' },
    });
    expect(choices(undecided, [aside])[0]).toBe('openbao restore');
    expect(overview(undecided, [aside]).attention[0]?.unusedDisks).toMatchObject([{ isSetAside: true }]);
  });

  test('says so if it may not look', () => {
    expect(choices(undecided, 'forbidden').slice(0, 2)).toEqual(['get pv', 'openbao restore']);
  });

  test('still notes the disk after the restore, for a month', () => {
    const noted = (age: number, all = volumes) =>
      overview({}, all, age).hints.flatMap((hint) => hint.unusedDisks ?? []);
    expect(overview({}, volumes).state).toBe('healthy');
    expect(noted(10)).toMatchObject([{ volume: 'green', state: 'freed' }]);
    expect(noted(45_000, [volume('green', 'prod-green-0', [50_000, 'Available'])])).toEqual([]);
  });
});

test('a cluster on the right disk does not note the retired one', () => {
  expect(overview({}, [RETIRED, GREEN]).hints.flatMap((hint) => hint.unusedDisks ?? [])).toEqual([]);
});

test('a bound disk is unused if only the other set has members, and a disk that is being deleted is none', () => {
  const deleted = volume('deleted', 'prod-1', [50, 'Released']);
  deleted.spec.persistentVolumeReclaimPolicy = 'Delete';
  const volumes = [
    volume('blue', 'prod-0', [600, 'Bound']),
    GREEN,
    deleted,
    volume('other', 'other-0', [1, 'Released']),
  ];
  expect(disksOfCluster(stateOf('prod').cluster, volumes as never, ['prod-0'])).toMatchObject({
    used: [{ volume: 'blue' }],
    unused: [{ volume: 'green', state: 'bound' }],
  });
});
