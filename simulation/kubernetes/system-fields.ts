import type { DeleteOptions } from '../../src/kube/client.ts';
import { Namespace, type Pod } from '../../src/kube/kinds.ts';
import { isSame, merged } from './json.ts';
import { type AnyObject, hasStopped, isTerminating, timestamp } from './objects.ts';

/* The fields of an object that the API server writes itself. */

type Metadata = AnyObject['metadata'];

/** Kinds whose objects have neither a status of their own nor a generation. */
const PLAIN = new Set(['Secret', 'ConfigMap', 'ServiceAccount', 'Role', 'RoleBinding', 'Event', 'Lease']);
const WITHOUT_GENERATION = new Set([...PLAIN, 'Namespace', 'Service', 'PersistentVolume', 'PersistentVolumeClaim']);
const DEFAULT_GRACE_SECONDS = 30;

/** The given metadata, with the fields that a client cannot write taken from `own`. */
export function withSystemFields(given: Metadata, own: Partial<Metadata>): Metadata {
  const { uid, resourceVersion, generation, creationTimestamp, deletionTimestamp } = own;
  const fields = { uid, resourceVersion, generation, creationTimestamp, deletionTimestamp };
  const { deletionGracePeriodSeconds } = own;
  return merged({}, { ...given, ...fields, deletionGracePeriodSeconds, managedFields: undefined }) as Metadata;
}

/** An object after a write: a write to the status changes nothing else, and any other leaves the status. */
export function withinResource(before: AnyObject | undefined, object: AnyObject, subresource?: 'status'): AnyObject {
  if (PLAIN.has(object.kind)) return object;
  if (subresource === undefined) return { ...object, status: before?.status };
  return { ...(before ?? object), status: object.status };
}

/** An object with the next generation, if its spec has changed. */
export function withGeneration(object: AnyObject, before: AnyObject | undefined): AnyObject {
  if (WITHOUT_GENERATION.has(object.kind) || (before !== undefined && isSame(before.spec, object.spec))) return object;
  return { ...object, metadata: { ...object.metadata, generation: (before?.metadata.generation ?? 0) + 1 } };
}

/**
 * An object after a request to delete it. A further request can only shorten its grace period.
 * @param now in milliseconds since the epoch
 */
export function markedForDeletion(object: AnyObject, options: DeleteOptions, now: number): AnyObject {
  const { deletionTimestamp, deletionGracePeriodSeconds: earlier, generation } = object.metadata;
  const grace = Math.min(gracePeriodOf(object, options.gracePeriodSeconds), earlier ?? Infinity);
  const begun = deletionTimestamp === undefined ? now : Date.parse(deletionTimestamp) - (earlier ?? 0) * 1_000;
  const finalizers = finalizersAtDeletion(object, options.dependents);
  const metadata = {
    deletionTimestamp: timestamp(begun + grace * 1_000),
    deletionGracePeriodSeconds: grace,
    finalizers: finalizers.length > 0 ? finalizers : null,
    generation: generation && generation + Number(!isTerminating(object)),
  };
  const status = object.kind === Namespace.kind ? { phase: 'Terminating' } : undefined;
  return merged(object, { metadata, status }) as AnyObject;
}

function finalizersAtDeletion({ kind, metadata }: AnyObject, dependents: DeleteOptions['dependents']): string[] {
  const byPolicy = { Orphan: ['orphan'], Foreground: ['foregroundDeletion'], Background: [] };
  const added = kind === Namespace.kind ? ['kubernetes'] : byPolicy[dependents ?? 'Background'];
  return [...new Set([...(metadata.finalizers ?? []), ...added])];
}

/** The seconds that an object gets before it is removed. Only a pod on a node has to be stopped first. */
function gracePeriodOf(object: AnyObject, requested: number | undefined): number {
  const { spec } = object as Pod;
  if (object.kind !== 'Pod' || spec?.nodeName === undefined || hasStopped(object)) return 0;
  return requested ?? spec.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS;
}
