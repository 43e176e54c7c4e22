import { digestOf } from '../../../src/base/digest.ts';
import { controllerReference } from '../../../src/kube/apply.ts';
import { isTrue } from '../../../src/kube/conditions.ts';
import { PersistentVolumeClaim, Pod, StatefulSet } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import type { ApiServer, Given } from '../api-server.ts';
import { hasStopped, isOwnedBy, isTerminating } from '../objects.ts';
import type { ControllerContext } from './context.ts';
import { tryToCreatePod } from './pods.ts';
import { claimsOf } from './volumes.ts';

type Spec = NonNullable<StatefulSet['spec']>;

const REVISIONS = new WeakMap<object, string>();

/**
 * Keeps the pods and claims of StatefulSets. All are treated as `Parallel`, `OnDelete` and `whenScaled: Retain`, as
 * ours are.
 */
export function syncStatefulSets(context: ControllerContext): void {
  for (const set of context.api.list(StatefulSet)) if (set.spec && !isTerminating(set)) sync(context, set, set.spec);
}

function sync(context: ControllerContext, set: Stored<StatefulSet>, spec: Spec): void {
  const { api } = context;
  const { namespace, name, generation } = set.metadata;
  const wanted = Array.from({ length: spec.replicas ?? 1 }, (_, ordinal) => `${name}-${ordinal}`);
  const pods = api.list(Pod, { namespace }).filter(({ metadata }) => metadata.name.replace(/-\d+$/, '') === name);
  for (const pod of pods) {
    if (pod.metadata.ownerReferences === undefined)
      api.patch(Pod, pod.metadata, { metadata: { ownerReferences: [controllerReference(set)] } });
    else if (isOwnedBy(pod, set) && (!wanted.includes(pod.metadata.name) || hasStopped(pod)) && !isTerminating(pod))
      api.delete(Pod, pod.metadata);
  }
  for (const member of reachable(wanted, pods, spec)) syncMember(context, set, spec, member);
  const own = pods.filter((pod) => isOwnedBy(pod, set));
  api.patchStatus(StatefulSet, set.metadata, {
    observedGeneration: generation,
    updateRevision: `${name}-${revisionOf(spec)}`,
    replicas: own.length,
    readyReplicas: own.filter(({ status }) => isTrue(status?.conditions, 'Ready')).length || null,
  });
}

/**
 * The members that the controller gets to: all up to the first whose pod lacks a claim. Kubernetes tries to add the
 * missing claim to that pod, fails, and gives up. It may still reach others of the same batch, but need not.
 */
function reachable(members: readonly string[], pods: readonly Stored<Pod>[], spec: Spec): readonly string[] {
  const failing = pods.filter((pod) => lacksClaim(pod, spec)).map(({ metadata }) => metadata.name);
  const last = members.findIndex((member) => failing.includes(member));
  return last < 0 ? members : members.slice(0, last + 1);
}

function lacksClaim(pod: Stored<Pod>, { volumeClaimTemplates = [] }: Spec): boolean {
  const claims = claimsOf(pod);
  return volumeClaimTemplates.some(({ metadata }) => !claims.includes(`${metadata?.name ?? ''}-${pod.metadata.name}`));
}

function syncMember(context: ControllerContext, set: Stored<StatefulSet>, spec: Spec, name: string): void {
  const { api } = context;
  const { namespace } = set.metadata;
  const pod = api.get(Pod, { namespace, name });
  const templates = spec.volumeClaimTemplates ?? [];
  const claims = templates
    .map((template) => {
      const labels = { ...template.metadata?.labels, ...spec.selector.matchLabels };
      const metadata = {
        ...template.metadata,
        namespace,
        name: `${template.metadata?.name ?? ''}-${name}`,
        labels,
      };
      const claim = api.get(PersistentVolumeClaim, metadata);
      const isDue = claim === undefined && pod?.spec?.nodeName === undefined;
      return isDue ? api.create(PersistentVolumeClaim, { ...template, metadata }) : claim;
    })
    .filter((claim) => claim !== undefined);
  for (const claim of claims) applyRetention(api, set, claim);
  if (pod !== undefined || claims.some(isTerminating)) return;
  const volumes = claims.map(({ metadata }, index) => ({
    name: templates[index]?.metadata?.name,
    persistentVolumeClaim: { claimName: metadata.name },
  }));
  tryToCreatePod(
    context,
    set,
    podOf(set, spec, name, volumes),
    `create Pod ${name} in StatefulSet ${set.metadata.name} failed error`,
  );
}

/** Makes a StatefulSet the owner of a claim, or no longer, as its policy says. An owned claim is deleted with it. */
function applyRetention(api: ApiServer, set: Stored<StatefulSet>, claim: Stored<PersistentVolumeClaim>): void {
  const isToBeOwned = set.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete';
  if (isToBeOwned === isOwnedBy(claim, set)) return;
  const others = claim.metadata.ownerReferences?.filter(({ kind }) => kind !== StatefulSet.kind) ?? [];
  const ownerReferences = isToBeOwned ? [...others, controllerReference(set)] : others;
  api.patch(PersistentVolumeClaim, claim.metadata, { metadata: { ownerReferences } });
}

function podOf(set: Stored<StatefulSet>, spec: Spec, name: string, claims: readonly object[]): Given {
  const { metadata: { labels, annotations } = {}, spec: podSpec } = spec.template;
  const own = {
    'controller-revision-hash': `${set.metadata.name}-${revisionOf(spec)}`,
    'statefulset.kubernetes.io/pod-name': name,
    'apps.kubernetes.io/pod-index': name.split('-').at(-1),
  };
  const { namespace } = set.metadata;
  return {
    metadata: {
      namespace,
      name,
      labels: { ...labels, ...own },
      annotations,
      ownerReferences: [controllerReference(set)],
    },
    spec: {
      ...podSpec,
      hostname: name,
      subdomain: spec.serviceName,
      volumes: [...claims, ...(podSpec?.volumes ?? [])],
    },
  };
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
