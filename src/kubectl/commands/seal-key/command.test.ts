import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { ApiFixture } from '../../../../simulation/kubernetes/api-fixture.ts';
import type { ClusterStatus } from '../../../api/cluster/status.ts';
import { aSealKey } from '../../../api/testing/seal-keys.ts';
import { digestOf } from '../../../base/digest.ts';
import { KubeFailure } from '../../../kube/failure.ts';
import { PersistentVolumeClaim, Pod, Secret } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { labelsOf } from '../../../model/names.ts';
import { SERVER } from '../../../model/server-pod.ts';
import { dataOfKeys, type KeyEntries, keysInData } from '../../../seal-keys/key-file.ts';
import { NOT_SAVED, unsavedKeys } from '../../../seal-keys/saved.ts';
import { OTHER_KEYS, SEALED_BY } from '../../../seal-keys/volume-keys.ts';
import { describeLoad } from './describe-load.ts';
import { findKeyOwner, loadSealKeys, untilKeyNoticed } from './load.ts';
import { type ReadMemberKeys, readSealKeyFile, readSealKeyState } from './read.ts';
import { saveSealKeys } from './save.ts';

const right = aSealKey('right');
const wrong = aSealKey('wrong');
const newer = aSealKey('newer');
const retired = ({ id, key }: typeof right) => ({ [`retired-${id}`]: key });
const NAME = 'bao-unseal-key';

const folder = mkdtempSync(join(tmpdir(), 'seal-key-'));
afterAll(() => rmSync(folder, { recursive: true }));

interface Scene {
  readonly secret?: Readonly<Record<string, Buffer>>;
  /** What each running member has. */
  readonly members?: readonly KeyEntries[];
  readonly needed?: readonly string[];
  readonly spec?: object;
  readonly status?: ClusterStatus;
}

const LABELS = labelsOf('bao', 'server');

function aMember(name: string, isSealed = false) {
  const labels = { ...LABELS, 'openbao-sealed': String(isSealed) };
  return {
    metadata: { name, labels },
    status: { conditions: [{ type: 'Ready', status: isSealed ? 'False' : 'True' }] },
  };
}

/** A cluster whose data needs the right key, with the commands. */
function scene({ secret, members = [], needed = [right.id], spec = {}, status }: Scene) {
  const kube = new ApiFixture();
  kube.put(OpenBaoClusters, { metadata: { name: 'bao' }, spec, status: status ?? { initialized: true } });
  const [first, ...others] = needed;
  const annotations = { [SEALED_BY]: first, [OTHER_KEYS]: JSON.stringify(others) };
  if (first !== undefined)
    kube.put(PersistentVolumeClaim, { metadata: { name: 'data-bao-0', labels: LABELS, annotations } });
  for (const index of members.keys()) kube.put(Pod, aMember(`bao-${index}`));
  if (secret) kube.put(Secret, { metadata: { name: NAME }, immutable: true, data: dataOfKeys(secret) });
  const access = { client: kube.client, namespace: 'team' };
  const readMember: ReadMemberKeys = (pod) => {
    const keys = members[Number(pod.at(-1))];
    return Promise.resolve(keys ? { pod, keys } : { pod, problem: 'gone' });
  };
  const read = async () => readSealKeyState(access, await findKeyOwner(access, 'bao', undefined), readMember);
  return {
    kube,
    access,
    keys: (name = NAME) => keysInData(kube.get(Secret, name)?.data),
    save: async (file: string) => saveSealKeys(access, await read(), readMember, join(folder, file)),
    load: async (keys?: KeyEntries, onlyAdd = false) => {
      const state = await read();
      const loaded = await loadSealKeys(access, state, keys ? { keys, source: 'file' } : readMember, onlyAdd);
      return { ...loaded, text: describeLoad(loaded, state, []).replaceAll(/\s+/g, ' ') };
    },
  };
}

