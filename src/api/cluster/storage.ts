import * as z from 'zod';
import { type CelRule, nonEmptyText, shaped, withRules } from '../schema.ts';

/** The volumes of each member by their field in the spec, with what to do for another storage class. */
const FOR_ANOTHER_CLASS = {
  storage: 'back up, and restore into a new cluster',
  auditStorage: 'remove auditStorage, delete the claims audit-<member> once you have their logs, and add it again',
} as const;

/** A field of the spec that describes a volume of each member. */
export type VolumeField = keyof typeof FOR_ANOTHER_CLASS;

const refusalOf = (field: VolumeField): string =>
  `the storage class of volumes cannot be changed: ${FOR_ANOTHER_CLASS[field]}`;

const volume = z.object({
  size: shaped(/^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|k|M|G|T)?$/, 'is not a quantity: write it like 10Gi', 20)
    .default('10Gi')
    .describe(
      'Volume size of each member. Volumes can grow if the storage class supports expansion, but never shrink.',
    ),
  storageClassName: nonEmptyText(
    'Storage class. The default is that of the Kubernetes cluster. The class in use can be written here later.',
  )
    .max(253)
    .optional(),
});

/** The schema of a {@link VolumeField}. */
export function volumeSchema(field: VolumeField): typeof volume {
  return withRules(volume, {
    rule:
      '!has(self.storageClassName) || !has(oldSelf.storageClassName) || ' +
      'self.storageClassName == oldSelf.storageClassName',
    message: refusalOf(field),
  });
}

/** `status.storageClasses` of an OpenBaoCluster. */
export const storageClassesSchema = z
  .object({
    storage: z.string().max(253).optional().describe('Of the volumes with the data.'),
    auditStorage: z.string().max(253).optional().describe('Of the audit volumes.'),
  })
  .describe('The storage classes that the volumes of the members have. Only these can be added to the spec.');

/**
 * Rules that a storage class which is added later has to be the class in use. Only a rule for the whole object sees the
 * status.
 */
export const addedClassRules: readonly CelRule[] = (['storage', 'auditStorage'] as const).map((field) => {
  const now = `self.spec.${field}`;
  const before = `oldSelf.spec.${field}`;
  const inUse = 'oldSelf.status.storageClasses';
  return {
    rule:
      `!has(self.spec) || !has(oldSelf.spec) || !has(${now}) || !has(${before}) || ` +
      `!has(${now}.storageClassName) || has(${before}.storageClassName) || ` +
      `(has(oldSelf.status) && has(${inUse}) && has(${inUse}.${field}) && ` +
      `${now}.storageClassName == ${inUse}.${field})`,
    message: `spec.${field}: only the class in status.storageClasses can be added, since ${refusalOf(field)}`,
  };
});
