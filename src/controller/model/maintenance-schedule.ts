import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Finding } from '../../api/condition.ts';
import type { Stored } from '../../kube/object.ts';

type Metadata = Stored<OpenBaoCluster>['metadata'];

/**
 * Milliseconds after which a cluster is reconciled and maintained although nothing has changed: certificates expire,
 * and backups become late. Each time takes about eight requests.
 */
export const RESYNC_INTERVAL_MS = 10 * 60_000;

/** Milliseconds after which an entry that is overdue is dropped: its cluster is gone. */
const KEPT_MS = 50 * 60_000;

/** What a maintenance has found out for the status. It may have further fields. */
export interface MaintenanceFindings {
  readonly findings: readonly Finding[];
  /** Members are never removed on an earlier result. */
  readonly mayShrink: false;
}

/** Remembers when each cluster was maintained, so that not every change of a pod causes a login. */
export class MaintenanceSchedule {
  /** `due` is in milliseconds since 1970. */
  readonly #last = new Map<string, { readonly due: number; readonly generation: number }>();
  readonly #unstored = new Map<string, MaintenanceFindings>();
  /** Clusters, by uid, in which the operator may not revoke its tokens: they expire. */
  readonly expiring = new Set<string>();
  /**
   * Clusters, by uid, in which the operator may not read its policies. Each attempt leaves a refusal in the audit log.
   */
  readonly hidingPolicies = new Set<string>();

  /** Milliseconds until the next maintenance of a cluster; 0 if it is due, as after each change of the cluster. */
  dueIn({ uid, generation }: Metadata, now: Date): number {
    const last = this.#last.get(uid);
    return last?.generation === generation ? Math.max(0, last.due - now.getTime()) : 0;
  }

  /** Makes the next maintenance due, because the data in OpenBao has changed. */
  forget({ uid }: Metadata): void {
    this.#last.delete(uid);
    this.#unstored.delete(uid);
    this.expiring.delete(uid);
    this.hidingPolicies.delete(uid);
  }

  /** Makes the next maintenance due in at most `within` milliseconds. */
  advance({ uid }: Metadata, now: Date, within: number): void {
    const last = this.#last.get(uid);
    if (last !== undefined) this.#last.set(uid, { ...last, due: Math.min(last.due, now.getTime() + within) });
  }

  /** Records a maintenance, after which the next one is due in `period` milliseconds. */
  record({ uid, generation }: Metadata, now: Date, period: number, result?: MaintenanceFindings): void {
    if (result !== undefined) this.#unstored.set(uid, result);
    this.#last.set(uid, { due: now.getTime() + period, generation });
    for (const [old, { due }] of this.#last) {
      if (now.getTime() - due <= KEPT_MS) continue;
      this.#last.delete(old);
      this.#unstored.delete(old);
    }
  }

  /** The result of the last maintenance, if its reconcile has failed before it wrote the status. */
  unstored({ uid }: Metadata): MaintenanceFindings | undefined {
    return this.#unstored.get(uid);
  }

  /** Records that the status has the result of the last maintenance. */
  markStored({ uid }: Metadata): void {
    this.#unstored.delete(uid);
  }
}
