import { isRefusal } from '../../kube/failure.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Kind, KubeObject, Ref, Stored } from '../../kube/object.ts';
import type { ReadOnlyClient } from '../connection/access.ts';

/** Lists a kind. If the user may not, adds it to `missing` and returns nothing. */
export async function listIfAllowed<T extends KubeObject>(
  { client, namespace }: { readonly client: ReadOnlyClient; readonly namespace: string | undefined },
  kind: Kind<T>,
  missing: string[],
  labels?: string,
): Promise<Stored<T>[]> {
  try {
    return await client.list(kind, { namespace, labels });
  } catch (error) {
    if (!isRefusal(error, 'Forbidden', 'NotFound')) throw error;
    missing.push(kind.plural);
    return [];
  }
}

/** Reads a Secret: null if it does not exist, undefined if the user may not read it. */
export async function readSecretIfAllowed(
  client: ReadOnlyClient,
  ref: Ref,
): Promise<Stored<Secret> | null | undefined> {
  try {
    return (await client.get(Secret, ref)) ?? null;
  } catch (error) {
    if (isRefusal(error, 'Forbidden')) return undefined;
    throw error;
  }
}
