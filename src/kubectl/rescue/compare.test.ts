import { describe, expect, jest, test } from '@jest/globals';
import type { ReportedResult } from '../../api/report.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { Failure, sentence } from '../../base/failure.ts';
import { PersistentVolume } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { comparisonData } from './behind.ts';
import { readBucket } from './bucket.ts';
import { CLUSTER_ID, type MemberState, raftFile, Scene } from './testing/scene.ts';

const EMPTY: MemberState = { role: 'empty', unreadyFor: 5 };
const KEY = 'team/bao/20261218T030000.000Z-scheduled-56153d23.snap';
const OTHER_KEY = KEY.replace('T03', 'T04');
const TIME = '2026-12-18T03:00:01.000Z';
const BLUE = ['bao-0', 'bao-1', 'bao-2'];
const GREEN = ['bao-green-0'];
/** The UID of the scene's cluster. */
const OWN = { origin: 'bao' };

const rowOf = (key: string, raftIndex?: number, kind = 'scheduled') => ({
  id: nameOf(key),
  key,
  finished: TIME,
  kind,
  raftIndex,
  marks: [],
});

/** The report on a bucket whose only backup an earlier OpenBaoCluster has made. */
function listing(raft: ReturnType<typeof raftFile>, more: object = {}): ReportedResult {
  const manifest = aManifest({
    key: KEY,
    raft,
    cluster: { id: CLUSTER_ID, name: 'bao' },
    origin: 'earlier',
    ...more,
  });
  const latestManifest: unknown = JSON.parse(JSON.stringify(manifest));
  return { rows: [rowOf(KEY, raft.index)], verdict: { latest: KEY }, latestManifest };
}

/** The survivor has index 100 in term 5, and its members last changed at index 20. */
function sceneWith(report: ReportedResult | Error, survivor: MemberState = {}, cluster: object = {}): Scene {
  const scene = new Scene([EMPTY, survivor, EMPTY], cluster);
  scene.listBucket = () => (report instanceof Error ? Promise.reject(report) : Promise.resolve(report));
  return scene;
}

async function refusal(scene: Scene): Promise<string> {
  const text = await scene.rescue().then(String, (error: unknown) => sentence(error as Failure));
  expect(scene.writes).toEqual([]);
  return text;
}

/** Rescues, and returns what was printed before the question. */
async function question(scene: Scene, flags = {}) {
  let text = '';
  scene.onQuestion = () => void (text = scene.logged.join(' ').replaceAll('\n', ' '));
  const { comparison } = await scene.rescue(flags);
  expect(scene.peers.size).toBe(1);
  return { text, data: comparisonData(comparison) };
}

describe('RESCUE-7: a cluster without a backup in its status', () => {
  /** The survivor's disk is from before a blue/green upgrade, and both disks from before this cluster. */
  function withGreenDisk(scene: Scene): Scene {
    for (const [name, member, created] of [
      ['disk-bao-1', 'bao-1', '01'],
      ['green', 'bao-green-0', '02'],
    ] as const) {
      const claimRef = { namespace: 'team', name: `data-${member}`, uid: name === 'green' ? undefined : 'data-bao-1' };
      scene.put(PersistentVolume, name, { spec: { claimRef } }, { creationTimestamp: `2020-01-${created}T00:00:00Z` });
    }
    return scene;
  }

  test('refuses the disk from before a blue/green upgrade, and names the backup, its disk and each choice', async () => {
    const scene = withGreenDisk(sceneWith(listing(raftFile(6, 222, GREEN, 210))));
    const [cause, ...commands] = (await refusal(scene)).split('\n\n');
    expect(cause).toContain(
      `their data ends at index 100, and the backup ${nameOf(KEY)}, ` +
        'made 2026-12-18 03:00:01 UTC by bao-green-0, has index 222',
    );
    expect(cause).toMatch(/^the survivors may be behind: .*- green of bao-green-0: created \d+ d ago, freed/s);
    expect(commands.map((block) => block.split('\n  ').at(-1))).toEqual([
      'start from green',
      `rescue allowBehind && restore ${KEY}`,
      'rescue allowBehind',
    ]);
  });

  test('refuses beside a later disk of the other set, although that set has made no backup', async () => {
    const scene = withGreenDisk(sceneWith(listing(raftFile(5, 90, BLUE))));
    expect(await refusal(scene)).toMatch(
      /the unused disk green of bao-green-0 may have later writes.*start from green/s,
    );
    expect((await question(scene, { allowBehind: true })).text).toContain('green of bao-green-0: created');
  });

  test.each([
    ['that is ahead', listing(raftFile(5, 101, BLUE)), /has index 101 \(config\)/],
    ['of other members with a lower index', listing(raftFile(5, 15, GREEN, 10)), /by bao-green-0.*other servers/],
    ['of members that were built again', listing(raftFile(2, 90, BLUE, 80)), /other servers/],
    ['from a later term', listing(raftFile(7, 90, BLUE)), /other servers/],
    ['of another cluster', listing(raftFile(5, 90, BLUE), { cluster: { id: 'x', name: '' } }), /another cluster/],
    [
      'that a wrong clock has dated before the latest',
      {
        rows: [rowOf(KEY, 101), rowOf(OTHER_KEY, 90)],
        verdict: { latest: OTHER_KEY, doubt: { reason: 'Misdated' as const, alternative: KEY } },
      },
      /index 101/,
    ],
  ])('refuses for a backup %s', async (_which, report, message) => {
    expect(await refusal(sceneWith(report))).toMatch(message);
  });

  test('continues with --allow-behind, and says what that gives up', async () => {
    const { text, data } = await question(sceneWith(listing(raftFile(5, 101, BLUE))), { allowBehind: true });
    expect(text).toMatch(/warning: the survivors are behind: .* has index 101/);
    expect(data).toMatchObject({ compared: true, difference: 'Ahead' });
  });

  test('names the backup that it has compared with', async () => {
    const { text, data } = await question(sceneWith(listing(raftFile(5, 100, BLUE))));
    expect(text).toContain(`(index and members): the backup ${nameOf(KEY)}, made 2026-12-18 03:00:01 UTC by bao-0,`);
    expect(text).not.toContain('warning');
    expect(data).toEqual({ compared: true, backup: { key: KEY, time: TIME, raftIndex: 100, members: BLUE } });
  });

  test.each([
    ['is down', new Failure('store-unreachable', 'connection refused'), 'connection refused'],
    ['has a listing that was cut', { cut: true }, 'could not be read'],
    ['is empty', { rows: [] }, 'it has no backup of this cluster'],
    [
      'has a newer backup without a manifest',
      { ...listing(raftFile(5, 90, BLUE)), inventory: { count: 1, bytes: 1, unusable: OTHER_KEY } },
      `cannot be used: ${OTHER_KEY}`,
    ],
  ])('says before it asks that the disks were not compared if the bucket %s', async (_how, report, cause) => {
    const { text, data } = await question(sceneWith(report));
    expect(text).toMatch(new RegExp(`warning: the disks were not compared with the bucket.*${cause}`));
    expect(data).toMatchObject({ compared: false, reason: expect.stringContaining(cause) });
  });
});

