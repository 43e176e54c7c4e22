import * as fc from 'fast-check';
import { rootKeyIn } from '../../simulation/openbao/seal.ts';
import {
  type Action,
  enable,
  type Engine,
  initialize,
  pathOf,
  rotate,
  SECRETS,
  start,
  stop,
  write,
} from './actions.ts';
import type { ActionGroup, Replay } from './comparison.ts';
import { STANDBYS_SERVE } from './facts.ts';
import { type Keys, MEMBERS, type Name, OTHER } from './servers.ts';

/** What a step is chosen from. */
interface Situation {
  readonly fake: Replay;
  /** The members of the first cluster, running or not, with the leader first. */
  readonly members: readonly Name[];
  /** One of some items, by the next generated number; undefined if there is none. */
  readonly pick: <T>(items: readonly T[]) => T | undefined;
  /** One of some constants. */
  readonly oneOf: <T>(first: T, ...others: T[]) => T;
}

/** A kind of step. */
interface Kind {
  /** How often it is generated, relative to the others. */
  readonly weight: number;
  /** About how long real servers take for it. */
  readonly seconds: number;
  /** Returns the actions of the step; none if the situation does not allow it. */
  readonly plan: (situation: Situation) => ActionGroup;
}

/** A generated step, which becomes actions only in a situation. */
export interface Intent {
  readonly kind: string;
  readonly numbers: readonly number[];
}

const ALL_ENGINES = ['two', 'secret', 'two', 'one'] as const satisfies Engine[];

const leaders = ({ fake, members }: Situation): Name[] =>
  [...members, OTHER].filter((name): name is Name => fake.facts[name as Name].state === 'active');
const running = ({ fake, members }: Situation): Name[] => members.filter((name) => fake.servers.at(name) !== undefined);
const stopped = ({ fake, members }: Situation): Name[] => members.filter((name) => fake.servers.at(name) === undefined);
/** Leaders and their followers. The response of any other standby depends on what its last leader could still write. */
const serving = (situation: Situation): Name[] => {
  const { servers } = situation.fake;
  const follows = (name: Name): boolean =>
    servers.at(name)?.isLeader === false && servers.at(name)?.leader !== undefined;
  const standbys = running(situation).filter(follows);
  return [...leaders(situation), ...(STANDBYS_SERVE ? standbys : [])];
};

/** A step at one of some servers. */
function at(
  candidates: (situation: Situation) => Name[],
  plan: (name: Name, situation: Situation) => ActionGroup | Action | false,
): Kind['plan'] {
  return (situation) => {
    const name = situation.pick(candidates(situation));
    return name === undefined ? [] : [plan(name, situation) || []].flat();
  };
}

/** The keys that open a server's disk, or with an empty disk, that let it join. */
function workingKeys(name: Name, { fake: { servers }, members }: Situation): Keys {
  const { replica } = [name, ...members].map((one) => servers.diskOf(one)).find((disk) => disk.replica) ?? {};
  const needed = replica === undefined ? 'k1' : rootKeyIn(replica.entries).id;
  return [needed, needed === 'k1' ? 'k2' : 'k1'];
}

function withToken(type: 'use token' | 'revoke token'): Kind['plan'] {
  return at(serving, (name, { fake, pick }) => {
    const token = pick([...fake.client.tokens.keys()]);
    return token !== undefined && { type, at: name, token };
  });
}

function restoreAt(name: Name, { fake, pick, oneOf }: Situation): ActionGroup {
  const snapshot = pick([...fake.client.snapshots.keys()]);
  return snapshot === undefined ? [] : [{ type: 'restore', at: name, snapshot, isForced: oneOf(false, true) }];
}

