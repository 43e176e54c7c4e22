import { KubeFailure } from '../../kube/failure.ts';
import { KubeEvent } from '../../kube/kinds.ts';
import type { KubeObject, Stored } from '../../kube/object.ts';
import type { ReadContext } from './context.ts';

/** Longest pause between two attempts of Kubernetes to create a pod, in milliseconds. */
const LONGEST_PAUSE_MS = 20 * 60_000;

/** How the controllers of StatefulSets and Jobs begin their events. */
const PREAMBLE = /^(create Pod \S+ in StatefulSet \S+ failed error|Error creating): /;

/**
 * Why Kubernetes does not create a pod for a StatefulSet or Job, such as a quota or a LimitRange. Only events have the
 * cause.
 * @param unreadable returned if events cannot be listed
 */
export async function readPodRefusal(
  { operator, signal }: Pick<ReadContext, 'operator' | 'signal'>,
  kind: 'StatefulSet' | 'Job',
  { metadata: { name, namespace, uid } }: Stored<KubeObject>,
  unreadable?: string,
): Promise<string | undefined> {
  const fields = `regarding.kind=${kind},regarding.name=${name},reason=FailedCreate`;
  try {
    const events = await operator.client.list(KubeEvent, { namespace, fields }, signal);
    const since = operator.now().getTime() - LONGEST_PAUSE_MS;
    const last = events
      .filter((event) => event.regarding?.uid === uid && timeOf(event) > since)
      .toSorted((one, other) => timeOf(one) - timeOf(other))
      .at(-1);
    return last?.note?.replace(PREAMBLE, '');
  } catch (error) {
    if (!(error instanceof KubeFailure)) throw error;
    return unreadable;
  }
}

function timeOf({ metadata, series, deprecatedLastTimestamp }: Stored<KubeEvent>): number {
  return Date.parse(series?.lastObservedTime ?? deprecatedLastTimestamp ?? metadata.creationTimestamp);
}
