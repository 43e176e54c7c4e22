import { createHash } from 'node:crypto';
import type { V1OwnerReference } from '@kubernetes/client-node';
import { Failure } from '../base/failure.ts';
import type { KubeClient } from './client.ts';
import { isRefusal, KubeFailure } from './failure.ts';
import type { Informer } from './informer.ts';
import { keyOf, type Kind, type KubeManifest, type KubeObject, type Ref, type Stored, type Wire } from './object.ts';

/** A desired object. */
export interface Desired<T extends KubeObject = KubeObject> {
  readonly kind: Kind<T>;
  readonly object: KubeManifest<T>;
  /** Called if this object is rejected, and the others are still applied. Without it, the first rejection throws. */
  readonly refused?: (failure: Failure) => void;
}

/** A desired object that differs from the existing one. */
interface Due extends Desired {
  readonly there: Stored<KubeObject> | undefined;
}

/** How often an object is written that others keep changing. */
const WRITE_ATTEMPTS = 5;

/** Pairs a desired object with its kind. */
export function desired<T extends KubeObject>(kind: Kind<T>, object: KubeManifest<T>): Desired {
  return { kind, object };
}

export interface ApplierOptions {
  readonly client: KubeClient;
  /** Distinguishes this applier from others with the same owner: `backup`. */
  readonly name: string;
  /** Annotation that marks the applied objects: `openbao.org/applied`. */
  readonly annotation: string;
  /** Caches of the applied kinds. Objects of a kind without an informer are read each time, and never deleted. */
  readonly informers: readonly Informer<KubeObject>[];
  /**
   * Called before each write. It rejects if the owner is gone or being deleted: Kubernetes would delete the object,
   * also one that `--cascade=orphan` has released.
   */
  readonly confirmOwner?: (owner: Stored<KubeObject>, signal: AbortSignal) => Promise<void>;
}

/**
 * Keeps an owner's objects in their desired state. Each is annotated with a hash of what was applied, so an up-to-date
 * object costs no request, and an obsolete one is recognized as ours.
 */
export class Applier {
  readonly #options: ApplierOptions;

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /**
   * Applies objects that differ, then deletes those that this applier created for `owner` and that are no longer
   * desired. `owner` becomes the controller of all objects without owner references.
   * @returns what was changed, as in `applied Service bao/main`
   * @throws {Failure} `config` if an object of that name was not created by an applier, or has another owner
   */
  async apply(owner: Stored<KubeObject>, objects: readonly Desired[], signal: AbortSignal): Promise<string[]> {
    const { client, informers } = this.#options;
    const changes: string[] = [];
    const wanted = new Set<string>();
    const due: Due[] = [];
    for (const one of objects) {
      const { kind, object } = one;
      const name = `${kind.kind} ${keyOf(object.metadata)}`;
      wanted.add(name);
      const marked = this.#mark(owner, object);
      await unlessRefused(one, signal, async () => {
        const there = await this.#find(owner, one, signal);
        if (there === undefined || !matches(there, marked)) due.push({ ...one, object: marked, there });
      });
    }
    // Check ownership of all objects first: applying only some of them might do harm.
    for (const one of due) {
      const { kind, object } = one;
      await unlessRefused(one, signal, async () => {
        const written = await this.#write(owner, one, signal);
        informers.find((informer) => informer.kind === kind)?.learn(written);
        changes.push(`applied ${kind.kind} ${keyOf(object.metadata)}`);
      });
    }
    for (const { kind, object } of this.#made(owner)) {
      const name = `${kind.kind} ${keyOf(object.metadata)}`;
      if (wanted.has(name)) continue;
      if (await client.delete(kind, object.metadata, { uid: object.metadata.uid }, signal)) {
        changes.push(`deleted ${name}`);
      }
    }
    return changes;
  }

