import { ConfigMap, Namespace, ServiceAccount } from '../../../src/kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../../src/kube/object.ts';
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

const isWaiting = ({ metadata }: Stored<KubeObject>): boolean =>
  metadata.finalizers?.includes('foregroundDeletion') === true;

/** Deletes objects whose owners are gone, and finishes deletions that wait for dependents. */
export function collectGarbage({ api }: ControllerContext): void {
  const objects = api.all();
  const byUid = new Map(objects.map((object) => [object.metadata.uid, object]));
  for (const object of objects) {
    if (object.metadata.finalizers?.includes('orphan')) orphanDependents(api, object);
    else if (isWaiting(object)) finishIfAlone(api, object);
    else if (!isTerminating(object)) followOwners(api, object, byUid);
  }
}

function followOwners(
  api: ApiServer,
  object: Stored<KubeObject>,
  byUid: ReadonlyMap<string, Stored<KubeObject>>,
): void {
  const uids = object.metadata.ownerReferences?.map(({ uid }) => uid) ?? [];
  const owners = uids.flatMap((uid) => byUid.get(uid) ?? []);
  const staying = owners.filter((owner) => !isWaiting(owner)).map(({ metadata }) => metadata.uid);
  if (staying.length === uids.length) return;
  if (staying.length > 0) keepOwners(api, object, (uid) => staying.includes(uid));
  else
    api.delete(kindOf(object), object.metadata, {
      dependents: owners.length > 0 ? 'Foreground' : 'Background',
    });
}

function keepOwners(api: ApiServer, object: Stored<KubeObject>, isKept: (uid: string) => boolean): void {
  const ownerReferences = object.metadata.ownerReferences?.filter(({ uid }) => isKept(uid));
  api.patch(kindOf(object), object.metadata, { metadata: { ownerReferences } });
}

function orphanDependents(api: ApiServer, owner: Stored<KubeObject>): void {
  for (const object of api.all().filter((one) => isOwnedBy(one, owner)))
    keepOwners(api, object, (uid) => uid !== owner.metadata.uid);
  removeFinalizer(api, owner, 'orphan');
}

function finishIfAlone(api: ApiServer, owner: Stored<KubeObject>): void {
  const blocks = (object: Stored<KubeObject>): boolean =>
    object.metadata.ownerReferences?.some(
      ({ uid, blockOwnerDeletion }) =>
        uid === owner.metadata.uid && (blockOwnerDeletion === true || !isTerminating(object)),
    ) === true;
  if (!api.all().some(blocks)) removeFinalizer(api, owner, 'foregroundDeletion');
}

/** Gives each namespace the CA of the API server and a default account, and empties those that are being deleted. */
export function syncNamespaces({ api }: ControllerContext): void {
  for (const namespace of api.list(Namespace)) {
    const metadata = { namespace: namespace.metadata.name, name: ROOT_CA };
    if (!isTerminating(namespace)) {
      if (!api.get(ConfigMap, metadata)) api.create(ConfigMap, { metadata, data: { 'ca.crt': 'CA of Kubernetes' } });
      const account = { ...metadata, name: 'default' };
      if (!api.get(ServiceAccount, account)) api.create(ServiceAccount, { metadata: account });
      continue;
    }
    const contents = api.all().filter((object) => object.metadata.namespace === metadata.namespace);
    for (const object of contents) api.delete(kindOf(object), object.metadata);
    if (contents.length === 0) removeFinalizer(api, namespace, 'kubernetes');
  }
}
