/** Namespaces without engines. Only their storage keys are simulated, no request. */
import { uuid } from '../machine/identifiers.ts';
import { addBuiltInMounts } from './first-data.ts';
import type { Call } from './messages.ts';
import { policyKey } from './policies.ts';
import { below, type Entries, Transaction } from './storage.ts';

type Context = Pick<Call, 'storage' | 'random'>;

const NAMESPACES = 'core/namespaces/';

/** The policy that shows that a namespace is in use. */
const TEAM_POLICY = 'team';

/** Creates a namespace, with the mounts and policies that each has. One that is used has a policy of its own. */
export function addNamespace({ storage, random }: Context, isUsed = false): void {
  const id = uuid(random);
  const policies = ['default', 'response-wrapping', ...(isUsed ? [TEAM_POLICY] : [])];
  const own = new Transaction(new Map(policies.map((name) => [policyKey(name), {}])));
  addBuiltInMounts({ storage: own, random });
  storage.put(NAMESPACES + id, { uuid: id, path: `${id}/` });
  for (const [key, value] of own.entries) storage.put(`namespaces/${id}/${key}`, value);
}

/** The UUIDs of the namespaces that are used, or of the others. */
export function namespacesIn(entries: Entries, isUsed: boolean): string[] {
  const ids = below(entries, NAMESPACES).map(([id]) => id);
  return ids.filter((id) => entries.has(`namespaces/${id}/${policyKey(TEAM_POLICY)}`) === isUsed);
}

/** Removes the namespaces that are used, or the others, with all that they have stored. */
export function removeNamespaces({ storage }: Context, isUsed = false): void {
  for (const id of namespacesIn(storage.entries, isUsed)) {
    storage.deleteBelow(`namespaces/${id}/`);
    storage.delete(NAMESPACES + id);
  }
}
