import type {
  ConfigMap,
  CronJob,
  Job,
  KubeEvent,
  PersistentVolumeClaim,
  Pod,
  ResourceQuota,
  Secret,
  StatefulSet,
} from '../../../src/kube/kinds.ts';
import { isSame, valueAt } from '../json.ts';
import type { AnyObject } from '../objects.ts';
import { markProblems } from './metadata-rules.ts';

type Template = NonNullable<Job['spec']>['template'];
type PodSpec = NonNullable<Pod['spec']>;

const MAX_DATA_BYTES = 1_024 * 1_024;
const MAX_NOTE_BYTES = 1_024;

/** The fields of each kind that cannot be changed. */
const IMMUTABLE: Readonly<Record<string, readonly string[]>> = {
  Job: ['spec.selector', 'spec.template.spec', 'spec.podFailurePolicy'],
  StatefulSet: ['spec.selector', 'spec.serviceName', 'spec.podManagementPolicy', 'spec.volumeClaimTemplates'],
  PersistentVolumeClaim: ['spec.accessModes', 'spec.storageClassName'],
  RoleBinding: ['roleRef'],
  Secret: ['type'],
  OpenBaoRestore: ['spec'],
};

/** The checks of each kind. They are a few of the real ones: those that a manifest of ours could fail. */
const RULES: Readonly<Record<string, (object: never) => Iterable<string>>> = {
  Secret: (secret: Secret) => dataProblems(secret, 'base64'),
  ConfigMap: (configMap: ConfigMap) => dataProblems(configMap, 'utf8'),
  Pod: ({ spec }: Pod) => podProblems(spec, 'spec'),
  Job: ({ spec }: Job) => jobProblems(spec, 'spec'),
  CronJob: ({ spec }: Partial<CronJob>) => jobProblems(spec?.jobTemplate.spec, 'spec.jobTemplate.spec'),
  StatefulSet: statefulSetProblems,
  *PersistentVolumeClaim({ spec: { accessModes, resources } = {} }: PersistentVolumeClaim) {
    if (!accessModes?.length) yield 'spec.accessModes: Required value';
    if (resources?.requests?.storage === undefined) yield 'spec.resources[storage]: Required value';
  },
  *ResourceQuota({ spec }: ResourceQuota) {
    if (!/^\d+$/.test(spec?.hard?.pods ?? '0')) yield 'spec.hard[pods]: must be an integer';
  },
  *Event({ note = '' }: KubeEvent) {
    if (Buffer.byteLength(note) > MAX_NOTE_BYTES) yield 'message: Too long';
  },
};

/** What the rules of its kind find wrong with an object or its change, each as `field: cause`. */
export function kindProblems(object: AnyObject, before: AnyObject | undefined): string[] {
  const problemsOf = (one: AnyObject): string[] => [...(RULES[one.kind]?.(one as never) ?? [])];
  if (before === undefined) return problemsOf(object);
  if (isSame(before, { ...object, metadata: before.metadata, status: before.status })) return [];
  const changed = fixedFieldsOf(before).filter(
    (path) => !isSame(valueAt(before, path.split('.')), valueAt(object, path.split('.'))),
  );
  // A seeded object may have been incomplete from the start.
  const known = problemsOf(before);
  return [
    ...changed.map((path) => `${path}: field is immutable`),
    ...problemsOf(object).filter((problem) => !known.includes(problem)),
  ];
}

function fixedFieldsOf(object: AnyObject): string[] {
  const fields = [...(IMMUTABLE[object.kind] ?? []), ...(object.immutable === true ? ['data', 'immutable'] : [])];
  if (object.kind !== 'Job') return fields;
  const { spec, status } = object as Job;
  return spec?.suspend === true && status?.startTime === undefined ? fields : [...fields, 'spec.template.metadata'];
}

function* dataProblems({ data = {} }: Secret | ConfigMap, encoding: BufferEncoding): Generator<string> {
  let bytes = 0;
  for (const [key, value = ''] of Object.entries(data)) {
    if (!/^[-\w.]{1,253}$/.test(key)) yield `data[${key}]: Invalid value`;
    bytes += Buffer.byteLength(value, encoding);
  }
  if (bytes > MAX_DATA_BYTES) yield 'data: Too long';
}

function* jobProblems(spec: Job['spec'], path: string): Generator<string> {
  yield* templateProblems(spec?.template, `${path}.template`);
  if (!['Never', 'OnFailure'].includes(spec?.template.spec?.restartPolicy ?? ''))
    yield `${path}.template.spec.restartPolicy: Required value`;
}

function* statefulSetProblems({ spec }: StatefulSet): Generator<string> {
  const { selector, template, volumeClaimTemplates = [] } = spec ?? {};
  const claims = volumeClaimTemplates.map(({ metadata }) => metadata?.name ?? '');
  yield* templateProblems(template, 'spec.template', claims);
  const wanted = Object.entries(selector?.matchLabels ?? {});
  if (wanted.length === 0 || wanted.some(([key, value]) => template?.metadata?.labels?.[key] !== value))
    yield 'spec.template.metadata.labels: `selector` does not match template `labels`';
}

function* templateProblems(
  template: Template | undefined,
  path: string,
  claims: readonly string[] = [],
): Generator<string> {
  yield* markProblems(template?.metadata ?? {}, `${path}.metadata`);
  yield* podProblems(template?.spec, `${path}.spec`, claims);
}

/** @param claims the volumes that a StatefulSet adds */
function* podProblems(
  spec: Partial<PodSpec> | undefined,
  path: string,
  claims: readonly string[] = [],
): Generator<string> {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  const names = volumes.map(({ name }) => name);
  for (const [index, name] of names.entries()) {
    if (names.indexOf(name) < index) yield `${path}.volumes[${index}].name: Duplicate value: "${name}"`;
  }
  if (containers.length === 0) yield `${path}.containers: Required value`;
  for (const [field, list] of Object.entries({ containers, initContainers }))
    yield* containerProblems(list, `${path}.${field}`, [...names, ...claims]);
}

function* containerProblems(
  containers: PodSpec['containers'],
  path: string,
  volumes: readonly string[],
): Generator<string> {
  for (const [index, { image, volumeMounts = [] }] of containers.entries()) {
    if (!image) yield `${path}[${index}].image: Required value`;
    for (const [position, { name }] of volumeMounts.entries()) {
      if (!volumes.includes(name)) yield `${path}[${index}].volumeMounts[${position}].name: Not found: "${name}"`;
    }
  }
}
