import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ReportedResult } from '../../api/report.ts';
import type { Stored } from '../../kube/object.ts';
import { problemOf, type Outcome } from '../../health/job-outcome.ts';
import type { Access } from '../connection/access.ts';
import { findBackupCronJob } from '../state/cron-jobs.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { checkJob, runForReport } from './check.ts';
import { withCopy } from './use-copy.ts';
import { failureOf, type Progress } from './wait-for-job.ts';

/** What `doctor` has found out about the store of one copy. */
export interface CopyCheck {
  readonly name: string;
  readonly check: ReportedResult | undefined;
  readonly failure: Outcome['failure'];
  readonly exitCode: number;
}

/** Runs `check` with the target of each copy, except where its pod would wait for a Secret forever. */
export async function checkCopies(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  progress: Progress,
): Promise<CopyCheck[]> {
  const { copies: known = [] } = cluster.status?.backup ?? {};
  const checks: CopyCheck[] = [];
  for (const { name } of shownSpecOf(cluster).backup?.copies ?? []) {
    if (known.some((copy) => copy.name === name && copy.reason === 'CopyBlocked')) continue;
    const job = checkJob(await findBackupCronJob(access, cluster), cluster.metadata.name);
    const outcome = await runForReport(access, withCopy(job, cluster, { copy: name }), progress);
    const exitCode = failureOf(outcome)?.exitCode ?? 0;
    checks.push({ name, check: outcome.report, failure: problemOf(outcome), exitCode });
  }
  return checks;
}
