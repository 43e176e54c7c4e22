import type { KubeClient } from './client.ts';
import { isRefusal } from './failure.ts';
import type { Kind, KubeObject, Stored } from './object.ts';

/** Whether an object has a finalizer. */
export function hasFinalizer({ metadata }: Stored<KubeObject>, name: string): boolean {
  return metadata.finalizers?.includes(name) === true;
}

/**
 * Removes a finalizer, also one of another field manager: an apply would keep the one that came with a copy of the
 * object.
 * @throws {KubeFailure} Conflict if the object has changed since it was read
 */
export async function removeFinalizer(
  client: Pick<KubeClient, 'patch'>,
  {
    kind,
    object,
    name,
  }: { readonly kind: Kind<KubeObject>; readonly object: Stored<KubeObject>; readonly name: string },
  signal?: AbortSignal,
): Promise<void> {
  if (!hasFinalizer(object, name)) return;
  const { resourceVersion, finalizers = [] } = object.metadata;
  const metadata = { resourceVersion, finalizers: finalizers.filter((each) => each !== name) };
  try {
    await client.patch(kind, object.metadata, { metadata }, signal);
  } catch (error) {
    if (!isRefusal(error, 'NotFound')) throw error;
  }
}
