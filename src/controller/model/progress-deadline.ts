import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Stored } from '../../kube/object.ts';
import type { Member } from '../../model/members.ts';

type Metadata = Stored<OpenBaoCluster>['metadata'];

/** Milliseconds after which an entry without a reader is dropped: its cluster is gone, or has moved. */
const KEPT = 60 * 60_000;

/** Remembers since when the members of a cluster are as they are, although some have to be replaced. */
export class ProgressDeadline {
  readonly #known = new Map<string, { readonly fingerprint: string; readonly since: number; seen: number }>();

  /**
   * Milliseconds for which members have waited. Each change of a member or of the spec begins the count again.
   * @param isReported whether the status says already that they have waited for long: an operator that has just started knows no more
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
    for (const [old, { seen }] of this.#known) if (time - seen > KEPT) this.#known.delete(old);
    return time - entry.since;
  }

  /** Takes note that nothing waits. */
  reset({ uid }: Metadata): void {
    this.#known.delete(uid);
  }
}
