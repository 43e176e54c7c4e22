import type { OpenBaoRestore, RestoreAudit, RestoreSpec, RestoreStatus } from '../../api/restore.ts';
import type { ServerSide } from '../../archive/fit.ts';
import type { Failure } from '../../base/failure.ts';
import type { JobOutcome } from '../../health/job-outcome.ts';
import type { Job, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { Member } from '../../model/members.ts';
import { type JobPurpose } from '../../model/restores.ts';

/** The current state of a Job of a restore. */
export interface ObservedJob {
  readonly name: string;
  /** Undefined before it is created, and after it is deleted. */
  readonly job?: Stored<Job> | undefined;
  /** Undefined while it runs. */
  readonly outcome?: JobOutcome | undefined;
  /** Why its pod cannot start. */
  readonly problem?: string | undefined;
  /** Its pod, if that waits for its permit. */
  readonly gated?: Stored<Pod> | undefined;
  /** Whether its pod is running. */
  readonly isRunning?: boolean;
  /** Whether one of its pods may still be running. */
  readonly isActive: boolean;
}

/** The input for choosing the next step of a restore. Each phase needs only part of it. */
export interface RestoreObservation {
  readonly restore: Stored<OpenBaoRestore>;
  /** Milliseconds since the current phase began. */
  readonly elapsed: number;
  /** Why the cluster is unavailable. */
  readonly absence?: string | undefined;
  /** Whether the cluster that the restore is bound to was deleted. */
  readonly hasLostCluster?: boolean;
  readonly cluster?: string;
  /** Whether others run the servers. */
  readonly isExternal?: boolean;
  readonly wanted?: RestoreSpec;
  /** What has to finish first. */
  readonly obstacle?: string | undefined;
  /** Whether only a person can end that obstacle. */
  readonly needsUser?: true;
  /** What went wrong in this step. */
  readonly failure?: Failure | undefined;
  /** The Job that is due. */
  readonly due?: JobPurpose;
  readonly job?: ObservedJob;
  /** What decides whether the verified backup fits the cluster. */
  readonly servers?: ServerSide;
  /** `spec.storage.size` of the cluster, if the whole backup has to fit into that. */
  readonly volumeSize?: string | undefined;
  /** What the Job that was due has shown about the audit devices of the backup. */
  readonly audit?: RestoreAudit | undefined;
  /** Why the members could not lead with the audit devices of the backup yet. */
  readonly auditWait?: { readonly needsUser: boolean; readonly message: string } | undefined;
  /** All restores of the namespace, once the backup is verified. */
  readonly restores?: readonly Stored<OpenBaoRestore>[];
  /** The Job that will replace the data, once it is created. */
  readonly created?: RestoreStatus['job'];
  /** Whether the marker in the old data is gone. */
  readonly isVerified?: boolean;
  /** Set once external servers serve the restored data. The operator does not restart them. */
  readonly external?: Pick<ServerSide, 'product'>;
  /** Whether the restored data has a retired seal key, which the cluster's own reconcile replaces. */
  readonly rotatesAgain?: boolean;
  /** The next member to restart. */
  readonly restart?: Member | undefined;
  /** Why the member in {@link restart} cannot restart. */
  readonly kept?: string | undefined;
  /** Whether the cause of {@link kept} is a missing or wrong seal key. */
  readonly lacksSealKey?: boolean;
  /** A member that has restarted and is not ready yet. */
  readonly starting?: string | undefined;
  /** What the user has to do before all servers serve the restored data, with the command. */
  readonly userTask?: string | undefined;
  /** Whether {@link userTask} only repeats the failure, and names no command. */
  readonly isTaskUnknown?: boolean;
  /** Whether the operator can log in to the restored data; true if it needs no login. */
  readonly hasAccess?: boolean;
  /** The Job that backs up the result of a partial restore. */
  readonly closing?: ObservedJob | undefined;
  /** Why that Job cannot be created. */
  readonly closingRefusal?: string | undefined;
}
