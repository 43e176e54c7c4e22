/** The real servers are the reader's oracle. `ORACLE_SEED` gives them other secrets. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { type OpenedBackup, type ReadScope, UnreadableEntry } from '../../src/archive/opened-backup.ts';
import { forEachConcurrently } from '../../src/base/concurrently.ts';
import { parseExactJson } from '../../src/base/json.ts';
import { Random } from '../../src/base/testing/oracle.ts';
import { compareContents } from '../../src/executor/inspect/compare.ts';
import { type Contents, contentsOf } from '../../src/executor/inspect/contents.ts';
import { findSecret } from '../../src/executor/inspect/find-secret.ts';
import { readFolder } from '../../src/executor/inspect/read-folder.ts';
import type { ServerHealth } from '../../src/openbao/node.ts';
import { UnknownLayout, WrongKey } from '../../src/reader/failures.ts';
import { decryptRootKey, type Keys } from '../../src/reader/keys.ts';
import { readBackup } from '../../src/reader/read-backup.ts';
import { readPair } from '../../src/reader/read-pair.ts';
import { pathOf } from '../../src/reader/testing/reading.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { Agreement, remembering, sortedByKey } from './agreement.ts';
import { asTheApiShows } from './api-view.ts';
import { type Inventory, inventoryOf } from './inventory.ts';
import { EXPIRING } from './kv-engine.ts';
import { OracleServer, type Snapshot } from './oracle-server.ts';
import { HAS_SEALED_NAMESPACES, UntidyServer } from './untidy-server.ts';

const FIRST_SEED = Number(process.env.ORACLE_SEED || 1);
const TWO_HOURS = 7_200_000;
/**
 * Paths of secrets and folders that each narrow scope is opened for, besides those of every seed. Each costs a pass.
 */
const SAMPLED_PATHS = 40;

/** Paths that name no secret and no folder in a KV engine, or none that can be read. */
const OTHER_PATHS = [
  ...['nowhere', 'nowhere/x', 'tw', 'twofold/x', 'apps', 'apps/eu', 'apps/eu/tw/x', 'moved/x', 'disabled/x'],
  ...['two/kinds/removed', 'one/kinds/removed/only', 'two/data/kinds', 'two/kinds/odd/x', 'two/kind'],
  ...['transit/keys/key', 'apps/pki', 'cubbyhole/mine', 'identity/entity', 'sys/policy/reader', 'auth/token'],
  ...['team', 'team/inner', 'team/sys/mounts', 'team/transit/x', 'team/one/kinds', 'team-2/two/kinds'],
  ...['team/inner/two/kinds', 'team/leaves', 'inner/one', 'gone/one', 'locked-later/below/two/x'],
  ...['team/sealed', 'team/sealed/two', 'team/sealed/below/two/x'],
];

/** A snapshot, and what the server had then. */
interface Moment {
  readonly snapshot: Snapshot;
  readonly contents: Contents;
}

