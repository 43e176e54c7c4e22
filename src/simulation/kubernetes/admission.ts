import { crdOf } from '../../api/crd.ts';
import { KINDS } from '../../api/kinds.ts';
import type { Job, Secret } from '../../kube/kinds.ts';
import { isJson, isSame, type Json, merged, valueAt } from './json.ts';
import { type AnyObject, Refusal } from './objects.ts';

/** The parts of a CRD's schema that decide what is stored. */
interface Schema {
  readonly default?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
}

const SCHEMAS = new Map(
  KINDS.map((definition) => {
    const { spec } = crdOf(definition) as { spec: { versions: [{ schema: { openAPIV3Schema: Schema } }] } };
    return [definition.kind, spec.versions[0].schema.openAPIV3Schema];
  }),
);

/** The labels that Kubernetes gives to a Job's pods. */
export const JOB_LABELS = { uid: 'batch.kubernetes.io/controller-uid', name: 'batch.kubernetes.io/job-name' };

/** Keeps a claim until no pod uses it. */
export const CLAIM_PROTECTION = 'kubernetes.io/pvc-protection';

/** The fields of each kind that cannot be changed. */
const IMMUTABLE: Readonly<Record<string, readonly string[]>> = {
  Job: ['spec.template.spec.containers', 'spec.template.spec.volumes'],
  StatefulSet: ['spec.selector', 'spec.serviceName', 'spec.podManagementPolicy', 'spec.volumeClaimTemplates'],
  RoleBinding: ['roleRef'],
};

/**
 * An object as it is stored: with defaults, and without fields that its CRD lacks. Validation rules in CEL are not run.
 * @param before undefined for a new one
 * @throws {Refusal} for a change of what is immutable
 */
export function admitted(object: AnyObject, before: AnyObject | undefined): AnyObject {
  const complete = withDefaults(object, before);
  if (before === undefined) return complete;
  const fixed = before.immutable === true ? ['data', 'immutable'] : (IMMUTABLE[object.kind] ?? []);
  const changed = fixed.find(
    (path) => !isSame(valueAt(before, path.split('.')), valueAt(complete, path.split('.'))),
  );
  if (changed === undefined) return complete;
  throw new Refusal(
    422,
    'Invalid',
    `${object.kind} "${object.metadata.name}" is invalid: ${changed}: field is immutable`,
  );
}

function withDefaults(object: AnyObject, before: AnyObject | undefined): AnyObject {
  const schema = SCHEMAS.get(object.kind);
  if (schema !== undefined) return { ...(conformed(object, schema) as AnyObject), metadata: object.metadata };
  if (object.kind === 'Secret') return withData(object);
  if (before !== undefined) return object;
  if (object.kind === 'Job') return withJobLabels(object);
  if (object.kind !== 'PersistentVolumeClaim') return object;
  const finalizers = [...new Set([...(object.metadata.finalizers ?? []), CLAIM_PROTECTION])];
  return merged(object, { metadata: { finalizers } }) as AnyObject;
}

function conformed(value: unknown, schema: Schema | undefined): unknown {
  if (schema === undefined) return value;
  if (Array.isArray(value)) return value.map((item) => conformed(item, schema.items));
  return isJson(value) ? conformedFields(value, schema) : value;
}

function conformedFields(object: Json, schema: Schema): Json {
  const { properties = {}, additionalProperties, 'x-kubernetes-preserve-unknown-fields': isOpen } = schema;
  const fields: Record<string, unknown> = {};
  for (const name of Object.keys({ ...properties, ...object })) {
    const inner = properties[name] ?? additionalProperties;
    const given = object[name] ?? inner?.default;
    if (given !== undefined && (inner ?? isOpen)) fields[name] = conformed(given, inner);
  }
  return fields;
}

function withData(object: AnyObject): AnyObject {
  const { stringData = {} } = object as Secret;
  const data = Object.entries(stringData).map(
    ([key, text]) => [key, Buffer.from(text).toString('base64')] as const,
  );
  return merged(object, {
    stringData: null,
    ...(data.length > 0 && { data: Object.fromEntries(data) }),
  }) as AnyObject;
}

function withJobLabels(job: AnyObject): AnyObject {
  const labels: Json = { [JOB_LABELS.uid]: job.metadata.uid, [JOB_LABELS.name]: job.metadata.name };
  const selector = { matchLabels: { [JOB_LABELS.uid]: job.metadata.uid } };
  const suspend = (job as Job).spec?.suspend ?? false;
  return merged(job, { spec: { selector, suspend, template: { metadata: { labels } } } }) as AnyObject;
}
