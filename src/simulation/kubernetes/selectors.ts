import type { Selection } from '../../kube/client.ts';
import type { KubeObject, Stored } from '../../kube/object.ts';
import { valueAt } from './json.ts';
import { Refusal } from './objects.ts';

const REQUIREMENT = /(!?)([\w./-]+)\s*(?:(!=|==?)\s*([^,]*)|(in|notin)\s*\(([^)]*)\))?/g;
/** The fields by which a kind can be selected, besides name and namespace. */
const SELECTABLE: Readonly<Record<string, RegExp>> = {
  Event: /^(regarding\.(kind|name|uid)|reason|type)$/,
  Pod: /^(spec\.nodeName|status\.phase)$/,
  Secret: /^type$/,
};

/** Whether an object has the namespace, labels and fields of a selection. */
export function isSelected(object: Stored<KubeObject>, { namespace, labels, fields }: Selection): boolean {
  return (
    (namespace === undefined || object.metadata.namespace === namespace) &&
    meets(labels, (name) => object.metadata.labels?.[name]) &&
    meets(fields, (name) => valueAt(object, name.split('.')) as string | undefined)
  );
}

/** @throws {Refusal} if a field selector names a field by which the objects of a kind cannot be selected */
export function requireSelectable(kind: string, fields = ''): void {
  for (const [, , name = ''] of fields.matchAll(REQUIREMENT)) {
    if (!/^metadata\.name(space)?$/.test(name) && SELECTABLE[kind]?.test(name) !== true)
      throw new Refusal(400, 'BadRequest', `field label not supported: ${name}`);
  }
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
