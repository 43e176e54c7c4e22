import type { Random } from '../../src/base/testing/oracle.ts';
import type { DeleteOptions, ObjectSelection } from '../../src/kube/client.ts';
import type { Clock } from '../../src/kube/clock.ts';
import { Namespace, Pod, ServiceAccount } from '../../src/kube/kinds.ts';
import { keyOf, type Kind, type KubeObject, type Ref, type Stored } from '../../src/kube/object.ts';
import { uuid } from '../machine/identifiers.ts';
import { admitted, invalid, requireTypedPatch } from './admission/admission.ts';
import { normalized } from './admission/defaults.ts';
import { schemaOf } from './admission/schemas.ts';
import { applied, ownersAfter, type Ownership, ownersIn, type Writer } from './field-managers.ts';
import { isSame, type Json, merged } from './json.ts';
import { type AnyObject, isTerminating, Refusal, timestamp } from './objects.ts';
import { isSelected } from './selectors.ts';
import { markedForDeletion, withGeneration, withinResource, withSystemFields } from './system-fields.ts';

/** One write, as watches report it. `now` is undefined for a deletion, `before` for a creation. */
export interface Change {
  readonly kind: string;
  readonly version: number;
  readonly before: AnyObject | undefined;
  readonly now: AnyObject | undefined;
  /** The field manager; undefined for a deletion. */
  readonly manager: string | undefined;
}

/** An object, or some of its fields, with its name. */
export type Given = { readonly metadata: Ref } | { readonly metadata: Ref & Json; readonly [field: string]: unknown };

/** Who writes, and whether to the status. */
export type WriteOptions = Partial<Omit<Writer, 'operation'>>;

type AnyKind = Kind<KubeObject>;

/**
 * The objects of a Kubernetes cluster, and the rules of the API server for them. Stored objects are never changed in
 * place.
 */
export class ApiServer {
  /** The resource version of the last write. */
  version = 1;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #random: Random;
  readonly #objects = new Map<string, Map<string, AnyObject>>();
  /** Who owns which fields of each object, by the object's UID. */
  readonly #owners = new Map<string, readonly Ownership[]>();
  readonly #listeners = new Set<(change: Change) => void>();

