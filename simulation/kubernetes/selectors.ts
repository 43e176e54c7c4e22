import type { ObjectSelection } from '../../src/kube/client.ts';
import type { KubeObject, Stored } from '../../src/kube/object.ts';
import { valueAt } from './json.ts';
import { Refusal } from './objects.ts';

/** One part of a selector. Without `allowed`, the label only has to exist. */
interface Requirement {
  readonly name: string;
  readonly allowed: readonly string[] | undefined;
  readonly isNegated: boolean;
}

/** Parsed selectors by their texts. The same few are applied to each object and each change. */
const PARSED = new Map<string, readonly Requirement[]>();
const REQUIREMENT = /(!?)([\w./-]+)\s*(?:(!=|==?)\s*([^,]*)|(in|notin)\s*\(([^)]*)\))?/g;
/** The fields by which a kind can be selected, besides name and namespace. */
const SELECTABLE: Readonly<Record<string, RegExp>> = {
  Event: /^(regarding\.(kind|name|uid)|reason|type)$/,
  Pod: /^(spec\.nodeName|status\.phase)$/,
  Secret: /^type$/,
};

/** Whether an object has the namespace, labels and fields of a selection. */
export function isSelected(object: Stored<KubeObject>, { namespace, labels, fields }: ObjectSelection): boolean {
  return (
    (namespace === undefined || object.metadata.namespace === namespace) &&
    meets(labels, (name) => object.metadata.labels?.[name]) &&
    meets(fields, (name) => valueAt(object, name.split('.')) as string | undefined)
  );
}

/** @throws {Refusal} if a field selector names a field by which the objects of a kind cannot be selected */
export function requireSelectable(kind: string, fields = ''): void {
  for (const { name } of parse(fields)) {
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
  const requirements = PARSED.get(selector) ?? parse(selector);
  PARSED.set(selector, requirements);
  return requirements.every(({ name, allowed, isNegated }) => {
    const value = valueOf(name);
    return (value !== undefined && (allowed?.includes(value) ?? true)) !== isNegated;
  });
}

function parse(selector: string): Requirement[] {
  return [...selector.matchAll(REQUIREMENT)].map(([, not, name = '', comparison, one, inclusion, several]) => ({
    name,
    allowed: (one ?? several)?.split(',').map((value) => value.trim()),
    isNegated: not === '!' || comparison === '!=' || inclusion === 'notin',
  }));
}
