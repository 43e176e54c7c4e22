import * as z from 'zod';
import { auditDeviceSchema } from './audit-device.ts';
import { choiceSchema } from './candidates.ts';
import type { OpenBaoCluster } from './cluster/resource.ts';
import { commonStatus, type ConditionState } from './condition.ts';
import { keyChangesSchema } from './key-changes.ts';
import { writeWindowSchema } from './partial-restore.ts';
import { sourceSchema } from './restore-source.ts';
import { nonEmptyText, parseSpec, secretRef, withRules } from './schema.ts';

const time = z.string().meta({ format: 'date-time' });

const paths = (description: string): z.ZodOptional<z.ZodArray<z.ZodString>> =>
  z.array(z.string().min(1).max(1_024)).min(1).max(200).optional().describe(description);

const PARTIAL_NAMES_CLUSTER = '(has(self.partial) && has(self.partial.cluster))';

const partialSchema = withRules(
  z.object({
    cluster: nonEmptyText('The same as spec.cluster, which is the usual place for the name.').max(253).optional(),
    only: paths('Paths of lost engines, auth methods, namespaces or policies, or identity.'),
    reset: paths('Engines and auth methods that go back to the state of the backup, and lose all changes since.'),
    onlyMissing: z.boolean().optional().describe('Restore all that the backup has and the cluster lacks.'),
    except: paths('Paths to leave out of what is missing.'),
    allowLostWrites: z
      .boolean()
      .optional()
      .describe('Continue although clients write meanwhile, and lose those writes.'),
    allowLostRestrictions: z
      .boolean()
      .optional()
      .describe('Continue although logins come back without an MFA, a deny or a disabled entity of the backup.'),
    dryRun: z.boolean().optional().describe('Only make and rehearse the plan. The log of the Job NAME-plan has it.'),
    plan: nonEmptyText('ID of the plan of a dry run. Any other plan then fails the restore.').max(64).optional(),
    unsealKeysSecretRef: secretRef(
      'For external servers with a Shamir seal: Secret with their unseal keys under the key keys, one on each line.',
    ).optional(),
    typedUnsealKeys: z
      .boolean()
      .optional()
      .describe('Set by the plugin, which hands the unseal keys to the pod of the Job. They stay in its memory.'),
  }),
  {
    rule: 'has(self.reset) || has(self.only) || (has(self.onlyMissing) && self.onlyMissing)',
    message: 'say what to restore: list paths in only or reset, or set onlyMissing',
  },
);

/** `spec.partial` of an OpenBaoRestore. */
export type PartialSpec = z.output<typeof partialSchema>;

/** `spec` of an OpenBaoRestore. */
export const restoreSpecSchema = withRules(
  z.object({
    cluster: nonEmptyText(
      'Name of the OpenBaoCluster whose data is replaced. The restore waits for it, and ends if it is deleted.',
    )
      .max(253)
      .optional(),
    partial: partialSchema
      .optional()
      .describe('Restore only what was lost, and keep all other data. Without it, all data is replaced.'),
    source: sourceSchema.default({}).describe('Backup to restore. The default is the latest one of the cluster.'),
    preRestoreSnapshot: z
      .boolean()
      .default(true)
      .describe(
        'First back up the current data to spec.backup.target of the cluster. ' +
          'A cluster that has secrets and no spec.backup is restored only if this is false.',
      ),
    force: z
      .boolean()
      .default(false)
      .describe(
        'Restore even if the backup needs another seal, or was made by Vault or a newer OpenBao. ' +
          'Without the key of that seal the cluster will ' +
          'be sealed. A backup of OpenBao never goes into Vault, and its audit devices always have to fit.',
      ),
    jwtAuthRole: nonEmptyText(
      'Role of the JWT auth method to log in with. Needed only if the operator itself has no access to OpenBao.',
    ).optional(),
    tokenSecretRef: secretRef(
      'Secret with an OpenBao token under the key token, instead of jwtAuthRole. Required for external servers.',
    ).optional(),
    image: nonEmptyText('Image of the backup executor. The default is the one that makes backups.').optional(),
  }),
  {
    rule: 'self == oldSelf',
    message: 'a restore runs once and cannot be changed: create another OpenBaoRestore',
  },
  {
    rule: `has(self.cluster) || ${PARTIAL_NAMES_CLUSTER}`,
    message: 'spec.cluster is required: the name of an OpenBaoCluster',
  },
  {
    rule: `!has(self.cluster) || !${PARTIAL_NAMES_CLUSTER} || self.cluster == self.partial.cluster`,
    message: 'spec.cluster and spec.partial.cluster name different clusters: remove spec.partial.cluster',
  },
  {
    rule: '!has(self.partial) || (self.preRestoreSnapshot && !self.force && !has(self.image))',
    message: 'a partial restore always backs up first, is never forced, and gives the seal to no other image',
  },
  {
    rule: '!has(self.jwtAuthRole) || !has(self.tokenSecretRef)',
    message: 'give one way to log in to OpenBao: jwtAuthRole or tokenSecretRef',
  },
);

/** `spec` of an OpenBaoRestore with all defaults filled in. */
export type RestoreSpec = z.output<typeof restoreSpecSchema>;

/** Phases of a restore. The last three are final. */
export const RESTORE_PHASES = [
  'Pending',
  'Preparing',
  'Restoring',
  'Settling',
  'Completed',
  'Failed',
  'Unknown',
] as const;