describe('save', () => {
  const saved = (file: string) => readSealKeyFile(join(folder, file));

  test('KEYFILE-1: writes all keys of the Secret, and a pending one', async () => {
    const { kube, save } = scene({ secret: { key: right.key, ...retired(wrong) } });
    kube.put(Secret, { metadata: { name: `${NAME}-next` }, data: dataOfKeys({ key: newer.key }) });
    expect(await save('all')).toMatchObject({
      verified: true,
      warnings: [expect.stringContaining('rotated')],
    });
    expect(saved('all')).toEqual({
      name: NAME,
      keys: { key: right.key, ...retired(wrong), ...retired(newer) },
    });
  });

  test('makes the key of a pending rotation the current one, so that the file does not undo the rotation', async () => {
    const rotated = { key: newer.key, ...retired(right) };
    const pending = scene({ secret: { key: right.key } });
    pending.kube.put(Secret, { metadata: { name: `${NAME}-next` }, data: dataOfKeys(rotated) });
    await pending.save('pending');
    expect(saved('pending').keys).toEqual(rotated);
    const ended = scene({ secret: rotated, needed: [newer.id] });
    const earlier = dataOfKeys({ key: right.key, ...retired(newer) });
    ended.kube.put(Secret, { metadata: { name: `${NAME}-next` }, data: earlier });
    await ended.save('ended');
    expect(saved('ended').keys).toEqual(rotated);
  });

  test('KEYFILE-1: takes the key from the member that has it if the Secret is wrong', async () => {
    const { save } = scene({ secret: { key: wrong.key }, members: [{ key: wrong.key }, { key: right.key }] });
    expect(await save('member')).toMatchObject({
      source: 'member bao-1',
      warnings: [expect.stringContaining('Restart no member')],
    });
    expect(saved('member').keys.key).toEqual(right.key);
  });

  test('KEYFILE-1: writes no file with a key that does not open the data', async () => {
    const { save } = scene({ secret: { key: wrong.key }, members: [{ key: wrong.key }] });
    await expect(save('none')).rejects.toThrow(
      `lacks the seal key ${right.id}, and no member can provide it (bao-0: it has ${wrong.id})`,
    );
    expect(existsSync(join(folder, 'none'))).toBe(false);
  });

  test('warns about a key that nothing confirms, and about one that only backups need', async () => {
    const backup = { sealKeys: [{ id: newer.id, count: 1, until: '2026-01-01T00:00:00Z' }] };
    const { save } = scene({ secret: { key: right.key }, needed: [], status: { initialized: true, backup } });
    expect(await save('doubt')).toMatchObject({
      verified: false,
      warnings: [expect.stringContaining('nothing confirms'), expect.stringContaining(newer.id)],
    });
  });

  test.each([
    [{ unseal: { type: 'transit' } }, 'in the seal transit'],
    [{ unseal: { config: { current_key: 'env://KEY' } } }, 'comes from spec.unseal.config.current_key'],
  ])('refuses a cluster with %j', async (spec, message) => {
    await expect(scene({ secret: { key: right.key }, spec }).save('other')).rejects.toThrow(message);
  });
});

