import * as z from 'zod';
import { duration, nonEmptyText } from '../schema.ts';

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
  preUpgradeSnapshot: z.boolean().default(false).describe('Make a verified backup before any member is replaced.'),
  strategy: z
    .enum(['RollingUpdate', 'BlueGreen'])
    .default('RollingUpdate')
    .describe('RollingUpdate replaces members one by one. BlueGreen adds a new set, which then takes over.'),
  blueGreen: blueGreen.prefault({}).describe('Settings of strategy BlueGreen.'),
});

/** `spec.upgrade` with all defaults filled in. */
export type UpgradeSpec = z.output<typeof upgradeSchema>;
