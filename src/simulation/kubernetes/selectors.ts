import type { Selection } from '../../kube/client.ts';
import type { KubeObject, Stored } from '../../kube/object.ts';
import { valueAt } from './json.ts';

const REQUIREMENT = /(!?)([\w./-]+)\s*(?:(!=|==?)\s*([^,]*)|(in|notin)\s*\(([^)]*)\))?/g;

/** Whether an object has the namespace, labels and fields of a selection. */
export function isSelected(object: Stored<KubeObject>, { namespace, labels, fields }: Selection): boolean {
  return (
    (namespace === undefined || object.metadata.namespace === namespace) &&
    meets(labels, (name) => object.metadata.labels?.[name]) &&
    meets(fields, (name) => valueAt(object, name.split('.')) as string | undefined)
  );
}

/** A selector for these labels. */
export function selectorOf(labels: Readonly<Record<string, string | undefined>> = {}): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value ?? ''}`)
    .join();
}

function meets(selector: string | undefined, valueOf: (name: string) => string | undefined): boolean {
  if (selector === undefined) return true;
  return selector.matchAll(REQUIREMENT).every(([, not, name = '', comparison, one, inclusion, several]) => {
    const allowed = (one ?? several)?.split(',').map((value) => value.trim());
    const value = valueOf(name);
    const isMatch = value !== undefined && (allowed?.includes(value) ?? true);
    return isMatch !== (not === '!' || comparison === '!=' || inclusion === 'notin');
  });
}
