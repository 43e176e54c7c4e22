import type { V1ManagedFieldsEntry, V1ObjectMeta } from '@kubernetes/client-node';

/**
 * The JSON form of a type of @kubernetes/client-node. Times are strings, and everything is read-only, since cached
 * objects are shared. Optional fields may be undefined, and are then not sent. Reserved words have their real names:
 * `from` instead of `_from`.
 */
export type Wire<T> = T extends Date
  ? string
  : T extends readonly (infer Item)[]
    ? readonly Wire<Item>[]
    : T extends object
      ? {
          readonly [Field in keyof T as Field extends `_${infer Name}` ? Name : Field]:
            Wire<T[Field]> | (object extends Pick<T, Field> ? undefined : never);
        }
      : T;

/** What every object of the API has. */
export interface KubeObject {
  readonly apiVersion?: string | undefined;
  readonly kind?: string | undefined;
  readonly metadata?: Wire<V1ObjectMeta> | undefined;
}

/**
 * An object to be created or applied: it has at least a name. `apiVersion` and `kind` are filled in from its
 * {@link Kind}.
 */
export type KubeManifest<T extends KubeObject> = T & { readonly metadata: { readonly name: string } };

/** An object as the API server returned it. `managedFields` are large, and kept only for objects read by name. */
export type Stored<T extends KubeObject> = T & {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    /** RFC 3339, in seconds. */
    readonly creationTimestamp: string;
  };
};

/** A kind of the API: the path of its objects, and their type. */
export interface Kind<out T extends KubeObject> {
  /** `v1` or `group/version`. */
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly namespaced: boolean;
  /** Never set: it only carries the type `T`. */
  readonly type?: T;
}

/** Identifies an object. Cluster-scoped kinds have no `namespace`. */
export interface Ref {
  readonly namespace?: string | undefined;
  readonly name: string;
}

/** A {@link Ref} as text: `namespace/name`, or `name` for cluster-scoped kinds. */
export type Key = string;

/** The key of an object. */
export function keyOf({ namespace, name }: Ref): Key {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

/** Parses a key. */
export function refOf(key: Key): Ref {
  const slash = key.indexOf('/');
  return slash === -1 ? { name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) };
}

/** An object as it came from the API server, with its kind, which items of lists lack. */
export function complete<T extends KubeObject>(kind: Kind<T>, raw: unknown): Stored<T> {
  return { ...(raw as Stored<T>), apiVersion: kind.apiVersion, kind: kind.kind };
}

/** The entries of `managedFields` that own a part of the spec: who has written it, and when. */
export function specOwnersOf({ metadata }: KubeObject): Wire<V1ManagedFieldsEntry>[] {
  return (metadata?.managedFields ?? []).filter(({ fieldsV1 = {} }) => 'f:spec' in (fieldsV1 as object));
}

/** Like {@link complete}, but as the object is kept in memory: without `managedFields`. */
export function stored<T extends KubeObject>(kind: Kind<T>, raw: unknown): Stored<T> {
  const object = complete(kind, raw);
  return { ...object, metadata: { ...object.metadata, managedFields: undefined } };
}

/** Whether an object names this very owner, and not only one with its name. */
export function isOwnedBy(owner: Stored<KubeObject>, { metadata }: Stored<KubeObject>): boolean {
  return metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) === true;
}