test('it stops waiting for a bucket that does not respond', async () => {
  const late = new AbortController();
  const timeout = jest.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(late.signal);
  const hang = (signal: AbortSignal) =>
    new Promise<never>((_resolve, reject) => {
      signal.addEventListener('abort', () => reject(new Error('aborted')));
      late.abort();
    });
  const bucket = await readBucket(hang, new AbortController().signal);
  timeout.mockRestore();
  expect(bucket).toEqual({ backups: [], unknown: expect.stringContaining('not listed within') });
});

test.each<[string, ReportedResult, MemberState?, object?]>([
  ['a blue/green upgrade', listing(raftFile(4, 15, GREEN, 10), OWN)],
  ['an upgrade, and the loss of the namespace', listing(raftFile(4, 15, GREEN, 10), { kind: 'pre-upgrade' })],
  ['a scale-up', listing(raftFile(4, 15, ['bao-0'], 1))],
  [
    'a restore of the data of another cluster',
    listing(raftFile(5, 90, BLUE), { ...OWN, cluster: { id: 'x', name: '' } }),
  ],
  ['an earlier rescue', listing(raftFile(5, 90, BLUE)), { file: raftFile(5, 100, ['bao-0', 'bao-1'], 1) }],
  ['entries that are not applied yet', listing(raftFile(5, 100, BLUE, 95)), { file: raftFile(5, 90, BLUE) }],
  [
    'a rebuild from that backup',
    listing(raftFile(9, 15, GREEN, 10)),
    {},
    { status: { initFrom: { backup: KEY }, conditions: [{ type: 'Initialized', reason: 'Restored' }] } },
  ],
])('it is no difference if the latest backup is followed by %s', async (...[, report, survivor, cluster]) => {
  const { text } = await question(sceneWith(report, survivor, cluster));
  expect(text).not.toContain('warning');
});

test('RESCUE-7: a backup that the operator has found ahead counts while the bucket is down, until it is accepted', async () => {
  const backup = { key: KEY, raftIndex: 90, members: GREEN };
  const sceneOf = (result: string) =>
    sceneWith(new Failure('store-unreachable', 'refused'), {}, { status: { diskCheck: { result, backup } } });
  expect(await refusal(sceneOf('BackupAhead'))).toMatch(
    /made 2026-12-18 03:00:00 UTC by bao-green-0.*The operator has found/,
  );
  expect((await question(sceneOf('Accepted'))).text).not.toContain('behind');
});

test('it says so if only the index could be compared', async () => {
  expect((await question(sceneWith({ rows: [rowOf(KEY, 90)], verdict: { latest: KEY } }))).text).toContain(
    '(index only)',
  );
});

test('a refusal names both a sealed member and a backup', async () => {
  const scene = sceneWith(listing(raftFile(5, 110, BLUE)));
  scene.putMember('bao-2', { role: 'sealed', unreadyFor: 600, file: raftFile(5, 120, BLUE) });
  await expect(scene.rescue({ lost: ['bao-2'] })).rejects.toThrow(/bao-2 has index 120, and the backup .* 110/);
});

test('it changes nothing if a newer backup is made during the question', async () => {
  const scene = sceneWith(listing(raftFile(5, 90, BLUE)));
  const status = { backup: { lastSuccess: { key: OTHER_KEY, time: TIME, raftIndex: 130 } } };
  scene.onQuestion = () => void scene.put(OpenBaoClusters, 'bao', { spec: { replicas: 3 }, status });
  expect(await refusal(scene)).toMatch(/have changed in the meantime/);
});

test('it starts no Job for a cluster that needs no rescue', async () => {
  const scene = sceneWith(new Error('it has listed'), { role: 'leader' });
  expect(await refusal(scene)).toMatch(/has a quorum/);
});
