import * as z from 'zod';
import { parseJson } from '../base/json.ts';
import type { Words } from '../base/words.ts';
import { auditDeviceSchema } from './audit-device.ts';
import { choiceSchema } from './candidates.ts';
import { partFaultSchema } from './faults.ts';
import { keyChangesSchema } from './key-changes.ts';
import { lossListSchema } from './losses.ts';
import { partialPlanSchema, partialResultSchema } from './partial-restore.ts';
import { previewSchema } from './preview.ts';
import { productSchema } from './product.ts';
import { protectionSchema, splitPoliciesSchema } from './protection.ts';
import { knownName } from './schema.ts';
import { tokenEndSchema } from './token-end.ts';
import { upgradeRehearsalSchema } from './upgrade-rehearsal.ts';
import { versionBackupSchema } from './version-backups.ts';
import { wouldDeleteSchema } from './would-delete.ts';

const count = z.int().min(0);

/** The `reason` of a refused login whose auth method and role exist, as when the servers may not review tokens. */
export const TOKEN_NOT_REVIEWED = 'token-not-reviewed';

const failureSchema = z.object({
  code: z.string(),
  exitCode: z.int(),
  /** Set only to {@link TOKEN_NOT_REVIEWED}. */
  reason: z.string().optional(),
  message: z.string(),
  hint: z.string().optional(),
});

const backupSchema = z.object({
  key: z.string(),
  kind: z.string(),
  bytes: count,
  sha256: z.string(),
  started: z.iso.datetime(),
  finished: z.iso.datetime(),
  /** How long the snapshot blocked the leader. Missing from backups that were adopted. */
  leaderSeconds: z.number().optional(),
  /** The server that sent the snapshot. Missing from adopted backups. */
  source: z.object({ role: z.string(), address: z.string() }).optional(),
  /** UID of the OpenBaoCluster that made it. */
  origin: z.string().optional(),
  /** ID of the seal key that signed its checksums. */
  sealKeyId: z.string().optional(),
  /** ID of the seal key that encrypts its root key, if that is another one. A restore needs both. */
  rootSealKeyId: z.string().optional(),
  provenBy: z.string(),
});

/** What only the run that made a backup knows about it. */
const madeSchema = backupSchema.extend({
  /** Set if the key of the root key was read: only then does a missing `rootSealKeyId` mean `sealKeyId`. */
  rootKeyRead: z.boolean().optional(),
  raftIndex: count.optional(),
  /** Parts as sent to the store. */
  parts: count.optional(),
  /** OpenBao's own ID of the cluster. */
  clusterId: z.string().optional(),
  openbaoVersion: z.string().optional(),
});

/** Where the time of a backup went. The rest of it is the executor's own work. */
const waitedSchema = z.object({
  /** The wait for the snapshot to begin, and for its bytes to arrive. */
  serverSeconds: z.number(),
  /** The wait for the upload to begin, for room to send a further part, and for the object to be complete. */
  storeSeconds: z.number(),
});

const inventorySchema = z.object({
  count,
  bytes: count,
  /** Key of the newest backup. */
  newest: z.string().optional(),
  /** Key of the oldest backup. */
  oldest: z.string().optional(),
  /** Backups that retention deleted in this run. */
  deleted: count.optional(),
  /** Backups that `prune` has ever deleted here. */
  pruned: count.optional(),
  /** Backups that got other content in the last week, and when, by the store's clock. */
  overwritten: z.object({ count, first: z.iso.datetime(), last: z.iso.datetime() }).optional(),
  /** Set if the bucket keeps versions, which `--as-of` reads. */
  versioned: z.boolean().optional(),
  /** Key of the newest object that is named like a backup, is newer than `newest`, and cannot be used. */
  unusable: z.string().optional(),
  /**
   * Backups of an earlier cluster with this name and other data, until a restore or `--accepted-backup` settles them.
   */
  predecessor: z
    .object({
      count,
      newest: z.string(),
      finished: z.iso.datetime(),
      /** Number of earlier clusters, if there are several. */
      clusters: count.optional(),
    })
    .optional(),
  /**
   * The seal keys that the backups need: how many do, and when the last of them was finished. The oldest comes first.
   */
  sealKeys: z
    .array(z.object({ id: z.string(), count, until: z.iso.datetime() }))
    .readonly()
    .optional(),
  /** How many seal keys the backups need. A termination message may have room for fewer in `sealKeys`. */
  sealKeyCount: count.optional(),
  /** The newest backup of each of the last versions, newest first. A `key` that would repeat `newest` is left out. */
  versions: z
    .array(versionBackupSchema.partial({ key: true }))
    .readonly()
    .optional(),
});

