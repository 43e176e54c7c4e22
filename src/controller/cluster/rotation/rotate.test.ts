import { describe, expect, test } from '@jest/globals';
import { API_VERSION } from '../../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../../api/restore.ts';
import { ConfigMap, CronJob, Pod, Secret, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { contextOf } from '../../model/context.ts';
import type { RestoreReadContext } from '../../restore/context.ts';
import { lacksSignatureKey, retiredKeyObstacle, rotationObstacle } from '../../restore/seal-key.ts';
import { resumeAll } from '../backup/resume.ts';
import { markBeforeRestore } from '../mark-seal-keys.ts';
import { SETTLE_TIME } from './steps.ts';
import { IDS, KEYS, World, type WorldBackup } from './testing/world.ts';

const [FIRST, SECOND, THIRD] = IDS;
const { signal } = new AbortController();

/** Expects that a rotation has kept all its promises. */
function expectRotated(world: World, index = 1): void {
  const { kube, backups } = world;
  const id = IDS[index];
  world.restart();
  expect({
    sealed: world.sealed,
    root: world.root,
    keys: new Set([...world.loaded.values()].flat()),
  }).toEqual({ sealed: [], root: id, keys: new Set([id]) });
  expect(KEYS.map((key) => kube.openbao.logins.acceptsSealKey(key))).toEqual(IDS.map((one) => one === id));
  expect(backups.at(-1)).toMatchObject({ sealKeyId: id, root: id, isExposed: false });
  expect(world.rotation?.message).toMatch(new RegExp(`needs only the key ${id}, and .* was rehearsed`));
  const retired = IDS.slice(0, index).map((one) => `retired-${one}`);
  expect(Object.keys(kube.get(Secret, 'bao-unseal-key')?.data ?? {}).sort()).toEqual(
    ['key', ...retired].sort(),
  );
  expect(kube.get(Secret, 'bao-unseal-key-next')).toBeUndefined();
}

/** Creates the immutable Secret again with other keys. */
function replaceKeys({ kube }: World, data: Record<string, string>): void {
  const { labels, annotations } = kube.get(Secret, 'bao-unseal-key')?.metadata ?? {};
  kube.delete(Secret, 'bao-unseal-key');
  kube.put(Secret, { metadata: { name: 'bao-unseal-key', labels, annotations }, immutable: true, data });
}

async function rotating(phase: string, spec: Parameters<typeof World.start>[0] = {}): Promise<World> {
  const world = await World.start(spec);
  world.request();
  await world.until(phase);
  return world;
}

function isUntouched({ kube }: World): boolean {
  const { immutable, data } = kube.get(Secret, 'bao-unseal-key') ?? {};
  return immutable === true && Object.values(data ?? {}).join() === KEYS[0].toString('base64');
}

const isSuspended = ({ kube }: World) => kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec?.suspend;

describe('a rotation of the seal key', () => {
  test.each([1, 3])(
    'ROTATE-2: of %d members ends well, after whichever write the operator is killed',
    async (replicas) => {
      let isInterrupted = true;
      let write = 1;
      for (; isInterrupted; write += 1) {
        const world = await World.start({ replicas });
        world.writes = 0;
        world.request();
        await world.until('Completed', async () => {
          await world.run(1, write);
          const secrets = ['bao-unseal-key', 'bao-unseal-key-next'].map(
            (name) => world.kube.get(Secret, name)?.data ?? {},
          );
          expect(secrets.flatMap(Object.values)).toContain(KEYS[0].toString('base64'));
        });
        expectRotated(world);
        isInterrupted = world.writes >= write;
      }
      expect(write).toBeGreaterThan(30);
    },
    120_000,
  );

  test('lets no backup link the new keys to the old ones, however often they are scheduled and the leader restarts', async () => {
    const world = await rotating('AddingKey');
    const busy = async (): Promise<void> => {
      world.schedule();
      await world.run(1);
    };
    await world.until('Settling', busy);
    await world.run(2);
    world.restart();
    await world.until('Completed', busy);
    expectRotated(world);
    expect(world.kube.openbao.writes.filter((write) => write.includes('rotate/'))).toEqual([
      'POST sys/rotate/keyring',
      'POST sys/rotate/root',
    ]);
  });

  test('rotates again if a paused cluster has made such a backup', async () => {
    const world = await rotating('Settling');
    world.change({ paused: true });
    await world.run(1);
    world.schedule();
    expect(world.backups.at(-1)).toMatchObject({ root: SECOND, isExposed: true });
    world.change({ paused: false });
    await world.until('Completed');
    expectRotated(world);
  });

  test.each([
    ['has succeeded', undefined],
    ['has failed after its upload', { failure: { code: 'store-login', exitCode: 21, message: 'refused' } }],
  ])('rotates again if such a backup %s while no operator was running', async (_how, failed) => {
    const world = await rotating('Settling');
    await resumeAll(world.kube.operator, signal);
    world.report = (_, report) => failed ?? report;
    world.schedule();
    world.report = (_, report) => report;
    expect(world.backups.at(-1)).toMatchObject({ root: SECOND, isExposed: true });
    world.pass(SETTLE_TIME);
    await world.until('Completed');
    expectRotated(world);
  });

  test.each(['AddingKey', 'Settling', 'Verifying', 'RemovingKey'])(
    'continues if its Secret is replaced by the saved file in %s',
    async (phase) => {
      const world = await rotating(phase);
      world.request(1, 'bao-unseal-key');
      await world.run(25);
      world.restart();
      expect([world.sealed, world.root, world.loaded.get('bao-0')]).toEqual([[], SECOND, [SECOND]]);
      expect(world.backups.at(-1)?.isExposed).toBe(false);
    },
  );

  test('rotates again if its Secret was replaced, and a backup in the meantime links the keys', async () => {
    const world = await rotating('Settling');
    world.kube.putSealKey('bao', KEYS[0].toString());
    await world.run(1);
    world.schedule();
    expect(world.backups.at(-1)).toMatchObject({ root: SECOND, isExposed: true });
    await world.run(1);
    world.request(1, 'bao-unseal-key');
    await world.until('Completed');
    expectRotated(world);
  });

  test.each([1, 2, 3])('continues if it is cancelled %d reconciles too late', async (late) => {
    const world = await rotating('AddingKey', { replicas: 3 });
    await world.run(late - 1);
    world.kube.delete(Secret, 'bao-unseal-key-next');
    await world.until('Completed');
    expectRotated(world);
  });

  test.each([1, 3])('keeps members on the request if a key is added after %d reconciles', async (late) => {
    const world = await rotating('AddingKey', { replicas: 3 });
    const { kube } = world;
    await world.run(late - 1);
    const template = kube.get(StatefulSet, 'bao')?.spec?.template;
    const { data } = kube.get(Secret, 'bao-unseal-key') ?? {};
    const added = { ...data, [`retired-${THIRD}`]: KEYS[2].toString('base64') };
    replaceKeys(world, added);
    await world.run(1);
    expect(kube.get(StatefulSet, 'bao')?.spec?.template).toEqual(template);
    await world.until('Completed');
    expect({ sealed: world.sealed, root: world.root }).toEqual({ sealed: [], root: SECOND });
    expect(kube.get(Secret, 'bao-unseal-key')?.data).toEqual(added);
  });

  test('still rehearses if an earlier key is removed meanwhile, and puts that key back', async () => {
    const world = await rotating('Completed');
    const { kube } = world;
    await world.run(2);
    world.request(2);
    await world.until('Settling');
    const { data = {} } = kube.get(Secret, 'bao-unseal-key') ?? {};
    const rest = Object.fromEntries(Object.entries(data).filter(([name]) => name !== `retired-${FIRST}`));
    replaceKeys(world, rest);
    await world.until('Completed');
    await world.run(2);
    expectRotated(world, 2);
  });

  test('leaves the Secret immutable, so that an earlier file cannot overwrite the new key', async () => {
    const { kube } = await rotating('Completed');
    expect(kube.get(Secret, 'bao-unseal-key')?.immutable).toBe(true);
  });

  test('makes a Secret immutable that was applied from a saved file', async () => {
    const world = await World.start();
    world.request(0, 'bao-unseal-key');
    expect(world.kube.get(Secret, 'bao-unseal-key')?.immutable).toBeUndefined();
    world.request();
    await world.until('Completed');
    expectRotated(world);
    expect(world.kube.get(Secret, 'bao-unseal-key')?.immutable).toBe(true);
  });

  test('also starts when a tool gives the Secret a new key and retires the old one', async () => {
    const world = await World.start();
    world.request(1, 'bao-unseal-key');
    await world.until('Completed');
    expectRotated(world);
  });

  test('gives the new key to members on one node if a tool has replaced the Secret', async () => {
    const world = await World.start({ replicas: 3 });
    world.kube.delete(Secret, 'bao-unseal-key');
    world.request(1, 'bao-unseal-key');
    await world.until('Completed');
    expectRotated(world);
  });

  test('restarts no member if the Secret gets only the old key back after the re-encryption', async () => {
    const world = await rotating('Settling');
    const pod = world.kube.get(Pod, 'bao-0');
    world.kube.putSealKey('bao', KEYS[0].toString());
    await world.run(3);
    expect(world.cluster.status?.conditions?.find(({ type }) => type === 'Stalled')?.message).toContain(
      `may need ${SECOND}`,
    );
    expect(world.kube.get(Pod, 'bao-0')).toBe(pod);
  });

  test('keeps the old key, and backups running, while its backup fails', async () => {
    const world = await rotating('Settling');
    world.report = () => ({ failure: { code: 'store-login', exitCode: 21, message: 'refused' } });
    await world.run(12);
    expect(world.rotation).toMatchObject({
      phase: 'Verifying',
      message: expect.stringContaining('refused (store-login)'),
    });
    expect([world.loaded.get('bao-0'), isSuspended(world), world.backups.length]).toEqual([
      [SECOND, FIRST],
      false,
      1,
    ]);
    world.report = (_, report) => report;
    world.schedule();
    await world.until('Completed');
    expectRotated(world);
  });

  test('keeps the old key if the backup still needs it', async () => {
    const world = await rotating('Settling');
    world.root = FIRST;
    await world.run(12);
    expect(world.rotation?.message).toContain(`still needs the key ${FIRST}`);
    expect(world.loaded.get('bao-0')).toEqual([SECOND, FIRST]);
  });

  test('resumes backups now and then while OpenBao refuses it', async () => {
    const world = await rotating('Reencrypting');
    const { intercept } = world.kube.openbao;
    world.kube.openbao.intercept = (request) =>
      request.path.includes('rotate/') ? { status: 500, body: { errors: ['no'] } } : intercept(request);
    await world.run(2);
    expect([world.rotation?.message, isSuspended(world)]).toEqual([
      expect.stringContaining('server-failed'),
      true,
    ]);
    await world.until('AddingKey');
    await world.run(1);
    expect(isSuspended(world)).toBe(false);
  });

  test.each([
    [
      'fails',
      { failure: { code: 'rehearsal-failed', exitCode: 44, message: 'sealed' } },
      'sealed (rehearsal-failed)',
    ],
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
    const world = await rotating('RemovingKey');
    world.report = () => report;
    await world.until('Failed');
    expect(world.rotation?.message).toContain(message);
  });

  test('without backups ends with the new key, and reports that nothing was verified', async () => {
    const world = await rotating('Completed', { backup: undefined });
    expect(world.rotation?.message).toContain('No backup has verified that');
    expect([world.sealed, world.root, world.loaded.get('bao-0')]).toEqual([[], SECOND, [SECOND]]);
  });

  test('leaves the members of other clusters as they are', async () => {
    const world = await World.start();
    expect(world.rotation).toBeUndefined();
    expect(
      JSON.stringify([world.kube.get(ConfigMap, 'bao-config'), world.kube.get(StatefulSet, 'bao')]),
    ).not.toMatch(/previous|-next/);
  });
});

describe('ROTATE-4: a requested rotation changes nothing, and names the reason', () => {
  const putRestore = ({ kube }: World) => kube.put(OpenBaoRestores, restoreOf({ phase: 'Pending' }));
  const stop = (world: World): void => {
    world.down.add('bao-2');
    world.restart(['bao-2']);
  };
  const withOnly = (key: string) => (world: World) =>
    world.kube.put(Secret, { metadata: { name: 'bao-unseal-key-next' }, stringData: { key } });

  test.each<[string, (world: World) => unknown, string]>([
    ['with a member down', stop, 'bao-2 is not ready'],
    ['before a restore', putRestore, 'OpenBaoRestore undo'],
    [
      'while an upgrade is due',
      (world) => {
        stop(world);
        world.change({ version: '9.0.0', upgrade: { preUpgradeSnapshot: true } });
      },
      'the upgrade',
    ],
    [
      'with keys in the spec',
      (world) => world.change({ unseal: { config: { current_key_id: FIRST } } }),
      'spec.unseal.config.current_key_id',
    ],
    ['if it would lose the old key', withOnly(String(KEYS[1])), `lacks the key ${FIRST}`],
    ['if its key is too short', withOnly('short'), 'has no key of 32 bytes'],
    [
      'without the permissions',
      ({ kube }) => kube.openbao.logins.initialize(KEYS[0], { released: true }),
      'bao-admin-token',
    ],
  ])('%s', async (_what, cause, message) => {
    const world = await World.start({ replicas: 3 });
    world.request();
    cause(world);
    await world.run(2);
    expect(world.rotation).toMatchObject({ phase: 'Pending', message: expect.stringContaining(message) });
    expect(isUntouched(world)).toBe(true);
    world.kube.delete(Secret, 'bao-unseal-key-next');
    await world.run(1);
    expect(world.rotation).toBeUndefined();
  });
});

test('ROTATE-4: an upgrade waits for a rotation', async () => {
  const world = await rotating('AddingKey');
  const image = () => imageIn(world.kube.get(StatefulSet, 'bao'));
  world.change({ version: '9.0.0', upgrade: { preUpgradeSnapshot: false } });
  await world.until('Completed');
  expect(image()).not.toContain('9.0.0');
  expect(world.cluster.status?.conditions?.find(({ type }) => type === 'Upgraded')?.reason).toBe(
    'SealKeyRotating',
  );
  await world.run(2);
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

function contextIn(world: World) {
  const restore = world.kube.get(OpenBaoRestores, 'undo');
  return { ...contextOf(world.kube.operator, world.cluster, signal), restore } as ReturnType<
    typeof contextOf
  > &
    RestoreReadContext;
}

function verify({ kube }: World, { key, sealKeyId, root }: WorldBackup): void {
  kube.put(
    OpenBaoRestores,
    restoreOf({ phase: 'Preparing', key, sealKeyId, ...(root !== sealKeyId && { rootSealKeyId: root }) }),
  );
}

describe('a restore', () => {
  const backupOf = (sealKeyId: string, root: string): WorldBackup => ({
    key: 'a.snap',
    sealKeyId,
    root,
    started: '',
    isExposed: true,
  });

  test.each([
    ['before the first rotation', backupOf(FIRST, FIRST), false],
    ['its middle', backupOf(SECOND, FIRST), true],
    ['between both', backupOf(SECOND, SECOND), false],
    ['the middle of the second', backupOf(THIRD, SECOND), false],
  ])(
    'ROTATE-3: after two rotations, of a backup from %s gets its key, and ends with the current one',
    async (_when, backup, isForced) => {
      const world = await rotating('Completed', { replicas: 3 });
      world.request(2);
      await world.run(1);
      await world.until('Completed');
      verify(world, backup);
      await world.until('AwaitingRestore', async () => {
        expect(await retiredKeyObstacle(contextIn(world))).toBe(
          `waiting for the members to restart with seal key ${backup.root}`,
        );
        await world.run(1);
      });
      expect([...world.loaded.values()]).toEqual(Array(3).fill([THIRD, backup.root]));
      expect([await retiredKeyObstacle(contextIn(world)), await lacksSignatureKey(contextIn(world))]).toEqual(
        [undefined, isForced],
      );
      await markBeforeRestore(contextIn(world), false);
      world.restore(backup);
      world.restart();
      world.kube.delete(OpenBaoRestores, 'undo');
      await world.until('Completed');
      expectRotated(world, 2);
    },
  );

  test('is polled while its backup is verified, since the result starts no reconcile', async () => {
    const { kube } = await rotating('Completed');
    kube.put(OpenBaoRestores, restoreOf({ phase: 'Preparing' }));
    expect(await kube.reconcile('bao')).toBe(2_000);
  });

  test('of a backup under the current key restarts nothing first', async () => {
    const world = await rotating('Completed');
    verify(world, backupOf(SECOND, SECOND));
    await world.run(2);
    expect([await retiredKeyObstacle(contextIn(world)), world.rotation?.phase]).toEqual([
      undefined,
      'Completed',
    ]);
  });

  test('ROTATE-4: waits for a rotation, but not for one that is stuck', async () => {
    const world = await rotating('AddingKey');
    world.down.add('bao-0');
    await world.run(3);
    expect(rotationObstacle(contextIn(world))).toContain(
      'waiting for the rotation of the seal key: waiting for all members',
    );
    await world.run(30);
    expect(rotationObstacle(contextIn(world))).toBeUndefined();
  });

  test('does not take away a key that the data still needs', async () => {
    const world = await rotating('Completed');
    world.request(2);
    await world.until('AddingKey');
    verify(world, backupOf(FIRST, FIRST));
    await world.run(5);
    expect(await retiredKeyObstacle(contextIn(world))).toContain(`the data may still need ${SECOND}`);
    expect([world.sealed, world.loaded.get('bao-0')]).toEqual([[], [THIRD, SECOND]]);
  });
});
