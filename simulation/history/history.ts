import * as fc from 'fast-check';
import { Random } from '../../src/base/testing/oracle.ts';
import type { KubernetesSite } from '../world/kubernetes-site.ts';
import type { ServerSite } from '../world/server-site.ts';
import type { Retention } from '../world/site.ts';
import { type HistoryStep, oneOf, type StepKind } from './step.ts';
import { AUDIT_STEPS } from './steps/audit.ts';
import { BACKUP_STEPS, retention } from './steps/backups.ts';
import { CLONE_STEPS } from './steps/clones.ts';
import { DATA_STEPS } from './steps/data.ts';
import { HOUSEKEEPING_STEPS, NAMESPACE_STEPS } from './steps/housekeeping.ts';
import { KUBERNETES_DISASTER_STEPS } from './steps/kubernetes-disasters.ts';
import { KUBERNETES_LIFE_STEPS } from './steps/kubernetes-life.ts';
import { KUBERNETES_PEOPLE_STEPS } from './steps/kubernetes-people.ts';
import { PARTIAL_RESTORE_STEPS } from './steps/partial-restores.ts';
import { PERIOD_STEPS } from './steps/periods.ts';
import { QUIET_LOSS_STEPS } from './steps/quiet-losses.ts';
import { ROLL_BACK_STEPS } from './steps/roll-backs.ts';
import { SERVER_STEPS } from './steps/servers.ts';
import { STORE_STEPS } from './steps/store.ts';

/** How production is set up at first. */
export interface Setup {
  readonly members: 1 | 3;
  readonly retention: Retention;
  readonly hasCopy: boolean;
  readonly isVersioned: boolean;
  /** On servers: whether snapshots are larger than the MiB that a check of their start reads. */
  readonly isLarge: boolean;
  /**
   * On servers: whether the configuration names an origin, as the sample does. In Kubernetes: whether it has
   * `initFrom`.
   */
  readonly isPrepared: boolean;
}

/** All that decides a run. It is plain data, so it can be shrunk, saved and replayed. */
export interface SimulatedHistory {
  readonly site: 'servers' | 'kubernetes';
  /** The seed of the world's randomness: IDs, keys and jitter. */
  readonly seed: number;
  readonly setup: Setup;
  readonly steps: readonly HistoryStep[];
}

const COMMON = [...DATA_STEPS, ...BACKUP_STEPS, ...STORE_STEPS, ...HOUSEKEEPING_STEPS];

/** The kinds of steps of each site. */
export const STEP_KINDS: {
  servers: readonly StepKind<ServerSite>[];
  kubernetes: readonly StepKind<KubernetesSite>[];
} = {
  servers: [
    ...COMMON,
    ...SERVER_STEPS,
    ...CLONE_STEPS,
    ...NAMESPACE_STEPS,
    ...QUIET_LOSS_STEPS,
    ...PERIOD_STEPS,
    ...PARTIAL_RESTORE_STEPS,
  ],
  kubernetes: [
    ...COMMON,
    ...KUBERNETES_LIFE_STEPS,
    ...KUBERNETES_DISASTER_STEPS,
    ...KUBERNETES_PEOPLE_STEPS,
    ...AUDIT_STEPS,
    ...ROLL_BACK_STEPS,
    ...PARTIAL_RESTORE_STEPS,
  ],
};

const setup: fc.Arbitrary<Setup> = fc.record(
  {
    members: oneOf(1, 3),
    retention,
    hasCopy: oneOf(false, false, true),
    isVersioned: fc.boolean(),
    isPrepared: fc.boolean(),
    isLarge: oneOf(false, false, false, true),
  },
  { noNullPrototype: true },
);

type AnyKind = Omit<StepKind, 'run'>;

function stepsOf(kinds: readonly AnyKind[], minLength: number, maxLength: number): fc.Arbitrary<HistoryStep[]> {
  return fc.array(fc.oneof(...kinds), { minLength, maxLength, size: 'max' });
}

/** Every history of a site, for shrinking. */
export function anyHistory({ site, seed, steps }: SimulatedHistory): fc.Arbitrary<SimulatedHistory> {
  const parts = {
    site: fc.constant(site),
    seed: fc.constant(seed),
    setup,
    steps: stepsOf(STEP_KINDS[site], 0, steps.length),
  };
  return fc.record(parts, { noNullPrototype: true });
}

/**
 * The share of histories that play in Kubernetes. An event there takes about nine times as long, so this gives each
 * site half of the time.
 */
const KUBERNETES_SHARE = 0.1;
/** The chance that a history uses a kind of step that is a reaction. Some people never react. */
const REACTION_SHARE = 0.75;
/** The kinds of steps that every history may use. Without them, nothing happens. */
const ALWAYS = new Set(['write', 'backUp']);

/**
 * The history of a seed. Each uses only some kinds of steps ("swarm testing"): three rare events then meet far more
 * often than if all kinds were mixed. One in ten is ordinary life.
 */
export async function historyOf(seed: number, only?: SimulatedHistory['site']): Promise<SimulatedHistory> {
  const random = new Random(seed);
  const drawn = random.chance(KUBERNETES_SHARE);
  const isOrdinary = random.chance(0.1);
  const share = random.pick([0.15, 0.25, 0.5]);
  const site = only ?? (drawn ? 'kubernetes' : 'servers');
  const isUsed = (kind: AnyKind): boolean =>
    ALWAYS.has(kind.name) || (isOrdinary ? kind.isOrdinary : random.chance(kind.isReaction ? REACTION_SHARE : share));
  const parts = fc.record(
    { setup, steps: stepsOf(STEP_KINDS[site].filter(isUsed), 25, 60) },
    { noNullPrototype: true },
  );
  const [sample] = await fc.sample(fc.noBias(parts), { seed, numRuns: 1 });
  if (sample === undefined) throw new Error(`no history was generated for the seed ${seed}`);
  return { site, seed, ...sample };
}
