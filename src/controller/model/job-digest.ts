import { createHash } from 'node:crypto';
import type { Job } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';

/** Annotation with a digest of a Job's inputs. */
const DIGEST = 'openbao.org/asked';

/** A Job, or the template of one. */
interface Annotated extends Pick<Job, 'spec'> {
  readonly metadata?: Pick<KubeManifest<Job>['metadata'], 'annotations' | 'labels'> | undefined;
}

/**
 * Annotates a Job with a digest of its inputs, to distinguish it from an earlier one with the same name.
 * @param more what its outcome depends on besides its own spec
 */
export function withDigest<T extends Annotated>(job: T, more = ''): T {
  const digest = createHash('sha256')
    .update(JSON.stringify([job.spec, more]))
    .digest('hex')
    .slice(0, 16);
  const { metadata } = job;
  return { ...job, metadata: { ...metadata, annotations: { ...metadata?.annotations, [DIGEST]: digest } } };
}

/** Whether an existing Job has the same inputs as `job`. */
export function hasSameDigest(existing: Annotated | undefined, job: Annotated): boolean {
  return existing?.metadata?.annotations?.[DIGEST] === job.metadata?.annotations?.[DIGEST];
}
