import * as z from 'zod';
import { auditDeviceSchema } from '../audit-device.ts';
import { choiceSchema } from '../candidates.ts';
import { lossListSchema } from '../losses.ts';
import type { Reason } from '../reasons.ts';
import type { DoubtReason, HoldReason } from '../report.ts';
import { knownName } from '../schema.ts';
import { tokenEndSchema } from '../token-end.ts';
import { versionBackupSchema } from '../version-backups.ts';

/** A number of things in a status. */
export const count = z.int().min(0);
/** A time in a status. */
export const time = z.string().meta({ format: 'date-time' });

/** A backup that exists. */
const backupMade = z.object({
  key: z.string().describe('Object key in the bucket.'),
  kind: z.string().describe('Kind of backup: scheduled, manual, pre-upgrade or pre-restore.'),
  time: time.describe('Completion time.'),
  bytes: count.describe('Size in bytes.'),
  sha256: z.string().optional().describe('SHA-256 digest.'),
  seconds: z.number().optional().describe('Duration in seconds.'),
  leaderSeconds: z.number().optional().describe('Seconds for which the leader sent the snapshot; 0 if a standby did.'),
  source: z
    .object({ role: z.string().describe('leader or standby.'), address: z.string() })
    .optional()
    .describe('Member that sent the snapshot.'),
  sealKeyId: z.string().optional().describe('ID of its seal key.'),
  rootSealKeyId: z
    .string()
    .optional()
    .describe('ID of an earlier seal key that still encrypts its root key. A restore needs both keys.'),
  rootKeyRead: z.boolean().optional().describe('Whether the run read which seal key encrypts the root key.'),
  raftIndex: count.optional().describe('Index of its last Raft entry.'),
  provenBy: z.string().optional().describe('How the stored object was verified.'),
});

const failure = {
  code: z
    .string()
    .describe(
      'Failure code, as in the exit codes of backup-executor; no-report or report-lost if the run left no report.',
    ),
  message: z.string().describe('Error message.'),
  hint: z.string().optional().describe('Suggested fix.'),
};

const rehearsal = z.object({
  time: time.optional().describe('When the last successful rehearsal ended.'),
  backup: z.string().optional().describe('Object key of the backup that it used.'),
  level: z
    .int()
    .min(0)
    .max(4)
    .optional()
    .describe(
      'How far it came. 1: the backup is complete. 2: a server accepted it. ' +
        '3: unsealed, with the data of the right cluster. 4: the ' +
        'secret in secretPath was read.',
    ),
  recoverySeconds: z
    .number()
    .optional()
    .describe('Seconds from the start of the download until the sandbox was unsealed: a part of a recovery.'),
  dataAgeSeconds: z.number().optional().describe('Age of the data in seconds at that time: the recovery point.'),
  message: z.string().optional().describe('Result in words.'),
  sealKeyId: z.string().optional().describe('ID of the seal key that opened the backup.'),
  sealKeyIds: z
    .array(z.string())
    .optional()
    .describe('IDs of the static seal keys that the cluster had. With other keys, this rehearsal does not count.'),
  notTried: z
    .array(z.string())
    .optional()
    .describe('What a real restore needs and the rehearsal did not try, such as audit devices.'),
  lastFailure: z
    .object({
      time,
      job: z.string().describe('Name of the failed Job.'),
      damaged: z.array(z.string()).optional().describe('Object keys of newer backups that are damaged.'),
      older: z.string().optional().describe('Object key of an older backup, if only that one failed.'),
      ...failure,
    })
    .optional()
    .describe('Why the last rehearsal failed. Absent if it was successful.'),
  older: z
    .object({
      backup: z.string().describe('Its object key.'),
      result: z.string().describe('verified, damaged, unreadable, archived or gone.'),
    })
    .optional()
    .describe('The older backup that was read last. Each rehearsal reads one, in turn.'),
  backupsSince: count.optional().describe('Number of backups made since the last rehearsal.'),
  nextRun: time.optional().describe('Time of the next scheduled rehearsal.'),
  dueSince: time.optional().describe('Scheduled time of a rehearsal that has not been successful yet.'),
});

/** A rehearsal for which a person has given unseal keys. */
export const keyRehearsalSchema = z.object({
  time: time.describe('When it ended.'),
  backup: z.string().max(1_024).describe('Object key of the backup that the keys opened.'),
  level: z.int().min(3).max(4).describe('3, or 4 if a known secret was read.'),
});

