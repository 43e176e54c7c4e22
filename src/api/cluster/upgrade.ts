import * as z from 'zod';
import { type CelRule, duration, nonEmptyText } from '../schema.ts';
import { DEVICE_SEAL } from './rehearsal.ts';

const hook = z.object({
  image: nonEmptyText('Image of the check.'),
  command: z.array(z.string()).optional().describe('Command to run instead of the entrypoint of the image.'),
  args: z.array(z.string()).optional().describe('Arguments of the command.'),
  timeoutSeconds: z.int().min(1).default(300).describe('Timeout of the check in seconds.'),
});

const verification = z.object({
  minSyncDuration: duration('How long the new members must replicate the data before they can take over.').default(
    '10s',
  ),
  prePromotionHook: hook
    .optional()
    .describe(
      'Your own check, which must succeed before the new members take over. BAO_ADDR is the address of one of them, ' +
        'BAO_CACERT its CA.',
    ),
});

const blueGreen = z.object({
  autoPromote: z
    .boolean()
    .default(true)
    .describe(
      'Let the new members take over as soon as they are ready. With false, they wait until you set it to true.',
    ),
  deadline: duration(
    'Time in which the new members must become ready to take over. Otherwise they are removed.',
  ).default('15m'),
  verification: verification.prefault({}).describe('Checks before the new members take over.'),
});

/** `spec.upgrade` of an OpenBaoCluster. */
export const upgradeSchema = z.object({
  preUpgradeSnapshot: z
    .boolean()
    .optional()
    .describe('Make a verified backup before any member is replaced. With spec.backup, the default is true.'),
  rehearse: z
    .boolean()
    .optional()
    .describe(
      'Make that backup, open it with the old and the new version, and wait if their answers differ. ' +
        `The default is that of preUpgradeSnapshot, or false with the seal ${DEVICE_SEAL}.`,
    ),
  strategy: z
    .enum(['RollingUpdate', 'BlueGreen'])
    .default('RollingUpdate')
    .describe('RollingUpdate replaces members one by one. BlueGreen adds a new set, which then takes over.'),
  blueGreen: blueGreen.prefault({}).describe('Settings of strategy BlueGreen.'),
});

/** `spec.upgrade` with all defaults filled in. */
export type UpgradeSpec = z.output<typeof upgradeSchema>;

/** Whether an upgrade begins with a backup. */
export function backsUpFirst({ preUpgradeSnapshot, rehearse }: UpgradeSpec): boolean {
  return preUpgradeSnapshot === true || rehearse === true;
}

/** In CEL: that a switch of `spec.upgrade` is not set to true. */
export const isNotSet = (field: 'preUpgradeSnapshot' | 'rehearse'): string =>
  `(!has(self.upgrade.${field}) || !self.upgrade.${field})`;

/** Rules between `upgrade` and the other fields of `spec`. */
export const upgradeRules: readonly CelRule[] = [
  {
    rule: `${isNotSet('preUpgradeSnapshot')} || has(self.backup)`,
    message: 'upgrade.preUpgradeSnapshot needs spec.backup, which sets the bucket for the snapshot',
  },
  {
    rule: `${isNotSet('rehearse')} || (has(self.backup) && self.unseal.type != '${DEVICE_SEAL}')`,
    message: `upgrade.rehearse needs spec.backup, and another seal than ${DEVICE_SEAL}, which its pod cannot use`,
  },
];

/** Annotation of an OpenBaoCluster: the digest of the differences with which an upgrade may begin. */
export const ACCEPTED_DIFFERENCES = 'openbao.org/accepted-differences';

/** `status.upgrade.rehearsal` of an OpenBaoCluster. */
export const upgradeRehearsalStatusSchema = z.object({
  job: z
    .string()
    .describe('Its Job, whose log has the whole result. A failed one is deleted once nothing waits for it.'),
  backup: z.string().describe('Object key of the backup that both versions open.'),
  count: z.int().optional().describe('How many answers differ. Absent without a result.'),
  differences: z.array(z.string()).optional().describe('The first of them, the most harmful first.'),
  remedies: z.array(z.string()).optional().describe('The known causes of those, each with its remedy.'),
  digest: z.string().optional().describe(`The value of the annotation ${ACCEPTED_DIFFERENCES} that accepts them.`),
  leftOut: z.array(z.string()).optional().describe('The first of the questions that could not be asked.'),
});

/** See {@link upgradeRehearsalStatusSchema}. */
export type UpgradeRehearsalStatus = z.output<typeof upgradeRehearsalStatusSchema>;
