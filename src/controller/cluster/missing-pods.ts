import { command } from '../../advice/actions.ts';
import { memberNames } from '../../model/names.ts';
import type { ReadContext } from '../model/context.ts';
import { readPodRefusal } from '../model/pod-refusals.ts';

/** Milliseconds after which Kubernetes has tried to create a pod, and has recorded why that failed. */
const FIRST_TRY_MS = 15_000;

/** What is known of members without a pod. */
export interface MissingPods {
  /** Why Kubernetes does not create a missing pod, such as a quota; undefined if unknown. */
  readonly why?: string | undefined;
  /** Milliseconds after which the reason will be known. Events are not watched. */
  readonly requeueAfter?: number;
}

/** Finds out why members have no pod. */
export async function checkMissingPods(ctx: ReadContext): Promise<MissingPods> {
  const { operator, names } = ctx;
  const { namespace, members } = names;
  const set = operator.statefulSets.get(`${namespace}/${members}`);
  const missing = memberNames(members, set?.spec?.replicas ?? 0).find(
    (member) => operator.pods.get(`${namespace}/${member}`) === undefined,
  );
  if (set === undefined || missing === undefined) return {};
  const unreadable =
    `pod ${missing} does not exist. ` + `See ${command('describe', { kind: 'statefulset', name: members }, namespace)}`;
  const refusal = await readPodRefusal(ctx, 'StatefulSet', set, unreadable);
  const why = refusal === unreadable ? refusal : refusal && `Kubernetes cannot create pod ${missing}: ${refusal}`;
  const isNew = operator.now().getTime() - Date.parse(set.metadata.creationTimestamp) < FIRST_TRY_MS;
  return { why, ...(isNew && { requeueAfter: FIRST_TRY_MS }) };
}