  /**
   * Writes an object only if it is as it was before its owner was confirmed. So an owner reference that Kubernetes
   * removes at any moment is never put back.
   */
  async #write(owner: Stored<KubeObject>, due: Due, signal: AbortSignal): Promise<Stored<KubeObject>> {
    const { client, confirmOwner } = this.#options;
    const { kind, object } = due;
    for (let attempt = 1, { there } = due; ; attempt += 1) {
      await confirmOwner?.(owner, signal);
      const metadata = { ...object.metadata, resourceVersion: there?.metadata.resourceVersion };
      try {
        return await client.apply(kind, { ...object, metadata }, signal);
      } catch (error) {
        if (!isRefusal(error, 'Conflict') || attempt === WRITE_ATTEMPTS) throw error;
      }
      // The cache was behind, or a controller has written the status.
      there = await client.get(kind, object.metadata, signal);
    }
  }

  /**
   * The existing object of that name. Taking over an object with another owner would lend `owner` its permissions, and
   * delete it together with `owner`.
   */
  async #find(
    owner: Stored<KubeObject>,
    { kind, object }: Desired,
    signal: AbortSignal,
  ): Promise<Stored<KubeObject> | undefined> {
    const { client, annotation, informers } = this.#options;
    const known = informers.find((informer) => informer.kind === kind)?.get(keyOf(object.metadata));
    const there = known ?? (await client.get(kind, object.metadata, signal));
    if (there === undefined) return undefined;
    refuseOwnerBut(owner, there);
    // The informer may not have seen a new object yet.
    if (known !== undefined || there.metadata.annotations?.[annotation] !== undefined) return there;
    const instead = `Delete it if nothing needs it, or use another name for the ${owner.kind}.`;
    throw nameTaken(kind, object.metadata, instead);
  }

  #mark(owner: Stored<KubeObject>, object: KubeManifest<KubeObject>): KubeManifest<KubeObject> {
    const { name, annotation } = this.#options;
    const owned = { ownerReferences: [controllerReference(owner)], ...object.metadata };
    const hash = createHash('sha256')
      .update(JSON.stringify({ ...object, metadata: owned }))
      .digest('hex');
    const annotations = { ...owned.annotations, [annotation]: `${name}:${hash.slice(0, 16)}` };
    return { ...object, metadata: { ...owned, annotations } };
  }

  /** The cached objects that this applier created for `owner`. */
  #made({
    metadata: { uid, namespace },
  }: Stored<KubeObject>): { kind: Kind<KubeObject>; object: Stored<KubeObject> }[] {
    const { name, annotation, informers } = this.#options;
    const isOurs = ({ metadata }: Stored<KubeObject>): boolean =>
      metadata.annotations?.[annotation]?.startsWith(`${name}:`) === true &&
      metadata.ownerReferences?.some((reference) => reference.controller && reference.uid === uid) === true;
    return informers.flatMap((informer) =>
      informer
        .list(namespace)
        .filter(isOurs)
        .map((object) => ({ kind: informer.kind, object })),
    );
  }
}

/** Does something for an object, and reports a permanent refusal to its `refused` callback if there is one. */
async function unlessRefused({ refused }: Desired, signal: AbortSignal, act: () => Promise<void>): Promise<void> {
  try {
    await act();
  } catch (error) {
    signal.throwIfAborted();
    const isPermanent = error instanceof KubeFailure ? !error.retryable : error instanceof Failure;
    if (refused === undefined || !isPermanent) throw error;
    refused(error as Failure);
  }
}

/**
 * Throws if another owner controls an existing object. It compares names, not UIDs, so that a recreated owner gets its
 * objects back.
 */
function refuseOwnerBut({ kind, metadata: { name } }: Stored<KubeObject>, there: Stored<KubeObject>): void {
  const other = there.metadata.ownerReferences?.find(({ controller }) => controller);
  if (other === undefined || (other.kind === kind && other.name === name)) return;
  const message = `${there.kind} ${there.metadata.name} already exists and belongs to ${other.kind} ${other.name}`;
  throw new Failure('config', message, { hint: `Use another name for the ${kind} ${name}.` });
}

/** The failure for an existing object that has a name we need, and that we must not change. */
export function nameTaken({ kind }: Kind<KubeObject>, { name }: Ref, hint: string): Failure {
  return new Failure('config', `${kind} ${name} already exists, and was not created by the operator`, {
    hint,
  });
}

/** Names `owner` as the one that controls an object: it is deleted with it, and its changes reconcile the owner. */
export function controllerReference({ apiVersion, kind, metadata }: Stored<KubeObject>): Wire<V1OwnerReference> {
  const { name, uid } = metadata;
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}

/**
 * Whether `actual` contains everything in `wanted`. Extra fields are ignored. Lists must have the same length, and an
 * empty value equals a missing one, since the API server omits it.
 */
export function matches(actual: unknown, wanted: unknown): boolean {
  if (typeof wanted !== 'object' || wanted === null) return wanted === undefined || actual === wanted;
  const fields = (actual ?? {}) as Record<string, unknown>;
  if (Array.isArray(wanted) && wanted.length !== (fields.length ?? 0)) return false;
  return Object.entries(wanted).every(([name, part]) => matches(fields[name], part));
}

/**
 * An {@link ApplierOptions.confirmOwner} that asks the API server, since a cache may still have an owner that was
 * deleted.
 */
export function ownerCheck(client: KubeClient, kind: Kind<KubeObject>): NonNullable<ApplierOptions['confirmOwner']> {
  return async ({ metadata }, signal) => {
    const { uid, deletionTimestamp } = (await client.get(kind, metadata, signal))?.metadata ?? {};
    if (uid === metadata.uid && deletionTimestamp === undefined) return;
    throw KubeFailure.refused(`write objects of ${kind.kind} ${keyOf(metadata)}`, {
      code: 409,
      reason: 'Conflict',
      message: 'it was deleted',
    });
  };
}
