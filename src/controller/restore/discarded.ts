import type { ReportedResult } from '../../api/report.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import type { Stored } from '../../kube/object.ts';
import { restoreAfter } from '../../model/restores.ts';
import type { Observed } from './observed.ts';

/** Why the latest backup is not restored: after a restore of another one, it has the discarded data. */
export function whyDiscarded(seen: Observed): string | undefined {
  const verified = verifiedLatest(seen);
  if (verified === undefined) return undefined;
  const { key, discarded } = verified;
  const restored =
    describe(laterRestore(seen, key)) ?? (discarded && (discarded.restored ?? 'another backup'));
  return (
    restored &&
    `the latest backup, ${key}, may have data that was discarded: ${restored} was restored after it. ` +
      'Name the one that you want in source.key of a new OpenBaoRestore'
  );
}

function verifiedLatest({ job, wanted }: Observed): ReportedResult['verified'] {
  return wanted?.source.key === undefined ? job?.outcome?.report?.verified : undefined;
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
