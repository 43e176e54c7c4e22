import type { Naming } from '../api/parse-target.ts';
import { withoutSecrets } from '../api/target.ts';

/** Annotation of a Job: where it puts backups, or looks for them. */
export const TARGET = 'openbao.org/target';

/** A URL that identifies a target: `s3://bucket/prefix at https://…`. */
export function targetUrl(target: Naming): string {
  const { provider, bucket, pathPrefix, endpoint, azure } = target;
  const path = [azure.container ?? bucket, pathPrefix].filter((step) => step !== '').join('/');
  const service = [azure.storageAccount, endpoint && withoutSecrets(endpoint)]
    .filter((part) => part !== undefined)
    .join(', ');
  return `${provider}://${path}${service === '' ? '' : ` at ${service}`}`;
}
