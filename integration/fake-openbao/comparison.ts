import { isDeepStrictEqual } from 'node:util';
import { VERSIONS } from '../../emulators/versions.ts';
import { messageOf } from '../../src/base/failure.ts';
import { isOlder } from '../../src/base/version.ts';
import type { Action } from './actions.ts';
import { Client, type Outcome } from './client.ts';
import { type Facts, readFacts, readStates, type States } from './facts.ts';
import { FakeServers } from './fake-servers.ts';
import { RealServers } from './real-servers.ts';
import { MEMBERS, type Name, NAMES } from './servers.ts';

/** Actions after which the facts are compared. */
export type ActionGroup = readonly Action[];

/** The fake after a history. */
export interface Replay {
  readonly servers: FakeServers;
  readonly client: Client;
  /** The outcomes of the last step. */
  readonly outcomes: readonly Outcome[];
  readonly facts: Facts;
  /**
   * Standbys that have just caught up over a restore or a rotation of the keyring. What a real one serves until it
   * restarts depends on timing, and on what it has read before, so only its state is compared.
   */
  readonly unpredictable: readonly Name[];
}

interface Played {
  readonly step: ActionGroup;
  /** The member that led the real servers afterwards. */
  readonly leader: Name | undefined;
}

/**
 * By how many entries the totals of two snapshots may differ, of about 40. A real server has none or two advertisements
 * of a leader for some seconds after an election or a restore, and two of its entities may share an entry. Each
 * rotation of the keyring adds one to this: its link to the new key is deleted after two minutes, which pass sooner for
 * the fake.
 */
const TOLERANCE = 2;
/** Entries that 2.4 has and 2.6 has not: its feature flags, and two that a rotation of the root key writes. */
const OLDER_ENTRIES = isOlder(VERSIONS.openbao, '2.6.0') ? 3 : 0;
/** Milliseconds that real servers get to arrive at the facts of the fake. */
const TIMEOUT_MS = 40_000;
/** Milliseconds between two looks at the real servers. */
const POLL_MS = 250;
/**
 * Milliseconds for which a real server has to stay sealed, or without a leader, since each one that starts passes
 * through these states. An election after a start takes up to 6 s, and a join as long.
 */
const STAYS_MS = { sealed: 1_000, alone: 6_500 };

/** Runs steps on real servers and on the fake, and compares what they show. */
export class Comparison {
  /** The fake after the steps so far. */
  fake: Replay;
  readonly #real: RealServers;
  readonly #client: Client;
  readonly #history: Played[] = [];

  private constructor(real: RealServers, fake: Replay) {
    this.#real = real;
    this.#client = new Client(real);
    this.fake = fake;
  }

  /** Begins with no server running. */
  static async create(): Promise<Comparison> {
    return new Comparison(await RealServers.create(), await replay([]));
  }

  /** The steps so far. */
  get steps(): ActionGroup[] {
    return this.#history.map(({ step }) => step);
  }