const keptLosses = lossListSchema
  .optional()
  .describe('Losses within single secrets engines whose last good backup is kept for a time, without an alarm.');

const hold = z.object({
  reason: knownName<HoldReason>().describe('OtherCluster, LogWentBack, EntriesLost or SnapshotsMissing.'),
  message: z.string().describe('What differs from the backup before it.'),
  backup: z.string().describe('Object key of the latest backup, to be accepted or investigated.'),
  lastGood: z.string().optional().describe('Object key of the last backup that has the lost data.'),
  ...lossListSchema.shape,
});

const copy = z.object({
  name: z.string().describe('Name in spec.backup.copies.'),
  target: z.string().describe('Location of the copy.'),
  reason: knownName<Reason<'BackupCopied'>>().describe('State of this copy: a reason of the condition BackupCopied.'),
  message: z.string().describe('State in words.'),
  latest: backupMade.pick({ key: true, time: true }).optional().describe('Latest backup in the copy.'),
  count: count.optional().describe('Number of backups in the copy.'),
  bytes: count.optional().describe('Total size in bytes.'),
  copiedUpTo: z.string().optional().describe('Newest backup of the first store when the last successful run began.'),
  dueSince: time.optional().describe('Since when a backup has been waiting to be copied.'),
  lastAttemptTime: time.optional().describe('When the last run ended, successfully or not.'),
  consecutiveFailures: count.optional().describe('Failed runs since the last successful one.'),
  lastFailure: z.object(failure).optional().describe('Why the last run failed. Absent if it was successful.'),
  skipped: z.array(z.string()).optional().describe('Object keys of the newest backups that could not be copied.'),
  retentionHeld: z
    .object({
      message: z.string().describe('What differs from the backup before it.'),
      backup: z.string().describe('Object key of the latest backup, to be accepted or investigated.'),
      ...lossListSchema.shape,
    })
    .optional()
    .describe('Why old backups are not deleted from the copy at present.'),
  keptLosses,
});

