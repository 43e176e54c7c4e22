import { posix } from 'node:path';
import { Failure } from '../base/failure.ts';
import type { Naming } from './parse-target.ts';

/** Hosts of a provider's own service, whatever the region. */
const OWN_HOSTS = /^(s3([.-][a-z0-9.-]+)?\.amazonaws\.com|storage\.googleapis\.com|[^.]+\.blob\.core\.windows\.net)$/;

/** Whether two targets are at the same service, as far as their fields show. */
export function isSameService(one: Naming, other: Naming): boolean {
  return one.provider === other.provider && serviceOf(one) === serviceOf(other);
}

/** Whether two targets lead to the same objects, as far as their fields show. */
export function isSameLocation(one: Naming, other: Naming): boolean {
  return isSameService(one, other) && pathOf(one) === pathOf(other);
}

/** The error for a destination that is the source. */
export function sameLocation(): Failure {
  return new Failure('config', 'the destination is the same location as the source', {
    hint: 'Name another bucket or folder, best at another provider.',
  });
}

function serviceOf({ endpoint }: Naming): string {
  const url = URL.parse(endpoint ?? '');
  return url === null || OWN_HOSTS.test(url.hostname) ? '' : url.origin + url.pathname.replace(/\/+$/, '');
}

function pathOf({ bucket, pathPrefix, azure }: Naming): string {
  return posix.join(azure.storageAccount ?? '', azure.container ?? bucket, pathPrefix, '/');
}
