import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Stored } from '../../kube/object.ts';
import type { Member } from '../../model/members.ts';

type Metadata = Stored<OpenBaoCluster>['metadata'];

/** Milliseconds after which an unused entry is dropped. */
const KEPT_MS = 60 * 60_000;

/** Measures for how long the replacement of a cluster's members has made no progress. */
export class ProgressDeadline {
  /** `since` and `seen` are in milliseconds since 1970. */
  readonly #known = new Map<string, { readonly fingerprint: string; readonly since: number; seen: number }>();

  /**
   * Milliseconds since a member or the spec last changed.
   * @param isReported whether the status already reports the cluster as stuck, which a restarted operator must keep
   */
  elapsed(
    { uid, generation }: Metadata,
    members: readonly Member[],
    { now, isReported }: { readonly now: Date; readonly isReported: boolean },
  ): number {
    const states = members.map(({ uid: pod, ready, leaving }) => [pod, ready, leaving]);
    const fingerprint = JSON.stringify([generation, states]);
    const time = now.getTime();
    const before = this.#known.get(uid);
    const since = before === undefined && isReported ? 0 : time;
    const entry = before?.fingerprint === fingerprint ? before : { fingerprint, since, seen: time };
    entry.seen = time;
    this.#known.set(uid, entry);
    for (const [old, { seen }] of this.#known) if (time - seen > KEPT_MS) this.#known.delete(old);
    return time - entry.since;
  }

  /** Records that nothing is waiting. */
  reset({ uid }: Metadata): void {
    this.#known.delete(uid);
  }
}
