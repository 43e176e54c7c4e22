/** No Job has the keys of a Shamir seal, so only a person can prove them. The plugin records that in an annotation. */
import * as z from 'zod';
import { keyRehearsalSchema } from '../api/cluster/backup-status.ts';
import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import { parseJson } from '../base/json.ts';
import { type BackupStatus, isOfOtherCluster } from './history.ts';

/** Annotation of an OpenBaoCluster: `status.backup.openedWithKeys` as JSON. */
export const OPENED_WITH_KEYS = 'openbao.org/opened-with-keys';

/** The API server would refuse the whole status for a time in another form. */
const annotationSchema = keyRehearsalSchema.extend({ time: z.iso.datetime() });

/** When unseal keys last opened a backup of the data that a cluster serves. */
export function lastOpenedWithKeys({ metadata, status }: OpenBaoCluster): BackupStatus['openedWithKeys'] {
  const { data: recorded } = annotationSchema.safeParse(parseJson(metadata.annotations?.[OPENED_WITH_KEYS] ?? ''));
  // A manifest that is applied again may take the annotation away, or bring that of another cluster.
  return [recorded, status?.backup?.openedWithKeys].find(
    (each) => each !== undefined && !isOfOtherCluster(each.backup, status?.clusterId),
  );
}