/** `status.backup` of an OpenBaoCluster. */
export const backupStatusSchema = z.object({
  summary: z
    .object({
      state: z.string().describe('Healthy, Pending, or what needs attention.'),
      message: z.string().describe('State in words.'),
    })
    .optional()
    .describe('All conditions of backups in one.'),
  target: z.string().optional().describe('Location of the backups that this status describes.'),
  targetFailure: z.object(failure).optional().describe('Why the new target could not be listed.'),
  earlierTargets: z
    .array(
      z.object({
        target: z.string().describe('Its location.'),
        count: count.optional().describe('Number of backups that it had, if that is known.'),
        latest: z.string().optional().describe('Object key of the newest one.'),
        sealKeyIds: z.array(z.string()).optional().describe('IDs of the seal keys that they need.'),
        retentionHeld: hold.optional().describe('Its hold, until that backup is accepted.'),
      }),
    )
    .optional()
    .describe('The last three earlier targets that had backups, newest first, as they were when the target changed.'),
  lastAttemptTime: time.optional().describe('When the last run ended, successfully or not.'),
  lastSuccess: backupMade
    .optional()
    .describe('Latest verified backup of the present data. It is never a pre-restore backup.'),
  memberSet: z
    .object({
      members: z.array(z.string()).describe('Their names.'),
      changedTime: time.optional().describe('When they last changed.'),
    })
    .optional()
    .describe('The members of the cluster. A backup follows each change of them.'),
  nextRun: time.optional().describe('Time of the next scheduled backup.'),
  dueSince: time.optional().describe('Scheduled time of a backup that has not been made yet.'),
  consecutiveFailures: count.optional().describe('Failed runs since the last successful one.'),
  lastFailure: z
    .object({ time, job: z.string().describe('Name of the failed Job.'), ...failure })
    .optional()
    .describe('Last failed run.'),
  count: count.optional().describe('Number of backups in the bucket.'),
  bytes: count.optional().describe('Total size in bytes.'),
  recent: z.array(backupMade).optional().describe('Latest backups, newest first.'),
  audit: z
    .object({
      backup: z.string().describe('Its object key.'),
      devices: z.array(auditDeviceSchema).describe('Its audit devices.'),
    })
    .optional()
    .describe(
      'With rehearsals: the audit devices of the latest backup, ' +
        'as the members had them or as a rehearsal has read them.',
    ),
  loginAudience: z.string().optional().describe('While the login of backups fails: the audience of their tokens.'),
  loginProblem: z.string().optional().describe('While OpenBao refuses backups: why, without the commands.'),
  loginPath: z
    .string()
    .optional()
    .describe('The JWT auth method in which the operator has looked for the role of backups.'),
  restoredTime: time
    .optional()
    .describe('When the last restore began. Absent with a JWT role that the operator checks itself.'),
  tokenEnd: tokenEndSchema.optional().describe('End of the token in tokenSecretRef, as the last backup found it.'),
  versions: z.array(versionBackupSchema).optional().describe('The newest backup of each of the last three versions.'),
  listedTime: time.optional().describe('When the bucket was last listed.'),
  executorImage: z
    .string()
    .optional()
    .describe('The executor of new Jobs. When it changes, the bucket is listed again.'),
  executorProblem: z
    .string()
    .optional()
    .describe('Set while that executor has another minor version than the operator.'),
  unusable: z
    .object({
      reason: knownName<'BackupMissing' | 'BackupDamaged'>().describe('BackupMissing or BackupDamaged.'),
      backup: z.string().describe('Its object key.'),
    })
    .optional()
    .describe('The latest backup, if it cannot be restored. lastSuccess then names an earlier one.'),
  damaged: z.array(z.string()).optional().describe('Object keys of backups that rehearsals found damaged.'),
  sealKeys: z
    .array(
      z.object({
        id: z.string().describe('ID of the key.'),
        count: count.describe('Number of backups that need it.'),
        until: time.describe('Completion time of the last of them.'),
      }),
    )
    .optional()
    .describe('Seal keys that the backups in the bucket need. Keep each one while it is listed.'),
  moreSealKeys: count.optional().describe('Number of further keys that did not fit into sealKeys.'),
  lastLoss: z
    .object({
      time: time.describe('When it was noticed.'),
      count: count.describe('Number of backups that vanished.'),
      overwritten: count.optional().describe('Number of backups that were overwritten.'),
      asOf: time
        .optional()
        .describe(
          'For a versioned bucket: the last time at which it was seen intact. Use it as source.asOf of a restore.',
        ),
    })
    .optional()
    .describe('The last time that backups vanished or changed, and retention had not done it.'),
  lastListing: z
    .object({
      time: time.describe('When its Job ended.'),
      oldest: z.string().optional().describe('Object key of the oldest backup.'),
      pruned: count.optional().describe('Number of backups that backup-executor prune has ever deleted.'),
      versioned: z.boolean().optional().describe('True if the bucket keeps versions.'),
    })
    .optional()
    .describe('What the next listing is compared with, to detect a loss.'),
  rehearsal: rehearsal.optional().describe('Rehearsals of a restore.'),
  openedWithKeys: keyRehearsalSchema
    .optional()
    .describe('The last time that unseal keys opened a backup in a rehearsal of the plugin. Jobs leave it as it is.'),
  copies: z.array(copy).optional().describe('Copies in other stores.'),
  retentionHeld: hold.optional().describe('Why old backups are not deleted at present.'),
  keptLosses,
  verdict: z
    .object({
      latest: z.string().describe('Object key of the backup that a restore without a key takes.'),
      doubt: z
        .object({
          reason: knownName<DoubtReason>().describe('Such as Restored, EntriesLost, OtherCluster or Unusable.'),
          alternative: z.string().optional().describe('Object key of the backup that may have the live data instead.'),
        })
        .optional()
        .describe('Why that restore is refused.'),
      ...choiceSchema.shape,
    })
    .optional()
    .describe('What latest meant at the last backup or listing.'),
  predecessor: z
    .object({
      count: count.describe('Number of its backups.'),
      backup: z.string().describe('Object key of its latest backup.'),
      time: time.describe('Completion time of that backup.'),
      clusters: count.optional().describe('Number of earlier clusters, if there are several.'),
    })
    .optional()
    .describe('Backups of an earlier cluster with this name, until one is restored or the new data is accepted.'),
  countedJobs: z.array(z.string()).optional().describe('UIDs of Jobs that this status already includes.'),
});
