import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { ACCEPTED } from '../../../model/backup/history.ts';
import type { ExecutorInput } from '../../manifests/executor-pod.ts';
import type { ReadContext } from '../../model/context.ts';

/** What pods of the executor are made of for a cluster. */
export function executorInput(
  { operator, cluster, names, spec }: ReadContext,
  backup: BackupSpec,
): ExecutorInput {
  const { audience, executorImage } = operator.settings;
  return {
    names,
    spec,
    backup,
    image: backup.executorImage ?? executorImage,
    audience,
    origin: cluster.metadata.uid,
    accepted: cluster.metadata.annotations?.[ACCEPTED],
  };
}