/** Why retention is held. */
export type HoldReason = 'OtherCluster' | 'LogWentBack' | 'EntriesLost' | 'SnapshotsMissing';

const heldSchema = z.object({
  reason: knownName<HoldReason>(),
  /** What was seen, without how to accept it. */
  message: z.string(),
  /** Key of the newest backup. `--accepted-backup` with it accepts what was seen. */
  key: z.string(),
  /** Key of the last backup that has the lost data. */
  lastGood: z.string().optional(),
  /** Set if that backup has a Shamir seal. */
  isShamir: z.boolean().optional(),
  // All that accepting `key` gives up.
  ...lossListSchema.shape,
});

/** Why a restore of `latest` is refused. */
export type DoubtReason =
  | 'OtherCluster'
  | 'OtherServers'
  | 'LogWentBack'
  | 'SharedFolder'
  | 'EntriesLost'
  | 'Restored'
  | 'UnreadableRecord'
  | 'OtherOrigin'
  | 'Unusable'
  | 'DatedInFuture'
  | 'Misdated';

const doubtSchema = z.object({
  reason: knownName<DoubtReason>(),
  /** Key of the backup that may have the live data instead. */
  alternative: z.string().optional(),
});

const verdictSchema = z.object({
  /** Key of the backup that `latest` means. */
  latest: z.string(),
  /** The first reason for which a restore of it is refused. */
  doubt: doubtSchema.optional(),
  // With a doubt.
  ...choiceSchema.shape,
});

const serverSchema = z.object({
  product: productSchema,
  version: z.string(),
  /** OpenBao's own ID of the cluster; a sealed server does not report it. */
  clusterId: z.string().optional(),
  /** Where the data is, such as `raft`: only that has snapshots. */
  storage: z.string().optional(),
  /** Such as `shamir`, which needs people to unseal each server after a restart. */
  sealType: z.string(),
});

/**
 * How far a rehearsal came: 1 the archive is verified, 2 a server accepted it, 3 it opened as the right cluster and
 * its mounts and policies work, 4 a known secret was read.
 */
const levelSchema = z.union([z.literal(0), z.literal(1), z.literal(2), z.literal(3), z.literal(4)]);

/**
 * The older backup that a rehearsal has read. `result` is `verified`, `damaged`, `unreadable`, `archived` or `gone`.
 */
const olderSchema = z.object({ key: z.string(), result: z.string() });

const rehearsalSchema = z.object({
  /** The backup that was restored into a sandbox. */
  key: z.string(),
  /** When that backup started. */
  made: z.iso.datetime(),
  finished: z.iso.datetime(),
  level: levelSchema,
  /** The time from the first byte of the store to the unsealed sandbox. */
  seconds: z.number().min(0),
  entries: count.optional(),
  mounts: count.optional(),
  /** When the canary in the backup was written. */
  canary: z.iso.datetime().optional(),
  /** `ShamirSeal`, `DeviceSeal`, `NoSealFile` or `NoKnownSecret`: why it passed below level 4. */
  reason: z.string().optional(),
  /** What kept it from a higher level, for people. */
  why: z.string().optional(),
  /** Newer backups that could not be used. */
  damaged: z.array(z.string()).readonly().optional(),
  older: olderSchema.optional(),
  /** Backups that were marked as damaged, and have passed now. */
  repaired: z.array(z.string()).readonly().optional(),
  /** What does not work in a sandbox that has opened the backup. The rehearsal has then failed at level 2. */
  faults: z.array(partFaultSchema).readonly().optional(),
  /** What a real restore needs and the sandbox did not try, such as audit devices. */
  notTried: z.array(z.string()).readonly().optional(),
  /** The audit devices of the backup. Missing if they were not read or are too many. */
  auditDevices: z.array(auditDeviceSchema).readonly().optional().catch(undefined),
  /** Product and version of the sandbox, such as `OpenBao 2.6.2`. */
  program: z.string().optional(),
  /** ID of an earlier seal key that encrypts the backup's root key. A restore needs it too. */
  rootSealKeyId: z.string().optional(),
});

const copySchema = z.object({
  /** Backups in the destination, and their size. */
  count,
  bytes: count,
  /** Backups that this run has copied. */
  copied: count,
  /** What `latest` means in the destination. */
  latest: z.object({ key: z.string(), finished: z.iso.datetime() }).optional(),
  /** Keys in the source of the newest backups that could not be copied. */
  skipped: z.array(z.string()).readonly().optional(),
});

