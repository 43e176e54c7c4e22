import type { OpenBaoRestore } from '../../api/restore.ts';
import type { Stored } from '../../kube/object.ts';
import { describeDoubt, doubtIn } from '../../health/doubts.ts';
import { AS_LATEST, restoreAfter } from '../../model/restores.ts';
import type { Observed } from './observed.ts';

/** Whether a restore takes whatever the executor finds as the latest backup, or as the latest before a time. */
export function asksForLatest({ restore, wanted }: Pick<Observed, 'restore' | 'wanted'>): boolean {
  return wanted?.source.key === undefined || restore.metadata.annotations?.[AS_LATEST] === 'true';
}

/** Why the latest backup is not restored: the executor doubts it, a restore that the store cannot know has followed, or it is not the one that was shown. */
export function whyRefused(seen: Observed): string | undefined {
  const verified = asksForLatest(seen) ? seen.job?.outcome?.report?.verified : undefined;
  if (verified === undefined) return undefined;
  const { key } = verified;
  const restored = describe(laterRestore(seen, key));
  const doubt = restored === undefined ? doubtIn(verified) : { reason: 'Restored', alternative: restored };
  const cause = doubt ? describeDoubt(doubt, key) : otherThanShown(seen, key);
  return (
    cause &&
    `the latest backup, ${key}, ${cause}. Name the one that you want: with --backup, or in source.key of a new OpenBaoRestore`
  );
}

function otherThanShown({ wanted }: Observed, key: string): string | undefined {
  const shown = wanted?.source.key ?? key;
  return shown === key ? undefined : `is not ${shown}, which was shown`;
}

function laterRestore(
  { restore, wanted, restores = [] }: Observed,
  key: string,
): Stored<OpenBaoRestore> | undefined {
  if (wanted === undefined) return undefined;
  const own = restore.metadata.namespace;
  const { target, before, asOf, namespace = own, cluster = wanted.cluster } = wanted.source;
  // Restores into this cluster discard nothing of another one.
  if (target !== undefined || namespace !== own || cluster !== wanted.cluster) return undefined;
  return restoreAfter(key, restores, { cluster, before: before ?? asOf });
}

function describe(restore: Stored<OpenBaoRestore> | undefined): string | undefined {
  const { copy } = restore?.spec?.source ?? {};
  const key = restore?.status?.key;
  return key && (copy === undefined ? key : `${key} of copy ${copy}`);
}
