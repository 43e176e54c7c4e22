import { IMAGE_FIELDS, type PinnedImage } from '../api/cluster/pinned-images.ts';
import { type Action, action } from './actions.ts';
import type { Advice } from './advice.ts';

/** The patch that removes each pin, and what runs without it. */
const WITHOUT_PIN = {
  [IMAGE_FIELDS.server]: { spec: { image: null }, runs: 'the default image of spec.version' },
  [IMAGE_FIELDS.executor]: { spec: { backup: { executorImage: null } }, runs: "the operator's own executor" },
  [IMAGE_FIELDS.rehearsal]: {
    spec: { backup: { rehearsal: { image: null } } },
    runs: "the servers' version",
  },
} as const;

/** The action that removes a pin from the spec. */
export function unpin(cluster: string, field: PinnedImage['field']): Action {
  return action('patchSpec', { cluster, spec: WITHOUT_PIN[field].spec });
}

/** Advice for each image of the spec that cannot be pulled. */
export function adviceOnImages(cluster: string, pinned: readonly PinnedImage[] = []): Advice[] {
  return pinned.flatMap(({ field, image, problem }) => {
    if (problem === undefined) return [];
    const { runs } = WITHOUT_PIN[field];
    const says =
      `${field} pins ${image}, which cannot be pulled (${problem}). Check its name and the pull Secrets. ` +
      `To use ${runs} instead, remove the field from your manifest, and run`;
    return { says, actions: [unpin(cluster, field)] };
  });
}

/** Whether no Job can start, since the pinned executor cannot be pulled. */
export function lacksExecutor(pinned: readonly PinnedImage[] = []): boolean {
  return pinned.some(({ field, problem }) => field === IMAGE_FIELDS.executor && problem !== undefined);
}
