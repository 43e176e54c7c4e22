import type { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Site } from '../world/site.ts';
import type { World } from '../world/world.ts';
import type { Model } from './model.ts';
import type { Probes } from './probes.ts';

/** What the steps of a history and the checkers work with. */
export interface Scene<S extends Site = Site> {
  readonly world: World;
  readonly site: S;
  readonly model: Model;
  readonly ask: Probes;
  /** Counts a kind of situation, so that a generator that never reaches it shows. */
  readonly reached: (situation: Situation) => void;
}

/** How the calm phase has ended. `hopeless`: no command could help, since data or key are gone for good. */
export type CalmEnd =
  | { readonly outcome: 'healthy' | 'hopeless' }
  /** `at` is the reason or failure code that does not go away. */
  | { readonly outcome: 'stuck'; readonly at: string };

/** The situations that are counted, besides the steps themselves. */
export const SITUATIONS = [
  'a backup is deleted by retention',
  'a backup fails',
  'a process dies between two writes',
  'executors overlap',
  'retention is held',
  'latest is refused',
  'latest comes with a doubt',
  'data is restored by an order',
  'data is restored by initFrom',
  'a restore is given up',
  'a roll-back is given up',
  'a roll-back replaces the cluster',
  'a secret is recovered',
  'an engine is back by a partial restore',
  'a rotation completes',
  'status needs attention',
  'a leader does not serve',
  'a backup is ahead of kept disks',
  'all data is gone for good',
  'the quorum needs a rescue',
  'the calm phase ends healthy',
] as const;

/** See {@link SITUATIONS}. */
export type Situation = (typeof SITUATIONS)[number];

/** A scene whose cluster the operator runs. */
export type InKubernetes = Scene<KubernetesSite>;
