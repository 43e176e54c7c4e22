import { type Desired, desired } from '../../kube/apply.ts';
import { CronJob } from '../../kube/kinds.ts';
import { readerCronJob } from '../manifests/rehearsal-cron-job.ts';
import type { ReadContext } from '../model/context.ts';
import { executorInput, serverImage } from './backup/objects.ts';

/**
 * What `recover` and `compare` need where rehearsals do not provide it. External servers get nothing: only
 * `spec.backup.rehearsal` can name their seal.
 */
export function readerObjects(ctx: ReadContext): Desired[] {
  const { operator, cluster, names, spec } = ctx;
  const { backup } = spec;
  if (backup === undefined || backup.rehearsal !== undefined || spec.external !== undefined) return [];
  const { lastSuccess, recent = [] } = cluster.status?.backup ?? {};
  const { bytes } = lastSuccess ?? recent[0] ?? {};
  const server = serverImage(ctx);
  // The spec has not asked for it, so a quota that refuses it must not change a condition.
  const refused: Desired['refused'] = (err) =>
    operator.log.warn({ err, cluster: names.cluster }, `Kubernetes rejected the CronJob ${names.reader}`);
  return [{ ...desired(CronJob, readerCronJob({ ...executorInput(ctx, backup), server, bytes })), refused }];
}
