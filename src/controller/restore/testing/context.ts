import { backupSchema } from '../../../api/cluster/backup.ts';
import { API_VERSION } from '../../../api/cluster/resource.ts';
import { clusterSpecSchema } from '../../../api/cluster/spec.ts';
import { restoreSpecSchema, type RestoreStatus } from '../../../api/restore.ts';
import { memberAddresses, namesOf } from '../../../model/names.ts';
import type { Operator } from '../../model/operator.ts';
import { SecretCache } from '../../model/secret-cache.ts';
import { OpenBaoClient } from '../../openbao/client.ts';
import { MemoryOpenBao } from '../../testing/memory-openbao.ts';
import type { RestoreContext } from '../context.ts';

/** Backups as a cluster may have them. */
export const BACKUP = backupSchema.parse({
  jwtAuthRole: 'backup',
  retention: { maxCount: 1, maxAge: '1h' },
  target: { bucket: 'backups' },
});

/** `metadata` of whatever is in the namespace of the restore. */
export const METADATA = {
  name: 'bao',
  namespace: 'team',
  uid: 'u',
  generation: 1,
  resourceVersion: '1',
  creationTimestamp: '2026-12-18T09:00:00Z',
} as const;

/** What differs from a restore `undo` of the cluster `bao` that has only been created. */
interface Changes {
  /** Fields of the OpenBaoRestore. */
  readonly wanted?: object;
  /** `spec` of the OpenBaoCluster. */
  readonly spec?: object;
  readonly status?: RestoreStatus;
  /** What of the operator is used. */
  readonly operator?: object;
  /** The OpenBao of the cluster; none of its members responds unless it is given. */
  readonly openbao?: MemoryOpenBao;
}

/** The context of a restore for tests. */
export function aContext({ wanted, spec = { backup: BACKUP }, status, ...around }: Changes): RestoreContext {
  const kind = { apiVersion: API_VERSION, kind: 'OpenBaoRestore' } as const;
  const { openbao = new MemoryOpenBao() } = around;
  const settings = { audience: 'openbao-internal', executorImage: 'executor' };
  const operator = { settings, ...around.operator } as unknown as Operator;
  const names = namesOf({ metadata: METADATA });
  const { signal } = new AbortController();
  const target = {
    cluster: { apiVersion: API_VERSION, kind: 'OpenBaoCluster', metadata: METADATA },
    names,
    spec: clusterSpecSchema.parse(spec),
    addresses: memberAddresses(names, 3),
    secrets: new SecretCache(operator.client, names.namespace, signal),
    signal,
  } as const;
  return {
    ...target,
    operator,
    sets: {},
    openbao: new OpenBaoClient(operator, target, openbao.standIn),
    restore: { ...kind, metadata: { ...METADATA, name: 'undo' }, status },
    wanted: restoreSpecSchema.parse({ cluster: 'bao', ...wanted }),
  } as unknown as RestoreContext;
}
