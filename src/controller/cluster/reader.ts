import { hasShamirSeal } from '../../advice/on-external.ts';
import { latestBackupBytes } from '../../health/history.ts';
import { type Desired, desired } from '../../kube/apply.ts';
import { CronJob } from '../../kube/kinds.ts';
import { readerCronJob } from '../manifests/rehearsal-cron-job.ts';
import type { ReadContext } from '../model/context.ts';
import { executorInput, serverImage } from './backup/objects.ts';

/**
 * What the plugin needs to open the backups of external servers without rehearsals. They get it only with a Shamir
 * seal: only `spec.backup.rehearsal` can name another.
 */
export function readerObjects(ctx: ReadContext): Desired[] {
  const { operator, cluster, names, spec } = ctx;
  const { backup } = spec;
  if (backup === undefined || backup.rehearsal !== undefined || !hasShamirSeal(cluster.status ?? {})) return [];
  const bytes = latestBackupBytes(cluster.status?.backup);
  const server = serverImage(ctx);
  // The spec has not asked for it, so a quota that refuses it must not change a condition.
  const refused: Desired['refused'] = (err) =>
    operator.log.warn({ err, cluster: names.cluster }, `Kubernetes rejected the CronJob ${names.reader}`);
  return [{ ...desired(CronJob, readerCronJob({ ...executorInput(ctx, backup), server, bytes })), refused }];
}
