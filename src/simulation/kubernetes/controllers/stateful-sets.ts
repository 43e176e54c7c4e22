import { digestOf } from '../../../base/digest.ts';
import { controllerReference } from '../../../kube/apply.ts';
import { PersistentVolumeClaim, Pod, StatefulSet } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import type { ApiServer } from '../api-server.ts';
import { isOwnedBy, isTerminating } from '../objects.ts';
import type { ControllerContext } from './context.ts';

type Spec = NonNullable<StatefulSet['spec']>;

const REVISIONS = new WeakMap<object, string>();

/** Keeps the pods and claims of StatefulSets. All are treated as `Parallel` and `OnDelete`, as ours are. */
export function syncStatefulSets({ api }: ControllerContext): void {
  for (const set of api.list(StatefulSet)) if (set.spec && !isTerminating(set)) sync(api, set, set.spec);
}

function sync(api: ApiServer, set: Stored<StatefulSet>, spec: Spec): void {
  const { namespace, name, generation } = set.metadata;
  const wanted = Array.from({ length: spec.replicas ?? 1 }, (_, ordinal) => `${name}-${ordinal}`);
  const pods = api
    .list(Pod, { namespace })
    .filter(({ metadata }) => metadata.name.replace(/-\d+$/, '') === name);
  for (const pod of pods) {
    if (pod.metadata.ownerReferences === undefined)
      api.patch(Pod, pod.metadata, { metadata: { ownerReferences: [controllerReference(set)] } });
    else if (isOwnedBy(pod, set) && !wanted.includes(pod.metadata.name)) api.delete(Pod, pod.metadata);
  }
  for (const member of wanted) syncMember(api, set, spec, member);
  const replicas = pods.filter((pod) => isOwnedBy(pod, set)).length;
  api.patchStatus(StatefulSet, set.metadata, {
    observedGeneration: generation,
    updateRevision: revisionOf(spec),
    replicas,
  });
}

function syncMember(api: ApiServer, set: Stored<StatefulSet>, spec: Spec, name: string): void {
  const { namespace } = set.metadata;
  const pod = api.get(Pod, { namespace, name });
  const ownerReferences =
    spec.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete' ? [controllerReference(set)] : null;
  const volumes = (spec.volumeClaimTemplates ?? []).map((template) => {
    const metadata = {
      ...template.metadata,
      namespace,
      name: `${template.metadata?.name ?? ''}-${name}`,
      ownerReferences,
    };
    if (api.get(PersistentVolumeClaim, metadata))
      api.patch(PersistentVolumeClaim, metadata, { metadata: { ownerReferences } });
    else if (pod?.spec?.nodeName === undefined) api.create(PersistentVolumeClaim, { ...template, metadata });
    return { name: template.metadata?.name, persistentVolumeClaim: { claimName: metadata.name } };
  });
  if (pod === undefined)
    createPod(api, set, {
      ...spec.template.spec,
      hostname: name,
      subdomain: spec.serviceName,
      volumes: [...volumes, ...(spec.template.spec?.volumes ?? [])],
    });
}

function createPod(
  api: ApiServer,
  set: Stored<StatefulSet>,
  spec: { readonly hostname: string; readonly [field: string]: unknown },
): void {
  const { labels, annotations } = set.spec?.template.metadata ?? {};
  const metadata = {
    namespace: set.metadata.namespace,
    name: spec.hostname,
    labels: { ...labels, 'controller-revision-hash': set.spec && revisionOf(set.spec) },
    annotations,
    ownerReferences: [controllerReference(set)],
  };
  api.create(Pod, { metadata, spec });
}

function revisionOf({ template }: Spec): string {
  const revision = REVISIONS.get(template) ?? digestOf(JSON.stringify(template, sortedFields));
  REVISIONS.set(template, revision);
  return revision;
}

function sortedFields(_name: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
