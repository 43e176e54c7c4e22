/** Namespaces that were never used. Only their storage keys are simulated, no request. */
import { uuid } from '../machine/identifiers.ts';
import { addBuiltInMounts } from './first-data.ts';
import type { Call } from './messages.ts';
import { policyKey } from './policies.ts';
import { below, Transaction } from './storage.ts';

type Context = Pick<Call, 'storage' | 'random'>;

const NAMESPACES = 'core/namespaces/';

/** Creates a namespace, with the mounts and policies that each has. */
export function addNamespace({ storage, random }: Context): void {
  const id = uuid(random);
  const own = new Transaction(new Map(['default', 'response-wrapping'].map((name) => [policyKey(name), {}])));
  addBuiltInMounts({ storage: own, random });
  storage.put(NAMESPACES + id, { uuid: id, path: `${id}/` });
  for (const [key, value] of own.entries) storage.put(`namespaces/${id}/${key}`, value);
}

/** Removes all namespaces, with all that they have stored. */
export function removeNamespaces({ storage }: Context): void {
  for (const [id] of below(storage.entries, NAMESPACES)) {
    storage.deleteBelow(`namespaces/${id}/`);
    storage.delete(NAMESPACES + id);
  }
}
