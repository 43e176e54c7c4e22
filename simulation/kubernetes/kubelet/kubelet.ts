import { PersistentVolumeClaim, Pod, Secret } from '../../../src/kube/kinds.ts';
import { keyOf, type Ref, type Stored } from '../../../src/kube/object.ts';
import { claimsOf } from '../controllers/volumes.ts';
import { hasStopped, isTerminating } from '../objects.ts';
import { type NodeContext, PodWorker } from './pod-worker.ts';
import type { Container } from './runtime.ts';

/** The one node of a cluster, with its scheduler. */
export class Kubelet {
  readonly #context: Omit<NodeContext, 'secret'>;
  /** The workers, by the UIDs of their pods. */
  readonly #workers = new Map<string, PodWorker>();
  /** The immutable Secrets that were read. A kubelet does not read one again while any of its pods mounts that name. */
  readonly #immutable = new Map<string, Stored<Secret>>();

  constructor(context: Omit<NodeContext, 'secret'>) {
    this.#context = context;
  }

  /** The container of a pod, also one that has ended. */
  containerOf(ref: Ref): Container | undefined {
    return this.#workerOf(ref)?.container;
  }

  /** Treats a pod as if it were alone on a node that has died. */
  killNodeOf(ref: Ref): void {
    this.#workerOf(ref)?.die();
  }

  /** Starts and stops containers, as the pods ask. */
  sync(): void {
    const pods = this.#context.api.list(Pod);
    for (const [uid, worker] of this.#workers) {
      if (pods.some(({ metadata }) => metadata.uid === uid)) continue;
      worker.end();
      this.#workers.delete(uid);
    }
    for (const key of this.#immutable.keys()) {
      if (!pods.some((pod) => this.#mountsSecret(pod, key))) this.#immutable.delete(key);
    }
    for (const pod of pods) {
      const worker = this.#workers.get(pod.metadata.uid);
      // The container starts in the next round.
      if (worker === undefined) this.#schedule(pod);
      else worker.sync(pod);
    }
  }

  #workerOf(ref: Ref): PodWorker | undefined {
    return this.#workers.get(this.#context.api.get(Pod, ref)?.metadata.uid ?? '');
  }

  #mountsSecret(pod: Stored<Pod>, key: string): boolean {
    const { namespace, uid } = pod.metadata;
    if (!this.#workers.has(uid) || hasStopped(pod)) return false;
    return (pod.spec?.volumes ?? []).some(({ secret }) => keyOf({ namespace, name: secret?.secretName ?? '' }) === key);
  }

  #schedule(pod: Stored<Pod>): void {
    const { api } = this.#context;
    if (isTerminating(pod)) return;
    if (pod.spec?.schedulingGates?.length) {
      const message = 'Scheduling is blocked due to non-empty scheduling gates';
      api.patchStatus(Pod, pod.metadata, {
        conditions: [{ type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', message }],
      });
    } else this.#place(pod);
  }

  #place(pod: Stored<Pod>): void {
    const { api } = this.#context;
    const { namespace, uid } = pod.metadata;
    const names = claimsOf(pod);
    const claims = names.map((name) => api.get(PersistentVolumeClaim, { namespace, name }));
    const unusable = claims.findIndex((claim) => claim === undefined || isTerminating(claim));
    if (unusable >= 0) {
      const cause = claims[unusable] === undefined ? 'not found' : 'is being deleted';
      const message = `0/1 nodes are available: persistentvolumeclaim "${names[unusable] ?? ''}" ${cause}.`;
      const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
      api.patchStatus(Pod, pod.metadata, { conditions });
    }
    if (unusable >= 0 || claims.some((claim) => claim?.status?.phase !== 'Bound')) return;
    const scheduled = api.patch(Pod, pod.metadata, { spec: { nodeName: 'node' } });
    const secret = (name: string): Stored<Secret> | undefined => this.#readSecret({ namespace, name });
    this.#workers.set(uid, new PodWorker({ ...this.#context, secret }, scheduled, claims[0]?.spec?.volumeName));
  }

  #readSecret(ref: Ref): Stored<Secret> | undefined {
    const secret = this.#immutable.get(keyOf(ref)) ?? this.#context.api.get(Secret, ref);
    if (secret?.immutable === true) this.#immutable.set(keyOf(ref), secret);
    return secret;
  }
}
