import { isSame } from '../json.ts';
import { type AnyObject, isTerminating } from '../objects.ts';

const SUBDOMAIN = /^[a-z\d]([-a-z\d]*[a-z\d])?(\.[a-z\d]([-a-z\d]*[a-z\d])?)*$/;
const LABEL_VALUE = /^([a-z\d]([-\w.]{0,61}[a-z\d])?)?$/i;
const KEY = /^([a-z\d]([-a-z\d.]{0,251}[a-z\d])?\/)?[a-zA-Z\d]([-\w.]{0,61}[a-zA-Z\d])?$/;
const MAX_ANNOTATION_BYTES = 256 * 1_024;

/** The syntax and longest length of names, where they differ from those of a DNS subdomain. */
const NAMES: Readonly<Record<string, readonly [RegExp, number]>> = {
  Namespace: [/^[a-z\d]([-a-z\d]*[a-z\d])?$/, 63],
  Service: [/^[a-z]([-a-z\d]*[a-z\d])?$/, 63],
  Job: [SUBDOMAIN, 63],
  CronJob: [SUBDOMAIN, 52],
  Role: [/^[^/%]+$/, Infinity],
  RoleBinding: [/^[^/%]+$/, Infinity],
  ClusterRole: [/^[^/%]+$/, Infinity],
};

/** Labels and annotations, of an object or of a template. */
interface Marks {
  readonly labels?: Readonly<Record<string, string | undefined>> | undefined;
  readonly annotations?: Readonly<Record<string, string | undefined>> | undefined;
}

/** What is wrong with the metadata of an object, each as `field: cause`. */
export function* metadataProblems(object: AnyObject, before: AnyObject | undefined): Generator<string> {
  const { name, labels, annotations, finalizers = [] } = object.metadata;
  if (before === undefined) {
    const [syntax, length] = NAMES[object.kind] ?? [SUBDOMAIN, 253];
    if (!syntax.test(name)) yield `metadata.name: Invalid value: "${name}"`;
    if (name.length > length) yield `metadata.name: must be no more than ${length} characters`;
    yield* markProblems(object.metadata, 'metadata');
    return;
  }
  const old = before.metadata;
  if (!isSame([labels, annotations], [old.labels, old.annotations])) yield* markProblems(object.metadata, 'metadata');
  if (isTerminating(before) && finalizers.some((one) => old.finalizers?.includes(one) !== true))
    yield 'metadata.finalizers: no new finalizers can be added if the object is being deleted';
}

/** What is wrong with the labels and annotations at a path. */
export function* markProblems({ labels = {}, annotations = {} }: Marks, path: string): Generator<string> {
  for (const [key, value = ''] of Object.entries(labels)) {
    if (!KEY.test(key) || !LABEL_VALUE.test(value)) yield `${path}.labels: Invalid value: "${key}=${value}"`;
  }
  for (const key of Object.keys(annotations)) if (!KEY.test(key)) yield `${path}.annotations: Invalid value: "${key}"`;
  if (Buffer.byteLength(Object.entries(annotations).flat().join('')) > MAX_ANNOTATION_BYTES)
    yield `${path}.annotations: Too long`;
}
