import { createHash } from 'node:crypto';
import type { V1OwnerReference } from '@kubernetes/client-node';
import { Failure } from '../base/failure.ts';
import type { KubeClient } from './client.ts';
import { KubeFailure } from './failure.ts';
import type { Informer } from './informer.ts';
import {
  type Kind,
  type KubeObject,
  type KubeManifest,
  type Ref,
  type Stored,
  type Wire,
  keyOf,
} from './object.ts';

/** An object that should be there. */
export interface Desired<T extends KubeObject = KubeObject> {
  readonly kind: Kind<T>;
  readonly object: KubeManifest<T>;
  /** Called with the reason if this object is refused; the others are applied all the same. Without it, the first refusal ends the work. */
  readonly refused?: (failure: Failure) => void;
}

/** An object that should be there, with the type of its kind. */
export function desired<T extends KubeObject>(kind: Kind<T>, object: KubeManifest<T>): Desired {
  return { kind, object };
}

export interface ApplierOptions {
  readonly client: KubeClient;
  /** Distinguishes this applier from others with the same owner: `backup`. */
  readonly name: string;
  /** Annotation that marks them: `openbao.org/applied`. */
  readonly annotation: string;
  /** What is known of the kinds that are applied. Objects of kinds without one are read each time, and never removed. */
  readonly informers: readonly Informer<KubeObject>[];
}

/**
 * Keeps a set of objects of an owner as desired. Each is marked with a hash of what was applied: so one that is as it
 * should be costs no request, and one that is no longer desired is known to be ours.
 */
export class Applier {
  readonly #options: ApplierOptions;

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /**
   * Applies what is not as desired, then deletes what this applier once made for `owner` and is desired no more.
   * `owner` becomes the controlling owner of all objects that name no owners themselves.
   * @returns what was changed, as in `applied Service bao/main`
   * @throws {Failure} `config` if there is an object of that name which no applier has made, or which another owner has
   */
  async apply(
    owner: Stored<KubeObject>,
    objects: readonly Desired[],
    signal: AbortSignal,
  ): Promise<string[]> {
    const { client, informers } = this.#options;
    const changes: string[] = [];
    const wanted = new Set<string>();
    const due: Desired[] = [];
    for (const one of objects) {
      const { kind, object } = one;
      const name = `${kind.kind} ${keyOf(object.metadata)}`;
      wanted.add(name);
      const marked = this.#mark(owner, object);
      await unlessRefused(one, signal, async () => {
        const there = await this.#find(owner, one, signal);
        if (there === undefined || !matches(there, marked)) due.push({ ...one, object: marked });
      });
    }
    // Not before all of them are known to be ours: half of what belongs together might do harm.
    for (const one of due) {
      const { kind, object } = one;
      await unlessRefused(one, signal, async () => {
        const written = await client.apply(kind, object, signal);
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
   * The existing object of that name. Taking over an object with another owner would lend `owner` its permissions, and delete
   * it together with `owner`.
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
    // One of which no informer knows may have been made a moment ago.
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

  /** All that this applier made for `owner`, as far as informers know it. */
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
async function unlessRefused(
  { refused }: Desired,
  signal: AbortSignal,
  act: () => Promise<void>,
): Promise<void> {
  try {
    await act();
  } catch (error) {
    signal.throwIfAborted();
    const isLasting = error instanceof KubeFailure ? !error.mayPass : error instanceof Failure;
    if (refused === undefined || !isLasting) throw error;
    refused(error as Failure);
  }
}

/** Names are compared, not uids: an owner that is created again gets back what it had. */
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
export function controllerReference({
  apiVersion,
  kind,
  metadata,
}: Stored<KubeObject>): Wire<V1OwnerReference> {
  const { name, uid } = metadata;
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}

/**
 * Whether `actual` says all that `wanted` says. What it says beyond that are defaults, or is none of our business. Lists
 * must have the same length; something empty is the same as nothing, since the API server leaves it out.
 */
export function matches(actual: unknown, wanted: unknown): boolean {
  if (typeof wanted !== 'object' || wanted === null) return wanted === undefined || actual === wanted;
  const fields = (actual ?? {}) as Record<string, unknown>;
  if (Array.isArray(wanted) && wanted.length !== (fields.length ?? 0)) return false;
  return Object.entries(wanted).every(([name, part]) => matches(fields[name], part));
}
