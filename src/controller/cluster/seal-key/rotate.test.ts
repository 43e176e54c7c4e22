import { isDeepStrictEqual } from 'node:util';
import { describe, expect, test } from '@jest/globals';
import { API_VERSION } from '../../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../../api/restore.ts';
import { ConfigMap, CronJob, Pod, Secret, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { contextOf } from '../../model/context.ts';
import { acceptsSealKey } from '../../openbao/testing/with-logins.ts';
import type { RestoreReadContext } from '../../restore/context.ts';
import { lacksSignatureKey, retiredKeyObstacle, rotationObstacle } from '../../restore/seal-key.ts';
import type { Origin } from '../../testing/origin.ts';
import type { SpecFields } from '../../testing/running-cluster.ts';
import { resumeAll } from '../backup/resume.ts';
import { markBeforeRestore } from './mark.ts';
import { SETTLE_TIME_MS } from './steps.ts';
import { IDS, KEYS, RotatingCluster, type TakenBackup } from './testing/rotating-cluster.ts';

const [FIRST, SECOND, THIRD] = IDS;
const { signal } = new AbortController();

/** Expects that a rotation has kept all its promises. */
async function expectRotated(kube: RotatingCluster, index = 1): Promise<void> {
  const id = IDS[index];
  await kube.restart();
  expect({
    sealed: kube.sealed,
    root: kube.root,
    keys: new Set(kube.loaded.flat()),
  }).toEqual({ sealed: [], root: id, keys: new Set([id]) });
  expect(KEYS.map((key) => acceptsSealKey(kube, key))).toEqual(IDS.map((one) => one === id));
  expect(kube.backups.at(-1)).toMatchObject({ sealKeyId: id, root: id, isExposed: false });
  expect(kube.rotation?.message).toMatch(new RegExp(`needs only the seal key ${id}, and .* was rehearsed`));
  const retired = IDS.slice(0, index).map((one) => `retired-${one}`);
  expect(Object.keys(kube.get(Secret, 'bao-unseal-key')?.data ?? {}).sort()).toEqual(['key', ...retired].sort());
  expect(kube.get(Secret, 'bao-unseal-key-next')).toBeUndefined();
}

/** Creates the immutable Secret again with other keys. */
function replaceKeys(kube: RotatingCluster, data: Record<string, string>): void {
  const { labels, annotations } = kube.get(Secret, 'bao-unseal-key')?.metadata ?? {};
  kube.delete(Secret, 'bao-unseal-key');
  kube.put(Secret, { metadata: { name: 'bao-unseal-key', labels, annotations }, immutable: true, data });
}

async function rotating(phase: string, spec: SpecFields = {}): Promise<RotatingCluster> {
  const kube = await new RotatingCluster().start(spec);
  kube.request();
  await kube.until(phase);
  return kube;
}

function isUntouched(kube: RotatingCluster): boolean {
  const { immutable, data } = kube.get(Secret, 'bao-unseal-key') ?? {};
  return immutable === true && Object.values(data ?? {}).join() === KEYS[0].toString('base64');
}

const isSuspended = (kube: RotatingCluster) => kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec?.suspend;

/**
 * Rotates the key of a new cluster, kills the operator once after so many writes to Kubernetes and OpenBao, and expects
 * a good end.
 * @returns the number of writes at the end of each reconcile before that
 */
async function rotateKilledAfter(writes: number, replicas: number): Promise<number[]> {
  const kube = await new RotatingCluster().start({ replicas });
  const ends: number[] = [];
  kube.request();
  kube.writesLeft = writes;
  kube.openbao.intercept = ({ method, path }) => {
    if (method === 'GET' || /login$|revoke-self$/.test(path)) return undefined;
    kube.writesLeft -= 1;
    return kube.writesLeft < 0 ? new Error('the operator was killed') : undefined;
  };
  await kube.until('Completed', async () => {
    await kube.reconcile('bao').catch((error: unknown) => {
      if (kube.writesLeft >= 0) throw error;
    });
    if (kube.writesLeft < 0) kube.writesLeft = Infinity;
    if (kube.writesLeft < Infinity) ends.push(writes - kube.writesLeft);
    await kube.pass(30_000);
    const secrets = ['bao-unseal-key', 'bao-unseal-key-next'].map((name) => kube.get(Secret, name)?.data ?? {});
    expect(secrets.flatMap(Object.values)).toContain(KEYS[0].toString('base64'));
  });
  await expectRotated(kube);
  return ends;
}

describe('a rotation of the seal key', () => {
  test.each([1, 3])(
    'ROTATE-2: of %d members ends well, after whichever write the operator is killed',
    async (replicas) => {
      const ends = await rotateKilledAfter(1_000, replicas);
      const all = Math.max(...ends);
      expect(all).toBeGreaterThan(30);
      // A kill after the last write of a reconcile leaves what the end of that reconcile does.
      for (let writes = 1; writes < all; writes += 1) {
        if (ends.includes(writes)) continue;
        expect(await rotateKilledAfter(writes, replicas)).toEqual(ends.filter((end) => end < writes));
      }
    },
  );

  test('lets no backup link the new keys to the old ones, however often they are scheduled and the leader restarts', async () => {
    const kube = await rotating('AddingKey');
    const busy = async (): Promise<void> => {
      await kube.schedule();
      await kube.run(1);
    };
    await kube.until('Settling', busy);
    await kube.run(2);
    await kube.restart();
    await kube.until('Completed', busy);
    await expectRotated(kube);
    expect(kube.openbao.writes.filter((write) => write.includes('rotate/'))).toEqual([
      'POST sys/rotate/keyring',
      'POST sys/rotate/root',
    ]);
  });

  test('rotates again if a paused cluster has made such a backup', async () => {
    const kube = await rotating('Settling');
    kube.change({ paused: true });
    await kube.run(1);
    await kube.schedule();
    expect(kube.backups.at(-1)).toMatchObject({ root: SECOND, isExposed: true });
    kube.change({ paused: false });
    await kube.until('Completed');
    await expectRotated(kube);
  });

  test.each([
    ['has succeeded', undefined],
    ['has failed after its upload', { failure: { code: 'store-login', exitCode: 21, message: 'refused' } }],
  ])('rotates again if such a backup %s while no operator was running', async (_how, failed) => {
    const kube = await rotating('Settling');
    await resumeAll(kube.operator, signal);
    kube.changeReport = (report) => failed ?? report;
    await kube.schedule();
    kube.changeReport = undefined;
    expect(kube.backups.at(-1)).toMatchObject({ root: SECOND, isExposed: true });
    await kube.pass(SETTLE_TIME_MS);
    await kube.until('Completed');
    await expectRotated(kube);
  });

  test.each(['AddingKey', 'Settling', 'Verifying', 'RemovingKey'])(
    'continues if its Secret is replaced by the saved file in %s',
    async (phase) => {
      const kube = await rotating(phase);
      kube.request(1, 'bao-unseal-key');
      await kube.run(25);
      await kube.restart();
      expect([kube.sealed, kube.root, kube.loaded[0]]).toEqual([[], SECOND, [SECOND]]);
      expect(kube.backups.at(-1)?.isExposed).toBe(false);
    },
  );

  test('rotates again if its Secret was replaced, and a backup in the meantime links the keys', async () => {
    const kube = await rotating('Settling');
    kube.putSealKey('bao', KEYS[0].toString());
    await kube.run(1);
    await kube.schedule();
    expect(kube.backups.at(-1)).toMatchObject({ root: SECOND, isExposed: true });
    await kube.run(1);
    kube.request(1, 'bao-unseal-key');
    await kube.until('Completed');
    await expectRotated(kube);
  });

  test.each([1, 2, 3])('continues if it is cancelled %d reconciles too late', async (late) => {
    const kube = await rotating('AddingKey', { replicas: 3 });
    await kube.run(late - 1);
    kube.delete(Secret, 'bao-unseal-key-next');
    await kube.until('Completed');
    await expectRotated(kube);
  });

  test.each([1, 3])('keeps members on the request if a key is added after %d reconciles', async (late) => {
    const kube = await rotating('AddingKey', { replicas: 3 });
    await kube.run(late - 1);
    const template = kube.get(StatefulSet, 'bao')?.spec?.template;
    const { data } = kube.get(Secret, 'bao-unseal-key') ?? {};
    const added = { ...data, [`retired-${THIRD}`]: KEYS[2].toString('base64') };
    replaceKeys(kube, added);
    await kube.run(1);
    expect(kube.get(StatefulSet, 'bao')?.spec?.template).toEqual(template);
    await kube.until('Completed');
    expect({ sealed: kube.sealed, root: kube.root }).toEqual({ sealed: [], root: SECOND });
    expect(kube.get(Secret, 'bao-unseal-key')?.data).toEqual(added);
  });

  test('still rehearses if an earlier key is removed meanwhile, and puts that key back', async () => {
    const kube = await rotating('Completed');
    await kube.run(2);
    kube.request(2);
    await kube.until('Settling');
    const { data = {} } = kube.get(Secret, 'bao-unseal-key') ?? {};
    const rest = Object.fromEntries(Object.entries(data).filter(([name]) => name !== `retired-${FIRST}`));
    replaceKeys(kube, rest);
    await kube.until('Completed');
    await kube.run(2);
    await expectRotated(kube, 2);
  });

  test('leaves the Secret immutable, so that an earlier file cannot overwrite the new key', async () => {
    const kube = await rotating('Completed');
    expect(kube.get(Secret, 'bao-unseal-key')?.immutable).toBe(true);
  });

  test('makes a Secret immutable that was applied from a saved file', async () => {
    const kube = await new RotatingCluster().start();
    kube.request(0, 'bao-unseal-key');
    expect(kube.get(Secret, 'bao-unseal-key')?.immutable).toBeUndefined();
    kube.request();
    await kube.until('Completed');
    await expectRotated(kube);
    expect(kube.get(Secret, 'bao-unseal-key')?.immutable).toBe(true);
  });

  test('also starts when a tool gives the Secret a new key and retires the old one', async () => {
    const kube = await new RotatingCluster().start();
    kube.request(1, 'bao-unseal-key');
    await kube.until('Completed');
    await expectRotated(kube);
  });

  test('gives the new key to members on one node if a tool has replaced the Secret', async () => {
    const kube = await new RotatingCluster().start({ replicas: 3 });
    kube.delete(Secret, 'bao-unseal-key');
    kube.request(1, 'bao-unseal-key');
    await kube.until('Completed');
    await expectRotated(kube);
  });

  test('restarts no member if the Secret gets only the old key back after the re-encryption', async () => {
    const kube = await rotating('Settling');
    const pod = kube.get(Pod, 'bao-0');
    kube.putSealKey('bao', KEYS[0].toString());
    await kube.run(3);
    expect(kube.cluster.status?.conditions?.find(({ type }) => type === 'Stalled')?.message).toContain(
      `may need ${SECOND}`,
    );
    expect(kube.get(Pod, 'bao-0')).toBe(pod);
  });

  test('keeps the old key, and backups running, while its backup fails', async () => {
    const kube = await rotating('Settling');
    kube.changeReport = () => ({ failure: { code: 'store-login', exitCode: 21, message: 'refused' } });
    await kube.run(12);
    expect(kube.rotation).toMatchObject({
      phase: 'Verifying',
      message: expect.stringContaining('refused (store-login)'),
    });
    expect([kube.loaded[0], isSuspended(kube), kube.backups.length]).toEqual([[SECOND, FIRST], false, 1]);
    kube.changeReport = undefined;
    await kube.schedule();
    await kube.until('Completed');
    await expectRotated(kube);
  });

  test('keeps the old key if the backup still needs it', async () => {
    const kube = await rotating('AddingKey');
    kube.openbao.intercept = ({ path }) => (path === 'sys/rotate/root' ? { status: 204 } : undefined);
    await kube.until('Settling');
    await kube.run(12);
    expect(kube.rotation?.message).toContain(`still needs the seal key ${FIRST}`);
    expect(kube.loaded[0]).toEqual([SECOND, FIRST]);
  });

  test('resumes backups now and then while OpenBao refuses it', async () => {
    const kube = await rotating('Reencrypting');
    kube.openbao.intercept = (request) =>
      request.path.includes('rotate/') ? { status: 500, body: { errors: ['no'] } } : undefined;
    await kube.run(2);
    expect([kube.rotation?.message, isSuspended(kube)]).toEqual([expect.stringContaining('server-failed'), true]);
    await kube.until('AddingKey');
    await kube.run(1);
    expect(isSuspended(kube)).toBe(false);
  });

  test.each([
    ['fails', { failure: { code: 'rehearsal-failed', exitCode: 44, message: 'sealed' } }, 'sealed (rehearsal-failed)'],
    [
      'opens an earlier backup',
      {
        rehearsal: {
          key: 'a',
          made: '2026-01-01T00:00:00Z',
          finished: '2026-01-01T00:00:00Z',
          level: 4,
          seconds: 1,
        },
      },
      'only the earlier backup a',
    ],
  ])('is Failed if the rehearsal %s', async (_what, report, message) => {
    const kube = await rotating('RemovingKey');
    kube.changeReport = () => report;
    await kube.until('Failed');
    expect(kube.rotation?.message).toContain(message);
  });

  test('is Completed if the rehearsal opens the backup, and fails for a mount in it', async () => {
    const kube = await rotating('RemovingKey');
    const faults = [{ kind: 'secrets engine', name: 'consul/', problem: 'its plugin does not run' }];
    const failure = { code: 'rehearsal-failed', exitCode: 44, message: 'cannot use consul/' };
    kube.changeReport = ({ rehearsal }) => ({ failure, rehearsal: { ...rehearsal, level: 2, faults } });
    await kube.until('Completed');
    expect(kube.rotation?.rehearsal?.level).toBe(2);
  });

  test('without backups ends with the new key, and reports that nothing was verified', async () => {
    const kube = await rotating('Completed', { backup: undefined });
    expect(kube.rotation?.message).toContain('No backup has verified that');
    expect([kube.sealed, kube.root, kube.loaded[0]]).toEqual([[], SECOND, [SECOND]]);
  });

  test('leaves the members of other clusters as they are', async () => {
    const kube = await new RotatingCluster().start();
    expect(kube.rotation).toBeUndefined();
    expect(JSON.stringify([kube.get(ConfigMap, 'bao-config'), kube.get(StatefulSet, 'bao')])).not.toMatch(
      /previous|-next/,
    );
  });
});

describe('ROTATE-4: a requested rotation changes nothing, and names the reason', () => {
  const putRestore = (kube: RotatingCluster) => kube.put(OpenBaoRestores, restoreOf({ phase: 'Pending' }));
  const stop = async (kube: RotatingCluster): Promise<void> => {
    kube.down.add('bao-2');
    await kube.restart(['bao-2']);
  };
  const withOnly = (key: string) => (kube: RotatingCluster) =>
    kube.put(Secret, { metadata: { name: 'bao-unseal-key-next' }, stringData: { key } });

  test.each<[string, (kube: RotatingCluster) => unknown, string, Origin?]>([
    ['with a member down', stop, 'bao-2 is not ready'],
    ['before a restore', putRestore, 'OpenBaoRestore undo'],
    [
      'while an upgrade is due',
      async (kube) => {
        await stop(kube);
        kube.change({ version: '9.0.0', upgrade: { preUpgradeSnapshot: true } });
      },
      'the upgrade',
    ],
    [
      'with keys in the spec',
      (kube) => kube.change({ unseal: { config: { current_key_id: FIRST } } }),
      'spec.unseal.config.current_key_id',
    ],
    ['if it would lose the old key', withOnly(String(KEYS[1])), `lacks the seal key ${FIRST}`],
    ['if its key is too short', withOnly('short'), 'has no key of 32 bytes'],
    ['without the permissions', () => undefined, 'bao-admin-token', { released: true }],
  ])('%s', async (...[, cause, message, origin]) => {
    const kube = await new RotatingCluster().start({ replicas: 3 }, origin);
    kube.request();
    await cause(kube);
    await kube.run(2);
    expect(kube.rotation).toMatchObject({ phase: 'Pending', message: expect.stringContaining(message) });
    expect(isUntouched(kube)).toBe(true);
    kube.delete(Secret, 'bao-unseal-key-next');
    await kube.run(1);
    expect(kube.rotation).toBeUndefined();
  });
});

test('ROTATE-4: an upgrade waits for a rotation', async () => {
  const kube = await rotating('AddingKey');
  const image = () => imageIn(kube.get(StatefulSet, 'bao'));
  kube.change({ version: '9.0.0', upgrade: { preUpgradeSnapshot: false } });
  await kube.until('Completed');
  expect(image()).not.toContain('9.0.0');
  expect(kube.cluster.status?.conditions?.find(({ type }) => type === 'Upgraded')?.reason).toBe('SealKeyRotating');
  await kube.run(2);
  expect(image()).toContain('9.0.0');
});

function restoreOf(status: OpenBaoRestore['status']) {
  return {
    apiVersion: API_VERSION,
    kind: 'OpenBaoRestore',
    metadata: { name: 'undo' },
    spec: { cluster: 'bao' },
    status,
  } as OpenBaoRestore;
}

function contextIn(kube: RotatingCluster) {
  const restore = kube.get(OpenBaoRestores, 'undo');
  return { ...contextOf(kube.operator, kube.cluster, signal), restore } as ReturnType<typeof contextOf> &
    RestoreReadContext;
}

function verify(kube: RotatingCluster, { sealKeyId, root }: Pick<TakenBackup, 'sealKeyId' | 'root'>): void {
  kube.put(
    OpenBaoRestores,
    restoreOf({
      phase: 'Preparing',
      key: 'a.snap',
      sealKeyId,
      ...(root !== sealKeyId && { rootSealKeyId: root }),
    }),
  );
}

describe('a restore', () => {
  const backupOf = (sealKeyId: string, root: string) => ({ sealKeyId, root });

  test.each([
    ['before the first rotation', backupOf(FIRST, FIRST), false],
    ['its middle', backupOf(SECOND, FIRST), true],
    ['between both', backupOf(SECOND, SECOND), false],
    ['the middle of the second', backupOf(THIRD, SECOND), false],
  ])(
    'ROTATE-3: after two rotations, of a backup from %s gets its key, and ends with the current one',
    async (_when, keys, isForced) => {
      const kube = await new RotatingCluster().start({ replicas: 3 });
      for (const index of [1, 2]) {
        await kube.schedule();
        kube.request(index);
        await kube.until('Reencrypting');
        await kube.schedule();
        await kube.until('Completed');
      }
      const backup = kube.backups.find(({ sealKeyId, root }) => isDeepStrictEqual({ sealKeyId, root }, keys));
      if (backup === undefined) throw new Error('no backup has these keys');
      verify(kube, backup);
      await kube.until('AwaitingRestore', async () => {
        expect(await retiredKeyObstacle(contextIn(kube))).toBe(
          `waiting for the members to restart with seal key ${backup.root}`,
        );
        await kube.run(1);
      });
      expect(kube.loaded).toEqual(Array(3).fill([THIRD, backup.root]));
      expect([await retiredKeyObstacle(contextIn(kube)), await lacksSignatureKey(contextIn(kube))]).toEqual([
        undefined,
        isForced,
      ]);
      await markBeforeRestore(contextIn(kube), false);
      await kube.openbao.restore(backup.archive, isForced);
      expect(kube.root).toBe(backup.root);
      await kube.restart();
      kube.delete(OpenBaoRestores, 'undo');
      await kube.until('Completed');
      await expectRotated(kube, 2);
    },
  );

  test('is polled while its backup is verified, since the result starts no reconcile', async () => {
    const kube = await rotating('Completed');
    kube.put(OpenBaoRestores, restoreOf({ phase: 'Preparing' }));
    expect(await kube.reconcile('bao')).toBe(2_000);
  });

  test('of a backup under the current key restarts nothing first', async () => {
    const kube = await rotating('Completed');
    verify(kube, backupOf(SECOND, SECOND));
    await kube.run(2);
    expect([await retiredKeyObstacle(contextIn(kube)), kube.rotation?.phase]).toEqual([undefined, 'Completed']);
  });

  test('ROTATE-4: waits for a rotation, but not for one that is stuck', async () => {
    const kube = await rotating('AddingKey');
    kube.down.add('bao-0');
    await kube.run(3);
    expect(rotationObstacle(contextIn(kube))).toContain(
      'waiting for the rotation of the seal key: waiting for all members',
    );
    await kube.run(30);
    expect(rotationObstacle(contextIn(kube))).toBeUndefined();
  });

  test('does not take away a key that the data still needs', async () => {
    const kube = await rotating('Completed');
    kube.request(2);
    await kube.until('AddingKey');
    verify(kube, backupOf(FIRST, FIRST));
    await kube.run(5);
    expect(await retiredKeyObstacle(contextIn(kube))).toContain(`the data may still need ${SECOND}`);
    expect([kube.sealed, kube.loaded[0]]).toEqual([[], [THIRD, SECOND]]);
  });
});
