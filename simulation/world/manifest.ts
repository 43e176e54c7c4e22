import type { Given } from '../kubernetes/api-server.ts';
import { type BackupSettings, CLUSTER, COPY_BUCKET, COPY_RETENTION, MONITORING, NAMESPACE } from './site.ts';

/** What the manifest of production says besides its backups. */
export interface ClusterSettings {
  readonly replicas: number;
  readonly version: string;
  readonly strategy: 'RollingUpdate' | 'BlueGreen';
  /** Whether it has `initFrom`, and states `preUpgradeSnapshot`, which tells a rebuild where the newest disks are. */
  readonly hasInitFrom: boolean;
  /** Whether it has the manual's audit device, which writes to a volume. */
  readonly hasAuditLog?: boolean;
  /** How far that log has moved to stdout. Earlier backups still need the volume. */
  readonly auditMove?: 'keeps-volume' | 'without-volume' | undefined;
  readonly auditMistake?: AuditMistake | undefined;
}

/**
 * An edit of the audit device with which no member can lead.
 * - `option`: it gets another option under its old name.
 * - `volume`: it is replaced by one that writes to stdout, and its volume goes in the same change.
 * - `prefix`: a second device has an option that OpenBao does not allow, which the operator does not know.
 */
export type AuditMistake = 'option' | 'volume' | 'prefix';

/** The Secrets that a user applies with the cluster. */
export const SECRETS: readonly Given[] = Object.entries({
  s3: { accessKeyId: 'backups', secretAccessKey: 'secret' },
  offsite: { accessKeyId: 'administrator', secretAccessKey: 'secret' },
  notify: { successUrl: MONITORING.BACKUP_SUCCESS_URL, failureUrl: MONITORING.BACKUP_FAILURE_URL },
}).map(([name, stringData]) => ({ metadata: { namespace: NAMESPACE, name }, stringData }));

/** The OpenBaoCluster of production. */
export function clusterManifest(cluster: ClusterSettings, backup: BackupSettings): Given {
  const { replicas, version, strategy, hasInitFrom } = cluster;
  const spec = {
    replicas,
    version,
    // Simulated versions do not differ, so there is no second program to rehearse with.
    upgrade: { strategy, rehearse: false, ...(hasInitFrom && { preUpgradeSnapshot: true }) },
    backup: backupSpec(backup),
    ...(hasInitFrom && { initFrom: {} }),
    ...(cluster.hasAuditLog && auditSpec(cluster)),
  };
  return { metadata: { namespace: NAMESPACE, name: CLUSTER }, spec };
}

function auditSpec({ auditMistake: mistake, auditMove: move }: ClusterSettings): object {
  const device = (name: string, options: object): object => ({ file: { [name]: { options } } });
  const toStdout = [device('stdout', { file_path: 'stdout' })];
  if (mistake === 'volume' || move === 'without-volume') return { configuration: { audit: toStdout } };
  const toFile = [
    device('file', { file_path: '/openbao/audit/audit.log', ...(mistake === 'option' && { mode: '0640' }) }),
    ...(mistake === 'prefix' ? [device('other', { file_path: 'stdout', prefix: 'bao' })] : []),
  ];
  return {
    configuration: { audit: move === undefined ? toFile : toStdout },
    volumes: [{ name: 'audit', emptyDir: {} }],
    volumeMounts: [{ name: 'audit', mountPath: '/openbao/audit' }],
  };
}

function backupSpec({ bucket, prefix, retention, pinned, hasCopy }: BackupSettings): object {
  const { maxCount, maxAgeDays, minAgeDays, monthly, keepLostForDays } = retention;
  const targetOf = (name: string, secret: string): object => ({
    bucket: name,
    pathPrefix: prefix,
    credentialsSecretRef: { name: secret },
  });
  const [maxAge, minAge, keepLostFor] = [maxAgeDays, minAgeDays, keepLostForDays].map(
    (days) => days && `${days * 24}h`,
  );
  const limits = { maxCount, maxAge, minAge, keep: monthly && { monthly }, pinned, keepLostFor };
  return {
    schedule: '0 3 * * *',
    target: targetOf(bucket, 's3'),
    notifySecretRef: { name: 'notify' },
    env: [{ name: 'BACKUP_METRICS_FILE', value: MONITORING.BACKUP_METRICS_FILE }],
    ...(Object.values(limits).some(Boolean) && { retention: limits }),
    ...(hasCopy && {
      copies: [{ name: COPY_BUCKET, target: targetOf(COPY_BUCKET, 'offsite'), retention: COPY_RETENTION }],
    }),
  };
}
