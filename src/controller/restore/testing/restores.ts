import { backupSchema } from '../../../api/cluster/backup.ts';
import { restoreSpecSchema, type RestoreStatus } from '../../../api/restore.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { contextOf } from '../../model/context.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import type { RestoreContext } from '../context.ts';

/** Backups as a cluster may have them. */
export const BACKUP = backupSchema.parse({
  jwtAuthRole: 'backup',
  retention: { maxCount: 1, maxAge: '1h' },
  target: { bucket: 'backups' },
});

/** What differs from a restore that has only been created. */
interface Changes {
  /** Fields of the OpenBaoRestore. */
  readonly wanted?: object;
  /** `spec` of the OpenBaoCluster. */
  readonly spec?: object;
  readonly status?: RestoreStatus;
}

/** Stores the cluster `bao` and its restore `undo`, and returns the context of that. */
export function aContext(changes: Changes, kube = new OperatorFixture()): RestoreContext {
  const cluster = kube.putCluster('bao', changes.spec ?? { backup: BACKUP });
  const restore = kube.put(OpenBaoRestores, {
    metadata: { name: 'undo', uid: 'restore-undo' },
    spec: { cluster: 'bao', ...changes.wanted },
    status: changes.status,
  });
  const wanted = restoreSpecSchema.parse(restore.spec);
  return { ...contextOf(kube.operator, cluster, new AbortController().signal), restore, wanted };
}