/** A condition of an OpenBaoRestore, without its times. Its reason is the phase. */
export type RestoreFinding = ConditionState<'Complete' | 'Reconciling' | 'Stalled', (typeof RESTORE_PHASES)[number]>;

/** What a person may have to do on each server after a restore. */
export const RESTORE_STEPS = ['AddSeal', 'AddDisabledSeal', 'Restart', 'Unseal', 'Migrate'] as const;

/** One of {@link RESTORE_STEPS}. */
export type RestoreStep = (typeof RESTORE_STEPS)[number];

const candidateSchema = choiceSchema.shape.candidates.unwrap().element.extend({
  copy: z.string().optional().describe('The copy that has it, if that is not the source of this restore.'),
});

const refusalSchema = z.object({
  cause: z.string().describe('Why, without the candidates and commands.'),
  ...choiceSchema.shape,
  candidates: z.array(candidateSchema).optional().describe('The backups to choose from, newest first.'),
});

/** Why the latest backup was not restored, with the backups to choose from. */
export type RestoreRefusal = z.output<typeof refusalSchema>;
/** The backups of a {@link RestoreRefusal}. */
export type RestoreChoice = Omit<RestoreRefusal, 'cause'>;

const auditSchema = z.object({
  devices: z.array(auditDeviceSchema).optional().describe('All of them. Absent if they were not read.'),
  notChecked: z.string().optional().describe('What could not be checked, and why. The restore continues.'),
});

/** What a restore knows about the audit devices of its backup. */
export type RestoreAudit = z.output<typeof auditSchema>;

/** `status` of an OpenBaoRestore. */
export const restoreStatusSchema = z.object({
  ...commonStatus<RestoreFinding>(),
  phase: z
    .enum(RESTORE_PHASES)
    .optional()
    .describe(
      'Pending: waiting for the cluster. Preparing: no data has been changed yet. ' +
        'Restoring: the data is being replaced. ' +
        'Settling: waiting for members to become ready. Completed: all members serve the restored data. ' +
        'Failed: the data is ' +
        'unchanged. Unknown: the result could not be confirmed.',
    ),
  phaseTime: time.optional().describe('When the current phase began.'),
  message: z.string().optional().describe('Current step, or the result and what to do next.'),
  waitingForUser: z.boolean().optional().describe('True while the restore waits for you to do what the message says.'),
  failureCode: z.string().optional().describe('Failure code of a restore that is Failed, if the cause has one.'),
  refusal: refusalSchema.optional().describe('Set if the restore has failed because a backup has to be named.'),
  key: z.string().optional().describe('Object key of the backup that is restored.'),
  bytes: z.int().min(0).optional().describe('Size of that backup. Time limits and resources grow with it.'),
  sealKeyId: z.string().optional().describe('ID of the seal key that this backup needs, if it is known.'),
  rootSealKeyId: z
    .string()
    .optional()
    .describe('ID of the seal key that encrypts the root key in the backup, if that is another one.'),
  sealType: z.string().optional().describe('Type of the seal that this backup needs, if it is known.'),
  reachesOutside: z.boolean().optional().describe('True if the backup has engines for databases or other systems.'),
  steps: z
    .array(z.enum(RESTORE_STEPS))
    .readonly()
    .optional()
    .describe(
      'What the servers need after a forced restore, or one of another cluster. ' +
        'The message asks for what the operator cannot do itself.',
    ),
  keys: keyChangesSchema.optional().describe('The keys that the restore has put back.'),
  audit: auditSchema
    .optional()
    .describe('The audit devices of the backup. The restore waits until the members can lead with them.'),
  snapshot: z
    .string()
    .optional()
    .describe('Object key of the backup of the previous data. Restore it to undo this restore.'),
  partial: z
    .object({
      summary: z.string().optional().describe('The numbers of what comes back.'),
      isReset: z.boolean().optional().describe('True if spec.partial.reset is set.'),
      discarded: z
        .string()
        .optional()
        .describe('The mounts that are reset, and what they lose. The backup in status.snapshot has that data.'),
      window: writeWindowSchema.optional().describe('The time in which writes may have been lost.'),
    })
    .optional()
    .describe('The result of a partial restore. It is present in every phase.'),
  job: z.object({ name: z.string(), uid: z.string() }).optional().describe('Job that replaces the data.'),
  startTime: time.optional().describe('When replacing the data began.'),
  completionTime: time.optional().describe('When the restore ended, successfully or not.'),
});

/** `status` of an OpenBaoRestore, as a type. */
export type RestoreStatus = z.output<typeof restoreStatusSchema>;

/** An OpenBaoRestore as the API server stores it. */
export interface OpenBaoRestore extends Pick<OpenBaoCluster, 'apiVersion' | 'metadata'> {
  readonly kind: 'OpenBaoRestore';
  /** As stored, without defaults: see {@link restoreSpecOf}. */
  readonly spec?: {
    readonly cluster?: string;
    readonly partial?: PartialSpec;
    readonly source?: {
      readonly key?: string;
      readonly before?: string;
      readonly asOf?: string | undefined;
      readonly copy?: string | undefined;
      readonly target?: object;
      readonly cluster?: string;
    };
    readonly tokenSecretRef?: { readonly name: string };
    readonly force?: boolean;
  };
  readonly status?: RestoreStatus;
}

/**
 * The spec of a stored restore with all defaults.
 * @throws {Failure} `config` for a spec that is invalid, although the API server has stored it
 */
export function restoreSpecOf(restore: Pick<OpenBaoRestore, 'spec'>): RestoreSpec {
  return parseSpec(restoreSpecSchema, restore.spec);
}