const findingSchema = z.object({
  /** `server`, `store` or `notification`. */
  side: z.string(),
  /**
   * Of the server: `leader`, `login`, `snapshot`, `seal`. Of the store: `settings`, `write`, `abort`, `read`, `list`,
   * `delete`, `class`, `folder`, `latest`, `pins`. Of notifications: `url`, `test`.
   */
  check: z.string(),
  /** Title for people. */
  what: z.string(),
  /** Whether it has not failed. */
  ok: z.boolean(),
  /** False if it could not be found out. */
  checked: z.boolean().optional().catch(undefined),
  /** Whether backups can be made without it. */
  optional: z.boolean(),
  /** Description for people. */
  says: z.string(),
  /** Code and fix of its failure. */
  code: z.string().optional(),
  hint: z.string().optional(),
});

/**
 * What a run of the executor did. Commands may add fields that only people read. A part that cannot be read counts as
 * missing, so that the version and the failure of any executor can be read.
 */
const resultSchema = z.looseObject({
  /** The version of the executor that wrote the report. */
  executorVersion: z.string().optional().catch(undefined),
  failure: failureSchema.optional().catch(undefined),
  /** Set if fields or entries of lists were left out to fit a termination message. The log has them. */
  cut: z.boolean().optional().catch(undefined),
  /** For a failed `check`: the side of the finding that caused `failure`. */
  failedAt: z.string().optional().catch(undefined),
  /** For `check`: key of the backup that `latest` means. */
  latest: z.string().optional().catch(undefined),
  /** What `check` has tested. */
  findings: z.array(findingSchema).readonly().optional().catch(undefined),
  /** For `check`: what retention would delete now. Missing without limits. */
  wouldDelete: wouldDeleteSchema.optional().catch(undefined),
  /** For `check`: what protects the bucket. */
  protection: protectionSchema.optional().catch(undefined),
  /** For `check`: the policies of the set-up in which backups cannot delete. */
  policies: splitPoliciesSchema.optional().catch(undefined),
  /** For `check`: sentences about where the policies end. */
  policyNotes: z.array(z.string()).readonly().optional().catch(undefined),
  /** The time of `--as-of`: the report is about the bucket's past. */
  asOf: z.string().optional().catch(undefined),
  /** The backup that was made. */
  backup: madeSchema.optional().catch(undefined),
  /** For `backup`: set if it is of a standby, and no leader has confirmed that it has the latest data. */
  withoutLeader: z.boolean().optional().catch(undefined),
  /** For `backup`: when its static token expires, if it does. */
  tokenEnd: tokenEndSchema.optional().catch(undefined),
  /** The server that `check` found: the leader, or else the first that responded. */
  server: serverSchema.optional().catch(undefined),
  /** What the bucket has of the cluster. */
  inventory: inventorySchema.optional().catch(undefined),
  /**
   * What `latest` means in the bucket. A command on one backup reports it only with a doubt. Missing without a backup.
   */
  verdict: verdictSchema.optional().catch(undefined),
  /** Why retention deletes nothing until a person accepts what it has seen. */
  held: heldSchema.optional().catch(undefined),
  /** The losses whose last good backup stays for a period. They need no person. */
  keptLosses: lossListSchema.optional().catch(undefined),
  /** The newest backups, newest first. */
  recent: z.array(backupSchema).readonly().optional().catch(undefined),
  /** The stored backup that was read to its end and verified. */
  verified: backupSchema
    .pick({ key: true, sealKeyId: true, rootSealKeyId: true })
    // From its manifest.
    .extend({ started: z.iso.datetime().optional(), openbaoVersion: z.string().optional() })
    .extend({ bytes: count.optional() })
    // For the question whether it fits a cluster.
    .extend({
      product: productSchema.optional(),
      sealType: z.string().optional(),
      shares: z.string().optional(),
      hasLegacySeal: z.boolean().optional(),
      clusterId: z.string().optional(),
      hasAuditDevices: z.boolean().optional(),
      /** Whether it has engines that manage users of other systems. */
      reachesOutside: z.boolean().optional(),
      /** The least size of the database that a restore makes of it. */
      databaseBytes: count.optional(),
    })
    // For the comparison with kept disks. `members` are IDs.
    .extend({
      raftIndex: count.optional(),
      members: z
        .array(z.string().regex(/^\P{Cc}*$/u))
        .optional()
        .catch(undefined),
    })
    // For `latest`: a later restore may have discarded its data. `restored` is the backup of that restore, if it is
    // known.
    .extend({ discarded: z.object({ restored: z.string().optional() }).optional() })
    // For `latest`: why a restore of it is refused.
    .extend({ doubt: doubtSchema.optional() })
    // In a Job: the newest backup of each earlier version in the same folder, newest first.
    .extend({ earlierVersions: z.array(versionBackupSchema).readonly().optional() })
    .optional()
    .catch(undefined),
  /**
   * For `read-audit-devices` and `restore --dry-run`: all audit devices of the backup. Missing if they were not read.
   */
  auditDevices: z.array(auditDeviceSchema).readonly().optional().catch(undefined),
  /** For `read-audit-devices`: which mounts of the backup the cluster would not run, as a sentence. */
  withoutPlugin: z.string().optional().catch(undefined),
  /** For `verify latest`: set if the location has no trace of any backup. */
  unused: z.boolean().optional().catch(undefined),
  /** For `verify --allow-none`: set if the credentials are valid, but may not look for traces of backups. */
  unlistable: z.boolean().optional().catch(undefined),
  /** For a failed `verify latest`: set if there are several candidates, of which one has to be named. */
  ambiguous: z.boolean().optional().catch(undefined),
  /** For a failed command that opens a backup: how many unseal keys the backup needs. */
  unsealKeysNeeded: z.int().positive().optional().catch(undefined),
  /** For a command that opens backups: why backups were opened in a sandbox after all. */
  sandboxNotes: z.array(z.string()).optional().catch(undefined),
  /** The backup that replaced the data; `proven` if the run saw that the old data is gone. */
  restored: z.object({ key: z.string(), proven: z.boolean() }).optional().catch(undefined),
  /** For `restore --only` and `--only-missing`, in place of `restored`: no reader may take it for a whole restore. */
  partial: partialResultSchema.optional().catch(undefined),
  /** For `restore`: what a person has to do afterwards, apart from restarting standbys. */
  followUp: z.array(z.string()).optional().catch(undefined),
  partialPlan: partialPlanSchema.optional().catch(undefined),
  /** For `restore --dry-run` with keys, and `compare BACKUP live`: what a restore would change. */
  preview: previewSchema.optional().catch(undefined),
  /** For `restore --dry-run` with keys: why there is no `preview`. The run succeeds anyway. */
  previewFailure: failureSchema.optional().catch(undefined),
  /** For `restore` and `compare BACKUP live`: the keys that a restore puts back. */
  keys: keyChangesSchema.optional().catch(undefined),
  rehearsal: rehearsalSchema.optional().catch(undefined),
  /** For `rehearse --upgrade-to`, in place of `rehearsal`. */
  upgradeRehearsal: upgradeRehearsalSchema.optional().catch(undefined),
  /** For `backup`: how long it waited for the server and for the store. */
  waited: waitedSchema.optional().catch(undefined),
  /** The destination of `copy` after the run. */
  copy: copySchema.optional().catch(undefined),
});

