import * as z from 'zod';
import { choiceSchema } from '../candidates.ts';
import type { ConditionText } from '../condition-text.ts';
import { sourceSchema } from '../restore-source.ts';
import type { CelRule } from '../schema.ts';

/**
 * Name of the annotation of an OpenBaoCluster that has the key of the backup to start with. Unlike `source.key`, it
 * does not end up in Git. It ends with the UID, so a cluster that is created from an export of the resource ignores it.
 */
export function choiceAnnotation({ uid }: { readonly uid: string }): string {
  return `openbao.org/init-from-${uid}`;
}

/** The value of the {@link choiceAnnotation} with which a cluster starts empty. */
export const NO_BACKUP = 'none';

/** `spec.initFrom` of an OpenBaoCluster. */
export const initFromSchema = z
  .object({
    source: sourceSchema
      .default({})
      .describe('Backup to start with. The default is the latest one in spec.backup.target.'),
    ifNone: z
      .enum(['Fail', 'Initialize'])
      .default('Fail')
      .describe(
        'What to do if the location has never had a backup. Fail: wait for one. Initialize: start empty. ' +
          'A store that cannot be ' +
          'read, and damaged or deleted backups, always make the cluster wait.',
      ),
  })
  .describe(
    'Start a new cluster with the data of a backup. Without it, a new cluster whose folder has backups waits for a ' +
      'person to choose. ' +
      'A cluster that has or ever had data ignores it, so it is safe to keep in Git.',
  );

/** Rules between `initFrom` and the other fields of `spec`. */
export const initFromRules: readonly CelRule[] = [
  {
    rule: '!has(self.initFrom) || !has(self.external)',
    message: 'initFrom is only for servers that the operator runs: with external, create an OpenBaoRestore',
    fieldPath: '.initFrom',
  },
  {
    rule: '!has(self.initFrom) || has(self.backup) || (has(self.initFrom.source) && has(self.initFrom.source.target))',
    message: 'initFrom needs the location of the backups: set backup.target or initFrom.source.target',
    fieldPath: '.initFrom',
  },
];

const candidateSchema = choiceSchema.shape.candidates.unwrap().element.extend({
  source: z
    .object({
      copy: z.string().optional().describe("Name of the copy; absent for the cluster's own folder."),
    })
    .optional()
    .describe('What spec.initFrom.source has to be for it, if it is in another store than the present one.'),
  isChosen: z
    .boolean()
    .optional()
    .describe('Whether the annotation names it already. spec.initFrom.source.key confirms that.'),
});

/** A backup that a cluster may start with. */
export type InitCandidate = z.output<typeof candidateSchema>;
/** The backups that a cluster may start with. There may be none that is known. */
export type InitChoice = Pick<z.output<typeof initFromStatusSchema>, 'candidates' | 'moreCandidates'>;

/** Why a cluster waits for its first data, and what a person can do. */
export type InitWait = InitChoice &
  Pick<
    z.output<typeof initFromStatusSchema>,
    'cause' | 'awaitsChoice' | 'neededVersion' | 'lacksSealKey' | 'mayStartEmpty'
  >;

/** `status.initFrom` of an OpenBaoCluster. */
export const initFromStatusSchema = z
  .object({
    location: z.string().optional().describe('Where backups were searched.'),
    backup: z.string().optional().describe('Object key of the backup that was found.'),
    time: z.string().meta({ format: 'date-time' }).optional().describe('When that backup was started.'),
    sealKeyIds: z.array(z.string()).optional().describe('IDs of the seal keys that it needs.'),
    version: z
      .string()
      .optional()
      .describe('Version of OpenBao that the cluster starts with, if the backup is of an earlier minor version.'),
    neededVersion: z.string().optional().describe('Version of OpenBao that made the backup, if the spec is too old.'),
    memberSet: z.string().optional().describe('Name of the StatefulSet that the cluster starts with.'),
    emptySets: z.array(z.string()).optional().describe('StatefulSets for which no kept disk was found.'),
    awaitsChoice: z.boolean().optional().describe('Whether naming a backup in an annotation ends the wait.'),
    cause: z.string().optional().describe('Why the cluster waits, without the candidates and commands.'),
    candidates: z.array(candidateSchema).optional().describe('The backups to start with, newest first.'),
    moreCandidates: choiceSchema.shape.moreCandidates,
    lacksSealKey: z.boolean().optional().describe('Whether the seal key is missing too.'),
    mayStartEmpty: z
      .boolean()
      .optional()
      .describe('Whether an empty start is offered, as it is without spec.initFrom.'),
    unchecked: z
      .string()
      .optional()
      .describe(
        "The cluster's own folder, if it could not be checked for a later backup than the one in spec.initFrom.source.",
      ),
  })
  .describe('What the search for the first data has found. The condition Initialized has its progress.');

/** Whether the condition `Initialized` has a reason that needs no user. */
export function isInitProgressing({
  reason,
}: {
  readonly reason: keyof typeof INIT_CONDITIONS.Initialized.reasons;
}): boolean {
  return reason === 'Searching' || reason === 'Restoring';
}

/** The condition of a cluster's first data. */
export const INIT_CONDITIONS = {
  Initialized: {
    description:
      'With `spec.backup` or [`spec.initFrom`](../outage/rebuild.md#back-from-git): ' +
      'whether the cluster has its first data. Until then it is not ready, ' +
      'makes no backup, and continues by itself once the cause is fixed.',
    reasons: {
      Searching: 'A Job looks for the backup, and verifies it.',
      BackupsFound: 'The folder of a new cluster has backups. `status` prints a command for each choice.',
      SealKeyMissing: 'The backup needs its seal key: `kubectl openbao seal-key load FILE`.',
      WrongSealKey: 'The Secret has another key than the backup needs. Load the right one.',
      SourceUnusable:
        'The store cannot be read, or its latest backup is damaged, deleted, ambiguous, ' +
        'or of another product or type of seal. The message has the cause and the fix.',
      NoBackup: 'The location has never had a backup. Correct it, or set `ifNone: Initialize`.',
      VersionTooOld:
        'A newer OpenBao made the backup. Raise `spec.version`, or choose the earlier backup in the message.',
      SourceInUse:
        'The old cluster [still exists, or makes backups](../outage/rebuild.md#the-same-manifest-in-two-places).',
      Restoring: 'The first member starts, and the OpenBaoRestore `<cluster>-init` gives it the data.',
      AuditDeviceMisfit:
        'That restore waits until the spec fits the [audit devices](../outage/restore.md#audit-devices) of the ' +
        'backup. The message names the field.',
      RestoreFailed: 'That restore has failed. The message has the cause. It is retried.',
      Restored: 'The cluster has started with the backup in `status.initFrom`.',
      StartedEmpty: 'The cluster has started without a backup.',
      HadData: 'The volume already had data, so nothing was restored.',
    },
  },
} as const satisfies Readonly<Record<string, ConditionText>>;