describe('load', () => {
  test('makes a Secret with several keys immutable too', async () => {
    const { kube, load } = scene({});
    await load({ key: right.key, previous: Buffer.alloc(32, 7) });
    const { immutable, data = {} } = kube.get(Secret, NAME) ?? {};
    expect([immutable, Object.keys(data).length]).toEqual([true, 2]);
  });

  test('KEYFILE-2: recreates a deleted Secret from a member, notifies the operator, and is harmless twice', async () => {
    const { kube, keys, load } = scene({ members: [{ key: right.key }] });
    expect(await load()).toMatchObject({ changed: true, verified: true, source: 'member bao-0' });
    const secret = kube.get(Secret, NAME);
    expect([keys(), secret?.immutable]).toEqual([{ key: right.key }, true]);
    expect(kube.get(OpenBaoClusters, 'bao')?.metadata.annotations).toHaveProperty(['openbao.org/seal-key-loaded']);
    expect(await load()).toMatchObject({ changed: false });
    expect(kube.get(Secret, NAME)).toBe(secret);
    expect(unsavedKeys(secret as never)).toEqual([right.id]);
    expect(await load({ key: right.key })).toMatchObject({ changed: false });
    expect(kube.get(Secret, NAME)).toMatchObject({ data: secret?.data, metadata: { uid: secret?.metadata.uid } });
    expect(unsavedKeys(kube.get(Secret, NAME) as never)).toEqual([]);
  });

  test('KEYFILE-7: replaces a Secret that has the finalizer, and its unsaved key stays unsaved', async () => {
    const { kube, keys, load } = scene({ secret: { key: right.key } });
    const metadata = { labels: LABELS, finalizers: [NOT_SAVED] };
    kube.api.patch(Secret, { namespace: 'team', name: NAME }, { metadata });
    await load({ key: newer.key }, true);
    expect(keys()).toEqual({ key: right.key, ...retired(newer) });
    expect(unsavedKeys(kube.get(Secret, NAME) as never)).toEqual([right.id]);
  });

  test.each<[Scene, string]>([
    [{}, `but the data needs ${right.id}`],
    [{ secret: { key: right.key } }, `which bao does not need: it uses ${right.id}`],
    [{ needed: [], members: [{ key: right.key }] }, `but the data needs ${right.id}`],
    [
      {
        needed: ['ours'],
        members: [{ key: right.key }],
        spec: { unseal: { config: { current_key_id: 'ours' } } },
      },
      `but the data needs ${right.id}`,
    ],
    [
      { needed: [], status: { initFrom: { backup: 'a.snap', sealKeyIds: [right.id] } } },
      `but the backup a.snap needs ${right.id}`,
    ],
  ])('KEYFILE-2: refuses a key that the data does not need, and writes nothing (%#)', async (given, message) => {
    const { kube, load } = scene(given);
    kube.writesLeft = 0;
    await expect(load({ key: wrong.key })).rejects.toThrow(message);
  });

  test('KEYFILE-2: no key is lost if the replacement of a wrong one is interrupted, and a second run ends it', async () => {
    for (let writes = 0; writes <= 4; writes += 1) {
      const { kube, keys, load } = scene({ secret: { key: wrong.key } });
      kube.writesLeft = writes;
      await expect(load({ key: right.key })).rejects.toBeInstanceOf(KubeFailure);
      expect([keys(), keys(`${NAME}-aside`)].flatMap((each) => Object.values(each))).toContainEqual(wrong.key);
      kube.writesLeft = Infinity;
      await load({ key: right.key });
      expect([keys(), keys(`${NAME}-aside`)]).toEqual([{ key: right.key, ...retired(wrong) }, {}]);
    }
  });

  test('KEYFILE-2: a Secret that was replaced in the meantime is not deleted', async () => {
    const { kube, access, keys, load } = scene({ secret: { key: wrong.key } });
    const create = access.client.create.bind(access.client);
    access.client.create = (kind, object) => {
      kube.put(Secret, { metadata: { name: NAME, uid: 'other' }, data: dataOfKeys({ key: newer.key }) });
      return create(kind, object);
    };
    await expect(load({ key: right.key })).rejects.toBeInstanceOf(KubeFailure);
    expect(keys()).toEqual({ key: newer.key });
  });

  test('KEYFILE-2: a key that the operator has generated in the meantime stays, and the error says what to do', async () => {
    const { kube, access, keys, load } = scene({ needed: [], status: {} });
    const create = access.client.create.bind(access.client);
    access.client.create = (kind, object) => {
      kube.put(Secret, { metadata: { name: NAME }, immutable: true, data: dataOfKeys({ key: newer.key }) });
      return create(kind, object);
    };
    await expect(load({ key: right.key })).rejects.toMatchObject({
      code: 'kubernetes-refused',
      message: `Secret ${NAME} was created while this command ran, so the key was not loaded`,
      hint: expect.stringContaining('Run this command again'),
    });
    expect(keys()).toEqual({ key: newer.key });
  });

  test('a mutable Secret is changed in place', async () => {
    const { kube, keys, load } = scene({});
    const { metadata } = kube.put(Secret, { metadata: { name: NAME }, data: dataOfKeys({ key: wrong.key }) });
    await load({ key: right.key });
    expect([kube.get(Secret, NAME)?.metadata, keys()]).toEqual([
      { ...metadata, resourceVersion: expect.any(String) },
      { key: right.key, ...retired(wrong) },
    ]);
  });

  test.each([
    [right, {}, true],
    [wrong, {}, true],
    [right, { 'kustomize.toolkit.fluxcd.io/name': 'apps' }, undefined],
    [wrong, { 'kustomize.toolkit.fluxcd.io/name': 'apps' }, undefined],
  ])(
    'KEYFILE-2: leaves a Secret immutable, unless it has to follow a source (%#)',
    async ({ key }, labels, immutable) => {
      const { kube, keys, load } = scene({});
      kube.put(Secret, { metadata: { name: NAME, labels }, data: dataOfKeys({ key }) });
      expect(await load({ key: right.key })).toMatchObject({ changed: key !== right.key });
      expect([keys().key, kube.get(Secret, NAME)?.immutable]).toEqual([right.key, immutable]);
    },
  );

  test('KEYFILE-2: keeps a damaged key, other entries and the metadata', async () => {
    const { kube, load } = scene({});
    const data = { key: right.key.subarray(1).toString('base64'), note: 'YWJj' };
    const labels = { 'kustomize.toolkit.fluxcd.io/name': 'apps' };
    kube.put(Secret, { metadata: { name: NAME, labels }, immutable: true, data });
    expect((await load({ key: right.key })).warnings).toEqual([expect.stringContaining('managed by Flux')]);
    const secret = kube.get(Secret, NAME);
    expect(Object.values(secret?.data ?? {})).toEqual([...Object.values(data), right.key.toString('base64')]);
    expect(secret?.metadata.labels).toEqual(labels);
  });

  test('KEYFILE-2: works before the cluster exists, and checks the key against volumes that were kept', async () => {
    const { kube, keys, load } = scene({});
    kube.delete(OpenBaoClusters, 'bao');
    await expect(load({ key: wrong.key })).rejects.toThrow('but the data needs');
    expect((await load({ key: right.key })).text).toContain('bao does not exist yet');
    expect(kube.get(Secret, NAME)?.metadata.annotations).toHaveProperty(['openbao.org/seal-key-loaded']);
    expect(keys()).toEqual({ key: right.key });
  });

  test('replaces the wrong key of a cluster that waits for its backup', async () => {
    const status = { initFrom: { sealKeyIds: [right.id] } };
    const { keys, load } = scene({ secret: { key: wrong.key }, needed: [], status });
    expect(await load({ key: right.key })).toMatchObject({
      replacedKeyId: wrong.id,
      text: expect.stringContaining('restores the backup now'),
    });
    expect(keys()).toEqual({ key: right.key, ...retired(wrong) });
  });

  test('refuses a second, unrelated file until it is known which key is needed', async () => {
    const { kube, keys, load } = scene({ needed: [], status: {} });
    await load({ key: right.key });
    await expect(load({ key: wrong.key })).rejects.toThrow('nothing shows yet which one');
    expect(keys()).toEqual({ key: right.key });
    await load({ key: newer.key, ...retired(right) });
    expect(keys().key).toEqual(newer.key);
    const status = { initFrom: { sealKeyIds: [wrong.id] } };
    kube.put(OpenBaoClusters, { metadata: { name: 'bao' }, spec: {}, status });
    await load({ key: wrong.key });
    expect(keys().key).toEqual(wrong.key);
  });

  test('does not replace the key with which members are being initialized', async () => {
    const { load } = scene({
      secret: { key: right.key },
      members: [{ key: right.key }],
      needed: [],
      status: {},
    });
    await expect(load({ key: wrong.key })).rejects.toThrow('does not need');
  });

  test('adds a key that backups need, or any with --add, and leaves the current one', async () => {
    const backup = { sealKeys: [{ id: newer.id, count: 1, until: '2026-01-01T00:00:00Z' }] };
    const { keys, load } = scene({ secret: { key: right.key }, status: { initialized: true, backup } });
    await load({ key: newer.key });
    await load({ key: wrong.key }, true);
    expect(keys()).toEqual({ key: right.key, ...retired(newer), ...retired(wrong) });
    await expect(scene({}).load({ key: right.key }, true)).rejects.toThrow('has no current key');
  });

  test('an old file does not undo a rotation, and completes a Secret that lacks the old key', async () => {
    const rotating = { key: newer.key, ...retired(right) };
    for (const given of [{ secret: rotating }, { secret: { key: newer.key }, needed: [right.id, newer.id] }]) {
      const { keys, load } = scene(given);
      await load({ key: right.key });
      expect(keys()).toEqual(rotating);
    }
  });

  test('an old file does not undo a rotation before the data is back either', async () => {
    const rotated = { key: newer.key, ...retired(right) };
    for (const status of [{}, { initFrom: { sealKeyIds: [right.id] } }]) {
      const { keys, load } = scene({ secret: rotated, needed: [], status });
      await load({ key: right.key });
      expect(keys()).toEqual(rotated);
    }
  });

  test('asks to save the current key if the file lacks it, as in a cluster that came back empty', async () => {
    const backup = { sealKeys: [{ id: wrong.id, count: 1, until: '2026-01-01T00:00:00Z' }] };
    const { load } = scene({ secret: { key: right.key }, status: { initialized: true, backup } });
    expect((await load({ key: wrong.key })).text).toMatch(
      new RegExp(`lacks the current key ${right.id}.*seal-key save bao --file=`),
    );
    for (const keys of [{ key: right.key }, undefined]) expect((await load(keys)).text).not.toContain('WARNING');
  });

  describe('into a cluster that came back empty', () => {
    const backup = { sealKeys: [{ id: wrong.id, count: 1, until: '2026-01-01T00:00:00Z' }] };
    const undecided = { type: 'PredecessorBackups', status: 'True', reason: 'Undecided', message: '' };
    const status = { initialized: true, backup, conditions: [undecided] } as ClusterStatus;

    test.each([{ key: wrong.key }, { key: newer.key, ...retired(wrong) }])(
      'KEYFILE-2: makes the saved key the current one, so that the file opens later backups (%#)',
      async (file) => {
        const { keys, load } = scene({ secret: { key: right.key }, status });
        await expect(load(file, true)).rejects.toThrow('would not open later backups');
        expect(await load(file)).toMatchObject({ replacedKeyId: right.id, unsavedKeyId: undefined });
        const all = { ...file, ...retired(right) };
        expect([keys(), keys(`${NAME}-next`)]).toEqual([all, all]);
        expect(await load(file)).toMatchObject({ changed: false });
      },
    );

    test('warns if later backups have another key, since the loaded one may have leaked', async () => {
      const sealKeys = [...backup.sealKeys, { id: newer.id, count: 1, until: '2026-02-01T00:00:00Z' }];
      const { load } = scene({ secret: { key: right.key }, status: { ...status, backup: { sealKeys } } });
      expect((await load({ key: wrong.key })).warnings).toEqual([
        expect.stringContaining(`later backups need the seal key ${newer.id}`),
      ]);
      expect((await load({ key: newer.key, ...retired(wrong) })).warnings).toEqual([]);
    });

    test('refuses a key that no backup needs', async () => {
      const { load } = scene({ secret: { key: right.key }, status });
      await expect(load({ key: newer.key })).rejects.toThrow('does not need');
    });

    test.each([
      [{ annotations: { 'openbao.org/seal-key-loaded': 'then' } }, {}],
      [{ labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps' } }, {}],
      [{}, retired(newer)],
    ])('keeps a key that was loaded, is managed, or was rotated to (%#)', async (metadata, others) => {
      const { kube, keys, load } = scene({ status });
      const data = dataOfKeys({ key: right.key, ...others });
      kube.put(Secret, { metadata: { name: NAME, ...metadata }, data });
      await load({ key: wrong.key });
      expect([keys().key, keys(`${NAME}-next`)]).toEqual([right.key, {}]);
    });
  });

  test('a file that has retired the current key makes its own the current one', async () => {
    const { keys, load } = scene({ secret: { key: right.key }, members: [{ key: right.key }] });
    const rotated = { key: newer.key, ...retired(right) };
    expect((await load(rotated)).text).toContain(`re-encrypts the data with ${newer.id}`);
    expect(keys()).toEqual(rotated);
  });

  test('a file that is newer than the data starts a re-encryption', async () => {
    const { keys, load } = scene({});
    expect((await load({ key: newer.key, previous: right.key })).text).toContain(
      `re-encrypts the data with ${newer.id}`,
    );
    expect(keys()).toEqual({ key: newer.key, previous: right.key, ...retired(right) });
  });

  test('names sealed members, and the file if no member runs', async () => {
    const { kube, load } = scene({});
    await expect(load()).rejects.toMatchObject({ hint: expect.stringContaining('seal-key load FILE') });
    kube.put(Pod, aMember('bao-0', true));
    expect((await load({ key: right.key })).text).toMatch(/delete pod bao-0$/);
  });

  test('restarts a member that has started with a wrong key, and so is labelled uninitialized', async () => {
    const { kube, load } = scene({});
    const { metadata, status } = aMember('bao-1', true);
    const labels = { ...metadata.labels, 'openbao-initialized': 'false' };
    const containerStatuses = [{ name: SERVER, state: { running: { startedAt: '2020-01-01T00:00:00Z' } } }];
    kube.put(Pod, aMember('bao-0'));
    kube.put(Pod, { metadata: { ...metadata, labels }, status: { ...status, containerStatuses } });
    expect((await load({ key: right.key })).text).toMatch(/delete pod bao-1$/);
  });

  test('INIT-3: names the folder in which a cluster that started empty found no backup', async () => {
    const conditions = [{ type: 'Initialized', status: 'True', reason: 'StartedEmpty' }];
    const status = { initialized: true, conditions, initFrom: { location: 's3://own' } } as ClusterStatus;
    await expect(scene({ secret: { key: right.key }, status }).load({ key: wrong.key })).rejects.toMatchObject({
      hint: expect.stringContaining('started EMPTY: there was no backup in s3://own'),
    });
  });

  test.each([
    { unusableSecrets: [{ field: 'spec.unseal' }] },
    { conditions: [{ type: 'Initialized', reason: 'WrongSealKey' }] },
  ])('waits until the status no longer has %j, but not for ever', async (status) => {
    const { kube, access } = scene({ status: status as never });
    const cluster = { metadata: { namespace: 'team', name: 'bao' } };
    const wait = (pause: () => unknown) =>
      untilKeyNoticed(access, cluster as never, new AbortController().signal, async () => {
        await pause();
      });
    expect(await wait(() => undefined)).toBe(false);
    expect(await wait(() => kube.put(OpenBaoClusters, cluster))).toBe(true);
  });

  test('a Secret that may not be read is not taken for a missing one', async () => {
    const { kube, load } = scene({ secret: { key: right.key } });
    kube.forbid(Secret, 'get');
    await expect(load({ key: right.key })).rejects.toThrow('you may not read');
  });
});

describe('the cluster of a load', () => {
  async function ownerAmong(names: readonly string[], given?: string, secret?: string): Promise<string> {
    const kube = new ApiFixture();
    for (const name of names) kube.put(OpenBaoClusters, { metadata: { name } });
    return (await findKeyOwner({ client: kube.client, namespace: 'team' }, given, { name: secret })).name;
  }

  test.each([
    [[], undefined, NAME, 'bao'],
    [['a', 'bao'], undefined, NAME, 'bao'],
    [['a'], undefined, undefined, 'a'],
    [['bao'], 'copy', NAME, 'copy'],
  ])('among %j, with --for %s and the Secret %s, is %s', async (names, given, secret, owner) => {
    expect(await ownerAmong(names, given, secret)).toBe(owner);
  });

  test.each([
    [['copy'], undefined, NAME, 'the file is of the cluster bao, but the namespace team has copy'],
    [['a', 'b'], undefined, undefined, 'the namespace team has a, b'],
    [[], undefined, 'bao-unse', 'has no OpenBaoCluster'],
    [[], '../a', NAME, '--for: is not the name'],
  ])('among %j, with --for %s and the Secret %s, is not guessed', async (names, given, secret, message) => {
    await expect(ownerAmong(names, given, secret)).rejects.toThrow(message);
  });
});

test('a key that is given in place of the file is not repeated', () => {
  expect(() => readSealKeyFile(right.key.toString('base64'))).toThrow(/^cannot read the file \(ENOENT\)$/);
  const content = `data:\n  key: ${right.key.toString('base64')}\nkind: Secret`;
  expect(() => readSealKeyFile(content)).toThrow(/^cannot read the file \(\w+\)$/);
});

test.each(['hex', 'base64'] as const)('load takes a key that the Secret had in %s, and no other', async (encoding) => {
  const key = Buffer.from(right.key.toString(encoding));
  const { load, keys } = scene({ needed: [digestOf(key)] });
  await expect(load({ key: wrong.key })).rejects.toThrow(`has the key ${wrong.id}, but the data needs`);
  expect(await load({ key: right.key })).toMatchObject({ verified: true, unsavedKeyId: undefined });
  expect(keys()).toEqual({ key });
  expect(await load({ key: right.key })).toMatchObject({ changed: false });
});

test('load announces no restore for a paused cluster', async () => {
  const { load } = scene({
    needed: [],
    spec: { paused: true },
    status: { initFrom: { sealKeyIds: [right.id] } },
  });
  expect((await load({ key: right.key })).text).toContain('The cluster is paused');
});
