import * as z from 'zod';
import { nonEmptyText, secretRef, withRules } from '../schema.ts';
import { COPY_PART_SIZE, targetSchema } from '../target.ts';
import { CLOUD_PROVIDERS, place } from '../target-fields.ts';
import { targetRules, withoutDefaults } from '../target-rules.ts';

const fields = targetSchema.extend({
  provider: z.enum(CLOUD_PROVIDERS).default('s3').describe('Kind of store.'),
  bucket: place(nonEmptyText('Bucket (s3, gcs) or container (azure).')),
  credentialsSecretRef: secretRef(
    'Secret with the credentials of the store: accessKeyId, secretAccessKey, sessionToken, region (s3); ' +
      'credentials.json ' +
      '(gcs); accountKey, connectionString, sasToken, or tenantId, clientId and clientSecret (azure); ' +
      'caCert for a private ' +
      'CA; proxy for a proxy URL with a password. The default is the identity of the pod.',
  ).optional(),
});

/** A bucket that pods reach, with the Secret that opens it. */
export const bucketSchema = withRules(fields, ...targetRules());

const partSize = fields.shape.partSize
  .unwrap()
  .default(COPY_PART_SIZE)
  .describe('Size of an uploaded part in bytes. The default is 8 MiB.');

/** The bucket of a copy. That is an entry of a list, where the API server fills in no defaults. */
export const copyBucketSchema = withRules(fields.extend({ partSize }), ...targetRules().map(withoutDefaults));