  /**
   * Runs one step, and waits until the real servers have settled.
   * @returns the facts that both sides show
   * @throws with all steps and the servers' logs, if the two differ
   */
  async step(...step: ActionGroup): Promise<Facts> {
    try {
      const outcomes = await performAll(this.#client, step);
      await this.#untilEqual(step);
      this.#requireOutcomes(outcomes);
      return this.fake.facts;
    } catch (error) {
      const steps = [...this.#history.filter((played) => played.step !== step), { step }].map((played) =>
        JSON.stringify(played),
      );
      throw new Error([messageOf(error), 'Steps:', ...steps, await this.#real.logs()].join('\n'), {
        cause: error,
      });
    }
  }

  /** The snapshots that were taken so far, of the real servers and of the fake. */
  get snapshots(): Readonly<Record<'real' | 'fake', Client['snapshots']>> {
    return { real: this.#client.snapshots, fake: this.fake.client.snapshots };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#real[Symbol.asyncDispose]();
  }

  /**
   * Waits until the real servers show the facts of the fake. Chance decides real elections, so the fake replays the
   * history with each leader that is seen as its favorite.
   */
  async #untilEqual(step: ActionGroup): Promise<void> {
    const replays = new Map<Name | undefined, Replay>();
    const begun = performance.now();
    let differed = begun;
    for (;;) {
      const states = await readStates(this.#client);
      const leader = MEMBERS.findLast((name) => states[name] === 'active');
      const fake = replays.get(leader) ?? (await replay([...this.#history, { step, leader }]));
      replays.set(leader, fake);
      const difference = await this.#differenceTo(fake, states);
      if (difference !== undefined) differed = performance.now();
      if (differed - begun > TIMEOUT_MS) throw new Error(difference);
      const left = difference === undefined ? differed + timeToStay(step, fake) - performance.now() : POLL_MS;
      if (left <= 0) {
        this.#history.push({ step, leader });
        this.fake = fake;
        return;
      }
      await this.#real.pass(left);
    }
  }

  /**
   * Describes the first difference between the real servers and the fake, if there is one. The states come first, since
   * they take one request for each server.
   */
  async #differenceTo(fake: Replay, states: States): Promise<string | undefined> {
    const other = NAMES.find((name) => states[name] !== fake.facts[name].state);
    if (other !== undefined) return sideBySide(`the state of ${other}`, states[other], fake.facts[other].state);
    const lag = await this.#lagOfFollowers(fake);
    if (lag !== undefined) return lag;
    const facts = await readFacts(this.#client);
    const name = NAMES.find(
      (one) => !fake.unpredictable.includes(one) && !isDeepStrictEqual(facts[one], fake.facts[one]),
    );
    return name && sideBySide(name, facts[name], fake.facts[name]);
  }

  /**
   * Describes the first server that follows in the fake, but has not reached the index of its real leader or does not
   * forward requests to it.
   */
  async #lagOfFollowers({ servers, unpredictable }: Replay): Promise<string | undefined> {
    for (const name of MEMBERS) {
      const { leader, replica, isLeader } = servers.at(name) ?? {};
      if (leader === undefined || replica === undefined || isLeader) continue;
      const needed = await this.#client.index(leader.settings.host as Name);
      // A follower that lacks an encryption key shows no index once it has caught up.
      if ((await this.#client.index(name)) < needed) return `${name} follows only in the fake`;
      // After a restore, it takes a real follower some seconds to connect again.
      const { status } = await this.#real.send(name, { method: 'GET', path: 'secret/a', token: 's.unknown' });
      if (status !== 403 && !unpredictable.includes(name)) return `${name} does not forward: status ${status}`;
    }
    return undefined;
  }

  #requireOutcomes(outcomes: readonly Outcome[]): void {
    const rotations = this.steps
      .flat()
      .filter((action) => action.type === 'send' && action.path === 'sys/rotate/keyring');
    for (const [index, { entries = 0, ...real }] of outcomes.entries()) {
      const { entries: total = 0, ...fake } = this.fake.outcomes[index] ?? {};
      if (!isDeepStrictEqual(real, fake)) throw new Error(sideBySide(`action ${index}`, real, fake));
      if (Math.abs(entries - total) > TOLERANCE + OLDER_ENTRIES + rotations.length)
        throw new Error(sideBySide('the total of entries', entries, total));
    }
  }
}

async function performAll(client: Client, step: ActionGroup): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const action of step) outcomes.push(await client.perform(action));
  return outcomes;
}

async function replay(history: readonly Played[]): Promise<Replay> {
  const servers = new FakeServers();
  const client = new Client(servers);
  let outcomes: Outcome[] = [];
  let unpredictable: Name[] = [];
  for (const { step, leader } of history) {
    const before = MEMBERS.map((name) => servers.at(name)?.missedRestore);
    servers.favor(leader);
    outcomes = await performAll(client, step);
    await servers.settle();
    const hasRestored = step.some(({ type }) => type === 'restore');
    unpredictable = MEMBERS.filter((name, index) => {
      const { missedRestore, lacksEncryptionKey } = servers.at(name) ?? {};
      return (
        lacksEncryptionKey === true || (!hasRestored && missedRestore !== undefined && missedRestore !== before[index])
      );
    });
  }
  return { servers, client, outcomes, unpredictable, facts: await readFacts(client) };
}

/** Milliseconds for which the real servers have to keep showing the facts of the fake after a step. */
function timeToStay(step: ActionGroup, { servers, facts }: Replay): number {
  const times = step.map((action) => {
    if (action.type !== 'start') return 0;
    if (facts[action.at].state === 'sealed') return STAYS_MS.sealed;
    return servers.at(action.at)?.leader === undefined ? STAYS_MS.alone : 0;
  });
  return Math.max(0, ...times);
}

function sideBySide(what: string, real: unknown, fake: unknown): string {
  return `${what} differs:\n  real ${JSON.stringify(real)}\n  fake ${JSON.stringify(fake)}`;
}
