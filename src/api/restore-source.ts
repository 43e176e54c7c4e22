import * as z from 'zod';
import { bucketSchema } from './cluster/bucket.ts';
import { copyName } from './cluster/copies.ts';
import { nonEmptyText, withRules } from './schema.ts';

const time = z.string().meta({ format: 'date-time' });

/** Which backup to restore. */
export const sourceSchema = withRules(
  z.object({
    key: nonEmptyText(
      'Object key of the backup, from the status of its cluster or from backup-executor list; ' +
        'or that of a snapshot that another tool has saved.',
    )
      .max(1_024)
      .optional(),
    before: time
      .optional()
      .describe('Restore the latest backup that was finished before this time, such as 2026-12-18T09:30:00Z.'),
    asOf: time
      .optional()
      .describe(
        'Read a versioned S3 bucket as it was before this time, by the clock of the store: later deletions, ' +
          'overwrites and new objects do not count.',
      ),
    target: bucketSchema
      .optional()
      .describe('Bucket with the backup. The default is spec.backup.target of the cluster.'),
    copy: copyName
      .optional()
      .describe(
        'Restore from this entry of spec.backup.copies. ' +
          'The backup of the current data goes there too, so the first store is not needed.',
      ),
    namespace: nonEmptyText(
      'Namespace of the cluster that was backed up. The default is the namespace of this resource.',
    )
      .max(63)
      .optional(),
    cluster: nonEmptyText('Name of the cluster that was backed up. The default is the cluster to restore.')
      .max(253)
      .optional(),
  }),
  {
    // The word is reserved in CEL, and API servers before 1.32 know the field only by its escaped name.
    rule: '!has(self.key) || !(has(self.before) || has(self.cluster) || has(self.__namespace__))',
    message: 'key already identifies the backup: leave before, cluster and namespace out',
  },
  {
    rule: '!has(self.copy) || !has(self.target)',
    message: 'copy already names the bucket: leave target out',
  },
);

/** A source with all defaults filled in. */
export type RestoreSource = z.output<typeof sourceSchema>;
