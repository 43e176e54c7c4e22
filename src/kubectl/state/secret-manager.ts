import type { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';

/** Labels and annotations with which tools mark the objects that they apply. */
const MANAGERS = {
  'kustomize.toolkit.fluxcd.io/name': 'Flux',
  'argocd.argoproj.io/tracking-id': 'Argo CD',
  'meta.helm.sh/release-name': 'Helm',
};

/** The tool or object that manages a Secret, and would undo a change; undefined if there is no sign of one. */
export function managerOf({
  ownerReferences = [],
  labels,
  annotations,
}: Stored<Secret>['metadata']): string | undefined {
  const owner = ownerReferences.find(({ kind }) => kind !== 'OpenBaoCluster');
  const marks = { ...labels, ...annotations };
  return owner
    ? `${owner.kind} ${owner.name}`
    : Object.entries(MANAGERS).find(([mark]) => mark in marks)?.[1];
}