describe.each([
  { name: 'OpenBao with a static seal', program: 'bao', seal: 'static', seed: FIRST_SEED },
  { name: 'OpenBao with a Shamir seal', program: 'bao', seal: 'shamir', seed: FIRST_SEED + 1 },
  { name: 'Vault with a Shamir seal', program: 'vault', seal: 'shamir', seed: FIRST_SEED + 2 },
] as const)('$name', ({ program, seal, seed }) => {
  const live = shared(() => OracleServer.start({ program, seal }));
  const random = new Random(seed);
  const agreement = new Agreement();
  let health: ServerHealth;
  let moments: Record<'filled' | 'changed' | 'rekeyed', Moment>;
  /** The last snapshot, the server as it was then, and what it listed. */
  let snapshot: Snapshot;
  let server: OpenedBackup;
  let inventory: Inventory;

  async function moment(later: number): Promise<Moment> {
    snapshot = await live().snapshot(later);
    server = remembering(await live().asBackup(snapshot.time));
    return { snapshot, contents: await contentsOf(server) };
  }

  beforeAll(async () => {
    health = await live().health();
    const untidy = new UntidyServer(live(), random);
    await untidy.fill();
    const filled = await moment(0);
    await untidy.change();
    const changed = await moment(TWO_HOURS);
    await untidy.changeWithNewKeys();
    moments = { filled, changed, rekeyed: await moment(TWO_HOURS) };
    // Before any test undeletes a version.
    inventory = await inventoryOf(server);
  });

  afterAll(() => agreement.record({ product: health.product, version: health.version, seal, seed }));

  const shown = (backup: OpenedBackup): OpenedBackup => asTheApiShows(backup, health);

  async function open(scope: ReadScope, keys = snapshot.keys): Promise<OpenedBackup> {
    return shown((await readBackup({ ...snapshot, keys }, scope)).backup);
  }

  /** Opens the last snapshot whole. The function that it returns puts one question to it and to the server. */
  async function openEverything() {
    const { backup } = await readBackup(snapshot, { kind: 'everything' });
    const reader = shown(backup);
    const same = async <T>(what: string, about: string, ask: (one: OpenedBackup) => Promise<T>) =>
      agreement.compare(what, about, await ask(server), () => ask(reader));
    return { backup, same };
  }

  /** The paths of all engines and of every kind of secret, some of the others, and some that just miss. */
  function somePaths(): string[] {
    const all = [...inventory.folders, ...inventory.secrets.map(({ secret }) => secret)];
    const paths = all.map((location) => pathOf(location).replace(/\/$/, '')).toSorted();
    const sampled = random.list(SAMPLED_PATHS, SAMPLED_PATHS, () => random.pick(paths));
    return [
      ...new Set([
        ...all.filter(({ name }) => name === '').map((engine) => pathOf(engine).slice(0, -1)),
        ...paths.filter((path) => /^(two|one|team\/two)\/kinds(?!\/deep\/.*deep$)/.test(path)),
        ...sampled,
        ...sampled.slice(0, SAMPLED_PATHS / 4).map((path) => path + random.pick(['x', ' ', '/x'])),
        ...OTHER_PATHS,
      ]),
    ];
  }

  test('READ-1: the reader has the namespaces, mounts, audit devices and policies of the server', async () => {
    const { backup, same } = await openEverything();
    await same('clusterId', '', (one) => Promise.resolve([one.clusterId, one.time]));
    const devices = await live().request<Record<string, unknown>>('GET', 'sys/audit');
    await agreement.compare<unknown>('auditDevices', '', sortedByKey(Object.entries(devices)), async () =>
      sortedByKey(await backup.auditDevices()),
    );
    const states: string[] = [];
    for (const namespace of inventory.namespaces) {
      await same('namespaces', namespace, (one) => one.namespaces(namespace));
      for (const name of await server.namespaces(namespace)) {
        await same('namespaceState', namespace + name, (one) => one.namespaceState(namespace, name));
        states.push(await server.namespaceState(namespace, name));
      }
      for (const table of ['mounts', 'auth'] as const)
        await same('mounts', namespace + table, async (one) => new Map(await one.mounts(namespace, table)));
      for (const kind of ['acl', 'password'] as const)
        await same('policies', namespace + kind, (one) => one.policies(namespace, kind));
      for (const name of (await server.policies(namespace, 'acl')).keys()) {
        await same('policySettings', namespace + name, (one) => one.policySettings(namespace, name));
        expect(backup.unknownPolicyFields(namespace, name)).toEqual([]);
      }
    }
    agreement.expectNoDifference();
    expect(Object.keys(devices)).toEqual(expect.arrayContaining(['file/', 'local/ü/']));
    const expected = ['locked', 'open', ...(HAS_SEALED_NAMESPACES ? ['sealed'] : [])];
    expect(new Set(states)).toEqual(new Set(program === 'bao' ? expected : []));
  });

  test('READ-1: the reader has every folder, secret and version of the server, and no other', async () => {
    const { same } = await openEverything();
    for (const folder of inventory.folders) {
      await same('list', pathOf(folder), async (one) => (await one.list(folder)).map(({ name }) => name));
      const missing = { ...folder, name: `${folder.name}missing` };
      await same('list', pathOf(missing), (one) => one.list({ ...missing, name: `${missing.name}/` }));
      if (folder.engine === 1) await same('readPlain', pathOf(missing), (one) => one.readPlain(missing));
      else await same('metadata', pathOf(missing), (one) => one.metadata(missing));
    }
    for (const engine of inventory.folders.filter(({ engine, name }) => engine === 2 && name === ''))
      await same('config', pathOf(engine), (one) => one.config(engine));
    for (const { secret, metadata } of inventory.secrets) {
      const path = pathOf(secret);
      if (metadata === undefined) await same('readPlain', path, async (one) => ({ data: await one.readPlain(secret) }));
      else await same('metadata', path, (one) => one.metadata(secret));
      const kept = Object.entries(metadata?.versions ?? {}).filter(([, { destroyed }]) => !destroyed);
      for (const [version, state] of kept) {
        await same('readVersion', `${path} ${version}`, async (one) => ({
          data: await one.readVersion(secret, Number(version), state),
        }));
      }
    }
    agreement.expectNoDifference();
    expect(inventory.secrets.length).toBeGreaterThan(100);
  });

  test('READ-1: with only one path kept in memory, it finds the same secret, or misses it for the same reason', async () => {
    for (const path of somePaths()) {
      await agreement.compare('findSecret', path, await findSecret(server, path), async () =>
        findSecret(await open({ kind: 'secret', path }), path),
      );
    }
    agreement.expectNoDifference();
  });

  test('READ-1: with only one path kept in memory, it reads the same folder, or misses it for the same reason', async () => {
    for (const path of somePaths()) {
      await agreement.compare('readFolder', path, await readFolder(server, path), async () =>
        readFolder(await open({ kind: 'folder', path }), path),
      );
    }
    agreement.expectNoDifference();
  });

  test('READ-2: two snapshots that are read in step differ as the server did at their times', async () => {
    for (const [from, one] of Object.entries(moments)) {
      for (const [to, other] of Object.entries(moments)) {
        const expected = compareContents(one.contents, other.contents);
        await agreement.compare('compareContents', `${from} to ${to}`, expected, async () => {
          const [first, second] = await readPair(one.snapshot, other.snapshot);
          return compareContents(await contentsOf(shown(first.backup)), await contentsOf(shown(second.backup)));
        });
      }
    }
    agreement.expectNoDifference();
    // The first is stored alike in both snapshots, and the second has the same values in another engine.
    const { secrets, 'secrets engines': engines } = compareContents(
      moments.filled.contents,
      moments.changed.contents,
    ).parts;
    expect(secrets.removed).toContain(`two/${EXPIRING}`);
    expect([...secrets.added, ...secrets.removed, ...secrets.changed]).not.toContain('again/same');
    expect(engines.changed).toEqual(['again/']);
  });

  test('READ-3: a root key alone opens a snapshot, and keys from before a rotation do not', async () => {
    const rootKeysOf = ({ storedRootKey, sealKey }: Snapshot): Keys => ({
      rootKeys: [decryptRootKey(storedRootKey, sealKey) ?? Buffer.alloc(0)],
    });
    await agreement.compare('contentsOf', 'root key', moments.rekeyed.contents, async () =>
      contentsOf(await open({ kind: 'everything' }, rootKeysOf(snapshot))),
    );
    agreement.expectNoDifference();
    const before = moments.changed.snapshot;
    for (const keys of [rootKeysOf(before), ...(seal === 'shamir' ? [before.keys] : [])])
      await expect(open({ kind: 'everything' }, keys)).rejects.toThrow(WrongKey);
  });

  // The remaining tests write to the server.
  test('READ-4: the reader returns what was written, also where the API rounds it or takes it for an error', async () => {
    const numbers = '{"large":9007199254740993,"price":1.10}';
    const before = Date.now();
    await live().write('two/data/exact', { data: parseExactJson(numbers) });
    const after = Date.now();
    await live().write('one/exact', { error: 'is its only key' });
    const written = await live().snapshot();
    const { backup } = await readBackup(written, { kind: 'everything' });
    const api = await live().asBackup(written.time);
    const latest = async (one: OpenedBackup, path: string) => {
      const found = await findSecret(one, path);
      return 'secret' in found ? found.secret.versions[0] : undefined;
    };

    const { data, time = '' } = (await latest(backup, 'two/exact')) ?? {};
    expect(JSON.stringify(data)).toBe(numbers);
    expect((await latest(api, 'two/exact'))?.data).toEqual({ large: 9007199254740992, price: 1.1 });
    expect(Date.parse(time)).toBeGreaterThanOrEqual(before);
    expect(Date.parse(time)).toBeLessThanOrEqual(after);
    expect((await latest(backup, 'one/exact'))?.data).toEqual({ error: 'is its only key' });
    await expect(latest(api, 'one/exact')).rejects.toThrow(UnreadableEntry);
  });

  test('READ-5: a secret whose place the reader cannot compute is an unknown layout, not a miss', async () => {
    const path = `two/${'folder/'.repeat(150)}secret`;
    await live().write(path.replace('/', '/data/'), { data: { far: 'down' } });
    const written = await live().snapshot();
    expect(await findSecret(await live().asBackup(written.time), path)).toHaveProperty('secret');
    const { backup } = await readBackup(written, { kind: 'secret', path });
    await expect(findSecret(backup, path)).rejects.toThrow(UnknownLayout);
  });

  test('READ-5: while an engine is upgraded or moved, a snapshot has all its secrets or an unknown layout', async () => {
    const names = Array.from({ length: 200 }, (_, at) => `secret-${at}`).toSorted();
    await live().write('sys/mounts/busy', { type: 'kv' });
    await forEachConcurrently(names, (name) => live().write<undefined>(`busy/${name}`, { name }));
    const snapshots: Snapshot[] = [];
    const snapshotsUntilServing = (mount: string) =>
      until(`${mount} serves`, async () => {
        snapshots.push(await live().snapshot());
        return live().request('GET', `${mount}/config`);
      });
    await live().write('sys/mounts/busy/tune', { options: { version: '2' } });
    await snapshotsUntilServing('busy');
    await live().write('sys/remount', { from: 'busy', to: 'calm' });
    await snapshotsUntilServing('calm');
    snapshots.push(await live().snapshot());

    const outcomes = await Promise.all(snapshots.map((each) => namesAt(each, ['busy', 'calm'])));
    for (const outcome of outcomes) expect([names, 'unknown layout']).toContainEqual(outcome);
    expect(outcomes.at(-1)).toEqual(names);
  });
});

/** The names of the secrets that can be read in some folders of a snapshot. */
async function namesAt(snapshot: Snapshot, paths: readonly string[]): Promise<string[] | 'unknown layout'> {
  const names: string[] = [];
  try {
    for (const path of paths) {
      const found = await readFolder((await readBackup(snapshot, { kind: 'folder', path })).backup, path);
      if ('folder' in found) names.push(...found.folder.secrets.map(({ name }) => name));
    }
    return names;
  } catch (error) {
    if (error instanceof UnknownLayout) return 'unknown layout';
    throw error;
  }
}
