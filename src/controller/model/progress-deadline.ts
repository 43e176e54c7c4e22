import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Stored } from '../../kube/object.ts';
import type { Member } from '../../model/members.ts';

type Metadata = Stored<OpenBaoCluster>['metadata'];

/** Milliseconds after which an entry without a reader is dropped: its cluster is gone, or has moved. */
const KEPT = 60 * 60_000;

/** Remembers since when the members of a cluster are as they are, although some have to be replaced. */
export class ProgressDeadline {
  readonly #known = new Map<string, { readonly picture: string; readonly since: number; seen: number }>();

  /**
   * Milliseconds for which members have waited. Each change of a member or of the spec begins the count again.
   * @param isTold whether the status says already that they have waited for long: an operator that has just started knows no more
   */
  lasts(
    { uid, generation }: Metadata,
    members: readonly Member[],
    { now, isTold }: { readonly now: Date; readonly isTold: boolean },
  ): number {
    const states = members.map(({ uid: pod, ready, leaving }) => [pod, ready, leaving]);
    const picture = JSON.stringify([generation, states]);
    const time = now.getTime();
    const before = this.#known.get(uid);
    const since = before === undefined && isTold ? 0 : time;
    const entry = before?.picture === picture ? before : { picture, since, seen: time };
    entry.seen = time;
    this.#known.set(uid, entry);
    for (const [old, { seen }] of this.#known) if (time - seen > KEPT) this.#known.delete(old);
    return time - entry.since;
  }

  /** Takes note that nothing waits. */
  end({ uid }: Metadata): void {
    this.#known.delete(uid);
  }
}
