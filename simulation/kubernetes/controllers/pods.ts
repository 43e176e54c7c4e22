import { KubeEvent, Pod } from '../../../src/kube/kinds.ts';
import type { KubeObject, Stored } from '../../../src/kube/object.ts';
import type { Given } from '../api-server.ts';
import { Refusal } from '../objects.ts';
import type { ControllerContext } from './context.ts';

/** Milliseconds until a controller tries again although nothing has changed: its longest backoff. */
const RETRY_MS = 1_000_000;

/**
 * Creates the pod of a Job or StatefulSet. A refusal is recorded as an event of that owner.
 * @param preamble how the controller begins such an event
 * @returns whether it was created
 */
export function tryToCreatePod(
  { api, now, wakeAt }: ControllerContext,
  owner: Stored<KubeObject>,
  pod: Given,
  preamble: string,
): boolean {
  try {
    api.create(Pod, pod);
    return true;
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const { namespace, name, uid } = owner.metadata;
    api.apply(KubeEvent, {
      metadata: { namespace, name: `${name}.${uid}` },
      regarding: { apiVersion: owner.apiVersion, kind: owner.kind, namespace, name, uid },
      type: 'Warning',
      reason: 'FailedCreate',
      note: `${preamble}: ${error.message}`,
      deprecatedLastTimestamp: api.now(),
    });
    wakeAt(now + RETRY_MS);
    return false;
  }
}
