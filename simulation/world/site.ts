import type { Launch, SimulatedProcess } from '../machine/process.ts';
import type { Disk } from '../openbao/disk.ts';
import type { Server } from '../openbao/server.ts';
import type { Bucket } from '../store/bucket.ts';
import type { Run } from './observations.ts';

/** The limits that a user has set. Without any, nothing may be deleted. */
export interface Retention {
  readonly maxCount?: number;
  readonly maxAgeDays?: number;
  readonly minAgeDays?: number;
  readonly monthly?: number;
  /** How long the last backup of a lost engine is kept. It is set only beside a limit, and also applies to the copy. */
  readonly keepLostForDays?: number | undefined;
}

/** How production is backed up. */
export interface BackupSettings {
  readonly bucket: string;
  readonly prefix: string;
  readonly retention: Retention;
  /** Keys of the backups that are never deleted. */
  readonly pinned?: readonly string[] | undefined;
  /** Whether the backups are copied into the bucket {@link COPY_BUCKET}. */
  readonly hasCopy: boolean;
}

/** What goes wrong with one run of the executor. */
export type Trouble = Pick<Launch, 'diesAfterWrites' | 'clockAhead' | 'latency'>;

/** The namespace of production, in a bucket and in Kubernetes. */
export const NAMESPACE = 'vault';
/** The name of production, in a bucket and in Kubernetes. */
export const CLUSTER = 'bao';
/** The bucket of the copy. */
export const COPY_BUCKET = 'offsite';
/** What the copy keeps. */
export const COPY_RETENTION = { maxCount: 5 } as const satisfies Retention;
/** The variables that give a backup its URLs, and a file for metrics. */
export const MONITORING = {
  BACKUP_SUCCESS_URL: 'https://monitor.invalid/success',
  BACKUP_FAILURE_URL: 'https://monitor.invalid/failure',
  BACKUP_METRICS_FILE: '/tmp/backup.prom',
} as const;

/** The folder of production's backups. */
export function folderOf({ prefix }: Pick<BackupSettings, 'prefix'>): string {
  return `${prefix}/${NAMESPACE}/${CLUSTER}/`;
}

/** Whether a listing of a bucket is complete and current. */
export function listsAll({ isDown, listingLag, listingEndsAfter }: Bucket): boolean {
  return !isDown && listingLag === 0 && listingEndsAfter === Infinity;
}

/** The variables by which the executor finds production's backups. */
export function storeVariables({ bucket, prefix }: BackupSettings, accessKey: string): Record<string, string> {
  return {
    BACKUP_BUCKET: bucket,
    BACKUP_PATH_PREFIX: prefix,
    BACKUP_NAMESPACE: NAMESPACE,
    BACKUP_CLUSTER: CLUSTER,
    BACKUP_OUTPUT: 'json',
    AWS_ACCESS_KEY_ID: accessKey,
  };
}

/** Where production runs: on servers of its own, or in Kubernetes. */
export interface Site {
  readonly settings: BackupSettings;
  /** The bucket that the settings name. */
  readonly bucket: Bucket;
  /** Whether production has never had data of its own, so that a restore can only be that of `initFrom`. */
  readonly awaitsFirstData: boolean;
  /** Applies to the next backup that production makes. */
  nextTrouble: Trouble | undefined;
  /** Whether a server is one of production. */
  isProduction(server: Server): boolean;
  /** The server that applications reach. */
  leader(): Server | undefined;
  /** All disks that have, or may have, data of production. */
  disks(): Disk[];
  /** Changes the settings. */
  configure(changes: Partial<BackupSettings>): void;
  /** Makes a backup by hand, and waits for it. */
  backUp(): Promise<Run>;
  /** Starts the executor on an administrator's machine, with the address and the store of production. */
  startExecutor(args: readonly string[], launch?: Partial<Launch>): SimulatedProcess;
  /** Lets the programs finish what the last step has begun. */
  settle(): Promise<void>;
}