/** Why a run failed. */
export type ReportedFailure = Readonly<z.output<typeof failureSchema>>;
/** A backup in a report. */
export type ReportedBackup = Readonly<z.output<typeof backupSchema>>;
/** How long a backup waited for the server and for the store. */
export type ReportedWaits = Readonly<z.output<typeof waitedSchema>>;
/** Why retention is held. */
export type ReportedHold = Readonly<z.output<typeof heldSchema>>;
/** What `latest` means, in a report. */
export type ReportedVerdict = Readonly<z.output<typeof verdictSchema>>;
/** Why a restore of `latest` is refused, in a report. */
export type ReportedDoubt = Readonly<z.output<typeof doubtSchema>>;
/** A server in a report. */
export type ReportedServer = Readonly<z.output<typeof serverSchema>>;
/** A rehearsal in a report. */
export type ReportedRehearsal = Readonly<z.output<typeof rehearsalSchema>>;
/** A rehearsal, before it is worded for its reader. */
export type Rehearsal = Omit<ReportedRehearsal, 'why'> & { readonly why?: Words | undefined };
/** The older backup of a rehearsal in a report. */
export type ReportedOlder = Readonly<z.output<typeof olderSchema>>;
/** One result of `check`. */
export type ReportedFinding = Readonly<z.output<typeof findingSchema>>;
/** What a bucket has of one cluster, in numbers. */
export type Inventory = Readonly<z.output<typeof inventorySchema>>;
/** What a run did, as the executor writes it and the operator reads it. */
export type ReportedResult = Readonly<z.output<typeof resultSchema>>;

/** The whole report of a run, as `--output json` prints it. */
export interface ExecutorReport extends ReportedResult {
  readonly version: 1;
  readonly command: string;
  readonly ok: boolean;
}

/** The report in a termination message; undefined if the text is something else, such as the last lines of a log. */
export function readReport(text = ''): ReportedResult | undefined {
  return resultSchema.safeParse(parseJson(text)).data;
}

/**
 * Whether a termination message is a piece of a report, as opposed to a whole one or the last lines of a log. The
 * kubelet drops the start of a message that exceeds its container's share of 12 KiB.
 */
export function isTruncatedReport(text = ''): boolean {
  if (text.includes('\n') || readReport(text) !== undefined) return false;
  return text.startsWith('{"version":1,') || text.endsWith('}');
}
