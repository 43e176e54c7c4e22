/**
 * Holds the fake of `simulation/openbao/` against real servers of the same version. Where 2.4 differs, the fake follows
 * the later ones: see `STANDBYS_SERVE` and `OLDER_ENTRIES`.
 */
import { describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { redirectsRestore } from '../../simulation/openbao/standby.ts';
import { forAll, oracleTimeout } from '../../src/base/testing/oracle.ts';
import { enable, initialize, rotate, start, stop, write } from './actions.ts';
import { Comparison } from './comparison.ts';
import { STANDBYS_SERVE } from './facts.ts';
import { intentsOf, planOf, repairOf } from './histories.ts';
import { MEMBERS, OTHER } from './servers.ts';

const [FIRST, SECOND, THIRD] = MEMBERS;

/** About how many seconds the steps of a history take, after its cluster has formed. Other seeds get longer ones. */
const SECONDS = (process.env.ORACLE_SECONDS ?? process.env.ORACLE_SEED) ? { 1: 70, 3: 70 } : { 1: 36, 3: 26 };
/** What each lane adds to the seed. With the default seed, these have every kind of step between them. */
const LANES = { 1: [7], 3: [7, 8, 21] };

async function formCluster(both: Comparison, size: 1 | 3): Promise<void> {
  await both.step(initialize(FIRST, 'k1'));
  if (size === 3) await both.step(start(SECOND, 'k1'), start(THIRD, 'k1'));
}

/** Runs a generated history, and returns the kinds of its steps. */
async function runHistory(seed: number, size: 1 | 3): Promise<string[]> {
  await using both = await Comparison.create();
  await formCluster(both, size);
  const kinds: string[] = [];
  let left = SECONDS[size];
  for (const intent of await intentsOf(seed, size)) {
    const { step, seconds } = planOf(intent, both.fake, size);
    if (step.length === 0) continue;
    left -= seconds;
    if (left < 0) break;
    await both.step(...step);
    kinds.push(intent.kind);
    if (both.fake.unpredictable.length > 0) await both.step(...repairOf(both.fake));
  }
  return kinds;
}

/** Runs histories in several lanes at once, since real servers mostly wait. Returns the number of steps. */
async function runHistories(size: 1 | 3): Promise<number> {
  const begun = performance.now();
  const histories: string[][] = [];
  const runLane = (lane: number): Promise<number> =>
    forAll(1, async (random) => void histories.push(await runHistory(random.int(0, 2 ** 30) + lane, size)));
  const results = await Promise.allSettled(LANES[size].map(runLane));
  const kinds = histories.flat().sort();
  const counts = [...Map.groupBy(kinds, (kind) => kind)].map(([kind, { length }]) => `${kind} ${length}`);
  const seconds = Math.round((performance.now() - begun) / 1_000);
  process.stderr.write(
    `OpenBao ${VERSIONS.openbao}, size ${size}: ${histories.length} histories, ${kinds.length} steps, ` +
      `${seconds} s (${counts.join(', ')})\n`,
  );
  const failures = results.flatMap((result) => (result.status === 'rejected' ? [String(result.reason)] : []));
  if (failures.length > 0) throw new Error(failures.join('\n\n'));
  return kinds.length;
}

describe('the fake of OpenBao shows the same facts as real servers', () => {
  test.concurrent(
    'in generated histories of one server',
    async () => {
      expect(await runHistories(1)).toBeGreaterThan(0);
    },
    oracleTimeout(),
  );

  test.concurrent(
    'in generated histories of three members',
    async () => {
      expect(await runHistories(3)).toBeGreaterThan(0);
    },
    oracleTimeout(),
  );

  test.concurrent('when seal keys change, and snapshots go into other clusters', async () => {
    await using both = await Comparison.create();
    await both.step(initialize(FIRST, 'k1'), initialize(OTHER, 'k3'), enable(FIRST, 'two'));
    await both.step({ ...write(FIRST, 'two', 'a', 1), times: 11 }, { type: 'snapshot', at: FIRST });
    const restore = { type: 'restore', snapshot: 0, isForced: false } as const;
    expect(await both.step({ ...restore, at: OTHER })).toMatchObject({ [OTHER]: { cluster: 1 } });
    expect(await both.step({ ...restore, at: OTHER, isForced: true })).toMatchObject({
      [OTHER]: { state: 'sealed' },
    });
    const clone = { state: 'active', cluster: 0, secrets: { 'two/data/a': 1 } };
    expect(await both.step(stop(OTHER), start(OTHER, 'k3', 'k1'))).toMatchObject({ [OTHER]: clone });

    await both.step(stop(FIRST), start(FIRST, 'k2', 'k1'));
    await both.step({ type: 'snapshot', at: FIRST });
    expect(both.fake.outcomes).toMatchObject([{ sealKeyId: 'k2', rootKeyId: 'k1' }]);
    await both.step(rotate(FIRST, 'root'), rotate(FIRST, 'keyring'), write(FIRST, 'two', 'a', 2));
    await both.step(stop(FIRST), start(FIRST, 'k2'));
    // The keyring in its memory opens the snapshot, but its seal key does not.
    expect(await both.step({ ...restore, at: FIRST, isForced: true })).toMatchObject({ [FIRST]: clone });
    expect(await both.step(stop(FIRST), start(FIRST, 'k2'))).toMatchObject({ [FIRST]: { state: 'sealed' } });
  });

  test.concurrent(
    'when the first of three members restores a backup on an empty disk, and the others return',
    async () => {
      await using both = await Comparison.create();
      await formCluster(both, 3);
      await both.step(write(FIRST, 'secret', 'a', 1), { type: 'snapshot', at: FIRST }, write(FIRST, 'secret', 'a', 2));
      await both.step(
        ...MEMBERS.map((name) => stop(name, false)),
        { type: 'disk', at: FIRST, change: 'lose' },
        initialize(FIRST, 'k1'),
      );
      await both.step({ type: 'restore', at: FIRST, snapshot: 0, isForced: false });
      const restored = { cluster: 0, secrets: { 'secret/a': 1 } };
      const old = { cluster: 0, secrets: { 'secret/a': 2 } };
      const waiting = { state: 'standby', ...(STANDBYS_SERVE && old) };
      const alone = { ...restored, state: 'active', peers: [`${FIRST} voter leader`] };
      expect(await both.step(start(SECOND, 'k1'))).toMatchObject({ [FIRST]: alone, [SECOND]: waiting });

      // Two leaders with one cluster ID.
      const split = await both.step(start(THIRD, 'k1'));
      expect(split[FIRST]).toMatchObject(alone);
      expect([split[SECOND], split[THIRD]].filter(({ state }) => state === 'active')).toMatchObject([old]);

      // A restart loads the backup's TLS key, so the other leader reaches it.
      const { [FIRST]: contested } = await both.step(stop(FIRST), start(FIRST, 'k1'));
      expect(contested).toMatchObject({ state: 'standby', ...(STANDBYS_SERVE && restored) });
    },
  );

  /** Restores another cluster's snapshot into three members, restarts the third, and writes. */
  async function restoreOtherCluster(both: Comparison) {
    await both.step(
      initialize(OTHER, 'k1'),
      write(OTHER, 'secret', 'a', 1),
      { type: 'snapshot', at: OTHER },
      stop(OTHER, false),
    );
    await formCluster(both, 3);
    await both.step({ type: 'restore', at: FIRST, snapshot: 0, isForced: false });
    await both.step(stop(THIRD), start(THIRD, 'k1'));
    return both.step(write(FIRST, 'secret', 'a', 2));
  }

  test.concurrent('when standbys get a restore, and restart after one of another cluster', async () => {
    await using both = await Comparison.create();
    const facts = await restoreOtherCluster(both);
    expect(facts[THIRD]).toMatchObject({ cluster: 0, ...(STANDBYS_SERVE && { secrets: { 'secret/a': 1 } }) });
  });

  // The fake's standbys always serve. Before 2.5 real ones pass each request on, so there is nothing to compare.
  if (STANDBYS_SERVE)
    test.concurrent('when standbys that serve get requests after such a restore', async () => {
      await using both = await Comparison.create();
      await restoreOtherCluster(both);
      await both.step({ type: 'log in', at: SECOND, by: 'jwt', isValid: true }, { type: 'snapshot', at: SECOND });
      expect(both.fake.outcomes).toMatchObject([{ status: 400 }, { status: 307 }]);
      const refused = await both.step({ type: 'restore', at: THIRD, snapshot: 0, isForced: false });
      const isRedirected = redirectsRestore(VERSIONS.openbao);
      expect(both.fake.outcomes).toMatchObject([{ status: isRedirected ? 307 : 204 }]);
      expect(refused[THIRD]).toEqual(
        isRedirected ? expect.objectContaining({ state: 'standby' }) : { state: 'sealed' },
      );
    });
});
