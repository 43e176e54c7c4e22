import * as z from 'zod';

/** Prefix of the entries with earlier keys in the seal key's Secret. The key's ID follows. */
export const RETIRED_PREFIX = 'retired-';

/**
 * Annotation with any value. On an OpenBaoCluster, `seal-key load` changes it to start a reconcile, since Secrets are
 * not watched. On a Secret that came from a saved file, it shows that the user expects earlier data.
 */
export const LOADED = 'openbao.org/seal-key-loaded';

/** `status.sealKeyRotation` of an OpenBaoCluster. */
export const rotationStatusSchema = z.object({
  phase: z
    .enum([
      'Pending',
      'AwaitingRestore',
      'AddingKey',
      'Reencrypting',
      'Settling',
      'Verifying',
      'RemovingKey',
      'Rehearsing',
      'Completed',
      'Failed',
    ])
    .describe('Current step. Failed: the key is rotated, but the final rehearsal failed.'),
  from: z.string().describe('ID of the old key.'),
  to: z.string().describe('ID of the new key.'),
  started: z.iso.datetime().describe('When the rotation started.'),
  rehearsal: z
    .object({
      time: z.iso.datetime().describe('When it ended.'),
      level: z.int().min(0).max(4).describe('How far it came.'),
    })
    .optional()
    .describe('The final rehearsal, if it has passed.'),
  message: z.string().describe('What the rotation does or waits for, or its result.'),
});

/** The progress of a rotation of the static seal key. */
export type RotationStatus = z.output<typeof rotationStatusSchema>;