const ANY_SIZE: Readonly<Record<string, Kind>> = {
  write: {
    weight: 16,
    seconds: 0.2,
    plan: at(leaders, (name, { oneOf }) => ({
      ...write(name, oneOf(...ALL_ENGINES), oneOf(...SECRETS), oneOf(1, 2, 3, 4, 5, 6, 7)),
      // An engine keeps ten versions.
      times: oneOf(1, 1, 1, 11),
    })),
  },
  delete: {
    weight: 5,
    seconds: 0.2,
    plan: at(leaders, (name, { oneOf }) => {
      const path = pathOf(oneOf(...ALL_ENGINES), oneOf(...SECRETS));
      return {
        type: 'send',
        at: name,
        method: 'DELETE',
        path: path.replace('/data/', oneOf('/data/', '/metadata/')),
      };
    }),
  },
  enable: {
    weight: 7,
    seconds: 0.4,
    plan: at(leaders, (name, { oneOf }) => enable(name, oneOf(...ALL_ENGINES))),
  },
  disable: {
    weight: 2,
    seconds: 0.2,
    plan: at(leaders, (name, { oneOf }) => ({
      type: 'send',
      at: name,
      method: 'DELETE',
      path: `sys/mounts/${oneOf(...ALL_ENGINES)}`,
    })),
  },
  'log in': {
    weight: 7,
    seconds: 0.3,
    plan: at(serving, (name, { oneOf }) => ({
      type: 'log in',
      at: name,
      by: oneOf('jwt', 'userpass'),
      isValid: oneOf(true, true, false),
    })),
  },
  'use token': { weight: 7, seconds: 0.1, plan: withToken('use token') },
  'revoke token': { weight: 3, seconds: 0.1, plan: withToken('revoke token') },
  snapshot: { weight: 10, seconds: 0.5, plan: at(serving, (name) => ({ type: 'snapshot', at: name })) },
  restore: { weight: 4, seconds: 6, plan: at(leaders, restoreAt) },
  rotate: {
    weight: 5,
    seconds: 0.2,
    plan: at(leaders, (name, { oneOf }) => rotate(name, oneOf('root', 'keyring'))),
  },
  restart: {
    weight: 2,
    seconds: 4,
    plan: at(running, (name, situation) => [
      stop(name, situation.oneOf(true, false)),
      { type: 'disk', at: name, change: 'copy' },
      start(name, ...workingKeys(name, situation)),
    ]),
  },
  'restart with other keys': {
    weight: 3,
    seconds: 4,
    plan: at(running, (name, { oneOf }) => [
      stop(name),
      start(name, ...oneOf<Keys>(['k2', 'k1'], ['k2', 'k1'], ['k2'], ['k1'])),
    ]),
  },
  unseal: {
    weight: 10,
    seconds: 3,
    plan: at(
      (situation) => running(situation).filter((name) => situation.fake.facts[name].state === 'sealed'),
      (name, situation) => [stop(name), start(name, ...workingKeys(name, situation))],
    ),
  },
  'new second cluster': {
    weight: 2,
    seconds: 5,
    plan: ({ fake, oneOf }) => [
      ...(fake.servers.at(OTHER) === undefined
        ? []
        : [stop(OTHER, false), { type: 'disk', at: OTHER, change: 'lose' } as const]),
      initialize(OTHER, oneOf('k1', 'k3')),
    ],
  },
};

const THREE_MEMBERS: Readonly<Record<string, Kind>> = {
  stop: {
    weight: 4,
    seconds: 2,
    plan: at(running, (name, { oneOf }) => [
      stop(name, oneOf(true, false)),
      { type: 'disk', at: name, change: 'copy' },
    ]),
  },
  start: {
    weight: 12,
    seconds: 4,
    plan: at(stopped, (name, situation) => start(name, ...workingKeys(name, situation))),
  },
  'step down': {
    weight: 3,
    seconds: 2,
    plan: at(leaders, (name) => name !== OTHER && { type: 'step down', at: name }),
  },
  'remove peer': {
    weight: 2,
    seconds: 3,
    plan: at(leaders, (name, { members, pick }) => {
      const peer = pick(members.filter((member) => member !== name));
      return name !== OTHER && peer !== undefined && { type: 'remove peer', at: name, peer };
    }),
  },
  'lose disk': {
    weight: 3,
    seconds: 8,
    plan: at(running, (name, situation) => [
      stop(name),
      { type: 'disk', at: name, change: 'lose' },
      start(name, ...workingKeys(name, situation)),
    ]),
  },
  'old disk': {
    weight: 9,
    seconds: 4,
    plan: at(
      (situation) => running(situation).filter((name) => situation.fake.servers.hasCopy(name)),
      (name, situation) => [
        stop(name),
        { type: 'disk', at: name, change: 'put back' },
        start(name, ...workingKeys(name, situation)),
      ],
    ),
  },
};

const KINDS = { ...ANY_SIZE, ...THREE_MEMBERS };

/** More intents than any history has time for. */
export function intentsOf(seed: number, size: 1 | 3): Promise<Intent[]> {
  const kinds = Object.entries(size === 1 ? ANY_SIZE : KINDS).map(([kind, { weight }]) => ({
    weight,
    arbitrary: fc.constant(kind),
  }));
  const intent = fc.record({
    kind: fc.oneof(...kinds),
    numbers: fc.array(fc.nat(839), { minLength: 5, maxLength: 5 }),
  });
  return fc.sample(fc.noBias(intent), { seed, numRuns: 300 });
}

/**
 * The actions of an intent, and about how many seconds they take. There are none if the situation does not allow it.
 */
export function planOf({ kind, numbers }: Intent, fake: Replay, size: 1 | 3): { step: ActionGroup; seconds: number } {
  const left = [...numbers];
  const pick = <T>(items: readonly T[]): T | undefined => items[(left.pop() ?? 0) % items.length];
  const rank = (name: Name): number => Number(fake.facts[name].state !== 'active');
  const members = MEMBERS.slice(0, size).sort((one, other) => rank(one) - rank(other));
  const { plan, seconds = 0 } = KINDS[kind] ?? {};
  const step = plan?.({ fake, members, pick, oneOf: (first, ...others) => pick([first, ...others]) ?? first }) ?? [];
  return { step, seconds };
}

/** Restarts the standbys that are unpredictable, as the manual asks after a restore. Empty if there is none. */
export function repairOf({ servers, unpredictable }: Replay): ActionGroup {
  return unpredictable.flatMap((name) => {
    const [current = '', previous] = servers.at(name)?.settings.keys.map(({ id }) => id) ?? [];
    return [stop(name), start(name, current, previous)];
  });
}
