import * as z from 'zod';
import { retentionSchema } from '../retention.ts';
import { type CelRule, shaped } from '../schema.ts';
import { copyBucketSchema } from './bucket.ts';
import { notifySecretRef } from './notify.ts';

/** The name of a copy, which is part of the name of its Job. */
export const copyName = shaped(
  /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/,
  'is not the name of a copy: use lowercase letters, digits and -',
  30,
);

const copySchema = z.object({
  name: copyName.describe('Name of the copy, such as offsite.'),
  target: copyBucketSchema.describe('Bucket of the copy, with its own credentials.'),
  retention: retentionSchema
    .default({})
    .describe('Which backups the copy keeps, whatever the first store deletes. Without it, all.'),
  notifySecretRef: notifySecretRef('run of this copy'),
});

/** `spec.backup.copies`. The API server rejects duplicate names. */
export const copiesSchema = z
  .array(copySchema)
  .max(4)
  .refine((copies) => new Set(copies.map(({ name }) => name)).size === copies.length, 'two copies have the same name')
  .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] });

/** One entry of `spec.backup.copies` with all defaults filled in. */
export type CopySpec = z.output<typeof copySchema>;

/** Rule of `spec.backup`. */
export const rehearsedCopyRule: CelRule = {
  rule:
    '!has(self.rehearsal) || !has(self.rehearsal.copy) || ' +
    '(has(self.copies) && self.copies.exists(copy, copy.name == self.rehearsal.copy))',
  message: 'rehearsal.copy is not the name of an entry of copies',
  fieldPath: '.rehearsal.copy',
};

/** Rule of `spec`: profile Hardened treats copies like the first store. */
export const hardenedCopiesRule: CelRule = {
  rule:
    "self.profile != 'Hardened' || !has(self.backup) || !has(self.backup.copies) || " +
    "self.backup.copies.all(copy, !has(copy.target.endpoint) || copy.target.endpoint.startsWith('https://'))",
  message:
    'profile Hardened needs an endpoint with https for each copy: http does not encrypt the traffic with the store',
  fieldPath: '.backup.copies',
};

/** Rule of an OpenBaoCluster: the name of a Job may have 63 characters. */
export const copyJobNameRule: CelRule = {
  rule:
    '!has(self.spec) || !has(self.spec.backup) || !has(self.spec.backup.copies) || ' +
    'self.spec.backup.copies.all(copy, size(self.metadata.name) + size(copy.name) <= 57)',
  message:
    'the names of the cluster and of a copy must have at most 57 characters together, for the Job <name>-copy-<copy>',
};
