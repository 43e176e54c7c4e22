import { ConfigMap, Namespace } from '../../../kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../../kube/object.ts';
import type { ApiServer } from '../api-server.ts';
import { ALL_KINDS, isOwnedBy, isTerminating } from '../objects.ts';
import type { ControllerContext } from './context.ts';

const ROOT_CA = 'kube-root-ca.crt';

function kindOf(object: Stored<KubeObject>): Kind<KubeObject> {
  const found = ALL_KINDS.find(({ kind }) => kind === object.kind);
  if (found === undefined) throw new Error(`${object.kind} is no known kind`);
  return found;
}

/** Removes one finalizer, which may end the object. */
export function removeFinalizer(api: ApiServer, object: Stored<KubeObject>, name: string): void {
  const finalizers = object.metadata.finalizers?.filter((finalizer) => finalizer !== name);
  api.patch(kindOf(object), object.metadata, { metadata: { finalizers } });
}

/** Deletes objects whose owners are gone, and finishes deletions that wait for dependents. */
export function collectGarbage({ api }: ControllerContext): void {
  const objects = api.all();
  const isWaiting = ({ metadata }: Stored<KubeObject>): boolean =>
    metadata.finalizers?.includes('foregroundDeletion') === true;
  const owners = new Set(objects.filter((object) => !isWaiting(object)).map(({ metadata }) => metadata.uid));
  for (const object of objects) {
    const { ownerReferences = [], finalizers = [] } = object.metadata;
    if (finalizers.includes('orphan')) orphanDependents(api, object);
    else if (isWaiting(object)) finishIfAlone(api, object);
    else if (
      !isTerminating(object) &&
      ownerReferences.length > 0 &&
      !ownerReferences.some(({ uid }) => owners.has(uid))
    )
      api.delete(kindOf(object), object.metadata);
  }
}

function orphanDependents(api: ApiServer, owner: Stored<KubeObject>): void {
  for (const object of api.all().filter((one) => isOwnedBy(one, owner))) {
    const others = object.metadata.ownerReferences?.filter(({ uid }) => uid !== owner.metadata.uid) ?? [];
    api.patch(kindOf(object), object.metadata, {
      metadata: { ownerReferences: others.length > 0 ? others : null },
    });
  }
  removeFinalizer(api, owner, 'orphan');
}

function finishIfAlone(api: ApiServer, owner: Stored<KubeObject>): void {
  if (!api.all().some((object) => isOwnedBy(object, owner)))
    removeFinalizer(api, owner, 'foregroundDeletion');
}

/** Gives each namespace the CA of the API server, and empties those that are being deleted. */
export function syncNamespaces({ api }: ControllerContext): void {
  for (const namespace of api.list(Namespace)) {
    const metadata = { namespace: namespace.metadata.name, name: ROOT_CA };
    if (!isTerminating(namespace)) {
      if (!api.get(ConfigMap, metadata))
        api.create(ConfigMap, { metadata, data: { 'ca.crt': 'CA of Kubernetes' } });
      continue;
    }
    const contents = api.all().filter((object) => object.metadata.namespace === metadata.namespace);
    for (const object of contents) api.delete(kindOf(object), object.metadata);
    if (contents.length === 0) removeFinalizer(api, namespace, 'kubernetes');
  }
}