  /** @param clock in milliseconds since the epoch */
  constructor(clock: Pick<Clock, 'now'>, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  /** The present time, as a field has it. */
  now(): string {
    return timestamp(this.#clock.now());
  }

  /** Calls `listener` after each write, until the returned function is called. */
  onChange(listener: (change: Change) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Undefined if the object does not exist. */
  get<T extends KubeObject>(kind: Kind<T>, ref: Ref): Stored<T> | undefined {
    return this.#ofKind(kind.kind).get(keyOf(ref)) as Stored<T> | undefined;
  }

  /** The objects of a selection, in order of their names. */
  list<T extends KubeObject>(kind: Kind<T>, selection: ObjectSelection = {}): Stored<T>[] {
    const found = [...this.#ofKind(kind.kind)].filter(([, object]) => isSelected(object, selection));
    return found.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, object]) => object as Stored<T>);
  }

  /** The objects of all kinds. */
  all(): AnyObject[] {
    return [...this.#objects.values()].flatMap((objects) => [...objects.values()]);
  }

  /** Who owns which fields of an object. */
  ownersOf({ metadata }: Stored<KubeObject>): readonly Ownership[] {
    return this.#owners.get(metadata.uid) ?? [];
  }

  /** @throws {Refusal} if the object exists or is invalid, or its namespace or a pod's ServiceAccount does not exist */
  create<T extends KubeObject>(kind: Kind<T>, object: Given, options: WriteOptions = {}): Stored<T> {
    const { name, resourceVersion } = object.metadata as Metadata;
    if (resourceVersion) throw new Refusal(500, '', 'resourceVersion should not be set on objects to be created');
    if (this.get(kind, object.metadata))
      throw new Refusal(409, 'AlreadyExists', `${kind.plural} "${name}" already exists`);
    return this.#write(kind, undefined, merged({}, object), { ...options, operation: 'Update' });
  }

  /** @throws {Refusal} if the object is missing or invalid, or has changed since its `resourceVersion` */
  replace<T extends KubeObject>(kind: Kind<T>, object: Given, options: WriteOptions = {}): Stored<T> {
    const before = this.#require(kind, object.metadata);
    const { name, uid, resourceVersion } = object.metadata as Metadata;
    requireUid(kind, before, uid);
    if (!resourceVersion && schemaOf(kind.kind))
      throw invalid(kind.kind, name, 'metadata.resourceVersion: must be specified for an update');
    return this.#write(kind, before, merged({}, object), { ...options, operation: 'Update' });
  }

  /** A merge patch. @throws {Refusal} as {@link replace} does */
  patch<T extends KubeObject>(kind: Kind<T>, ref: Ref, patch: object, options: WriteOptions = {}): Stored<T> {
    const before = this.#require(kind, ref);
    return this.#write(kind, before, merged(before, patch), { ...options, operation: 'Update' });
  }

  /** A merge patch of the status. */
  patchStatus<T extends KubeObject>(kind: Kind<T>, ref: Ref, status: object): Stored<T> {
    return this.patch(kind, ref, { status }, { subresource: 'status' });
  }

  /** A forced server-side apply. @throws {Refusal} for the status of a missing object, and for another UID */
  apply<T extends KubeObject>(kind: Kind<T>, object: Given, options: WriteOptions = {}): Stored<T> {
    const writer = { manager: 'kubectl', ...options, operation: 'Apply' } as const;
    const before = options.subresource
      ? this.#require(kind, object.metadata)
      : this.#ofKind(kind.kind).get(keyOf(object.metadata));
    const patch = merged({}, object);
    requireTypedPatch(kind.kind, patch, before);
    if (before === undefined && 'uid' in (patch.metadata as Json))
      throw conflict(kind, object.metadata, 'uid mismatch');
    const now = applied(before ?? {}, patch, before ? this.ownersOf(before) : [], writer);
    return this.#write(kind, before, now, { ...writer, patch });
  }

  /**
   * Deletes an object, or begins to if it has finalizers or is a running pod.
   * @throws {Refusal} if it is missing, or has another UID or resource version
   */
  delete(kind: AnyKind, ref: Ref, options: DeleteOptions = {}): AnyObject {
    const before = this.#require(kind, ref);
    requireUid(kind, before, options.uid);
    if ((options.resourceVersion ?? before.metadata.resourceVersion) !== before.metadata.resourceVersion)
      throw conflict(kind, ref, 'the ResourceVersion in the precondition does not match');
    return this.#store(before, markedForDeletion(before, options, this.#clock.now()), undefined);
  }

  /**
   * Sets a scene: stores an object with the given UID, times, generation, `managedFields` and status, in place of any
   * other of its name. It is not validated, and may be incomplete. Later writes are checked for what they change.
   * @param statusManager counts as having applied the status
   */
  seed<T extends KubeObject>(kind: Kind<T>, object: Given, statusManager?: string): Stored<T> {
    const before = this.#ofKind(kind.kind).get(keyOf(object.metadata));
    const own = { uid: uuid(this.#random), creationTimestamp: this.now() };
    const given = merged({ metadata: own }, { ...object, apiVersion: kind.apiVersion, kind: kind.kind }) as AnyObject;
    const { managedFields, ...metadata } = given.metadata;
    const now = normalized({ ...given, metadata });
    const owners = managedFields ? ownersIn(managedFields) : this.ownersOf(now);
    const change = { before: now, now, patch: { status: now.status } };
    const writer = { operation: 'Apply', subresource: 'status', time: this.now() } as const;
    this.#owners.set(
      metadata.uid,
      statusManager ? ownersAfter(owners, change, { ...writer, manager: statusManager }) : owners,
    );
    return this.#store(before, now, 'kubernetes') as Stored<T>;
  }

  /** Sets a scene: removes an object at once if it exists, whatever its finalizers and grace period. */
  remove(kind: AnyKind, ref: Ref): void {
    const before = this.#ofKind(kind.kind).get(keyOf(ref));
    const metadata = { finalizers: null, deletionGracePeriodSeconds: 0 };
    if (before !== undefined) this.#store(before, merged(before, { metadata }) as AnyObject, undefined);
  }

  #write<T extends KubeObject>(
    kind: Kind<T>,
    before: AnyObject | undefined,
    given: Json,
    { patch, manager = 'kubernetes', ...how }: WriteOptions & Pick<Writer, 'operation'> & { patch?: Json },
  ): Stored<T> {
    const { metadata } = given as AnyObject;
    if (before === undefined) this.#requireNamespace(kind, metadata);
    else requireSameObject(kind, metadata, before);
    const own = before?.metadata ?? { uid: uuid(this.#random), creationTimestamp: this.now() };
    const object = {
      ...given,
      apiVersion: kind.apiVersion,
      kind: kind.kind,
      metadata: withSystemFields(metadata, own),
    };
    const now = withGeneration(admitted(withinResource(before, object, how.subresource), before), before);
    if (before === undefined && kind.kind === Pod.kind) this.#requireAccount(now);
    const writer = { manager, ...how, time: this.now() };
    // A write may name the owners, except of the fields that it changes.
    const owners = metadata.managedFields?.length ? ownersIn(metadata.managedFields) : this.ownersOf(now);
    this.#owners.set(now.metadata.uid, ownersAfter(owners, { before: before ?? {}, now, patch }, writer));
    return this.#store(before, now, manager) as Stored<T>;
  }

  #store(before: AnyObject | undefined, object: AnyObject, manager: string | undefined): AnyObject {
    if (before !== undefined && isSame(before, object)) return before;
    this.version += 1;
    const stored = { ...object, metadata: { ...object.metadata, resourceVersion: String(this.version) } };
    const { finalizers = [], deletionGracePeriodSeconds: grace, uid } = stored.metadata;
    const isGone = grace === 0 && finalizers.length === 0;
    const objects = this.#ofKind(stored.kind).set(keyOf(stored.metadata), stored);
    if (isGone) {
      objects.delete(keyOf(stored.metadata));
      this.#owners.delete(uid);
    }
    const change = {
      kind: stored.kind,
      version: this.version,
      before,
      now: isGone ? undefined : stored,
      manager,
    };
    for (const listener of this.#listeners) listener(change);
    return stored;
  }

  #require(kind: AnyKind, ref: Ref): AnyObject {
    const object = this.#ofKind(kind.kind).get(keyOf(ref));
    if (object === undefined) throw new Refusal(404, 'NotFound', `${kind.plural} "${ref.name}" not found`);
    return object;
  }

  #requireNamespace(kind: AnyKind, { namespace: name = '' }: Ref): void {
    if (kind.namespaced && isTerminating(this.#require(Namespace, { name })))
      throw new Refusal(
        403,
        'Forbidden',
        `unable to create new content in namespace ${name} because it is being terminated`,
      );
  }

  #requireAccount(pod: AnyObject): void {
    const { namespace = '', name } = pod.metadata;
    const account = (pod as Pod).spec?.serviceAccountName ?? '';
    if (this.get(ServiceAccount, { namespace, name: account })) return;
    const cause = `error looking up service account ${namespace}/${account}: serviceaccount "${account}" not found`;
    throw new Refusal(403, 'Forbidden', `pods "${name}" is forbidden: ${cause}`);
  }

  #ofKind(kind: string): Map<string, AnyObject> {
    const objects = this.#objects.get(kind) ?? new Map<string, AnyObject>();
    this.#objects.set(kind, objects);
    return objects;
  }
}

type Metadata = AnyObject['metadata'];

function conflict(kind: AnyKind, { name }: Ref, cause: string): Refusal {
  return new Refusal(409, 'Conflict', `Operation cannot be fulfilled on ${kind.plural} "${name}": ${cause}`);
}

function requireUid(kind: AnyKind, { metadata }: AnyObject, uid: string | undefined): void {
  if (uid !== undefined && uid !== metadata.uid) throw conflict(kind, metadata, 'Precondition failed: UID');
}

function requireSameObject(kind: AnyKind, given: Ref & Partial<Metadata>, { metadata }: AnyObject): void {
  const { uid = metadata.uid, resourceVersion = metadata.resourceVersion } = given;
  if (resourceVersion !== metadata.resourceVersion) throw conflict(kind, given, 'the object has been modified');
  if (uid !== metadata.uid) throw invalid(kind.kind, given.name, 'metadata.uid: field is immutable');
}
