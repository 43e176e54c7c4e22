import { createHash } from 'node:crypto';
import type { Job } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';

/** Annotation with a digest of a Job's inputs. */
const DIGEST = 'openbao.org/asked';

/**
 * Annotates a Job with a digest of its inputs, to distinguish it from an earlier one with the same name.
 * @param more what its outcome depends on besides its own spec
 */
export function withDigest(job: KubeManifest<Job>, more: string): KubeManifest<Job> {
  const digest = createHash('sha256')
    .update(JSON.stringify([job.spec, more]))
    .digest('hex')
    .slice(0, 16);
  const { metadata } = job;
  return { ...job, metadata: { ...metadata, annotations: { ...metadata.annotations, [DIGEST]: digest } } };
}

/** Whether an existing Job has the same inputs as `job`. */
export function hasSameDigest(existing: Stored<Job> | undefined, job: KubeManifest<Job>): boolean {
  return existing?.metadata.annotations?.[DIGEST] === job.metadata.annotations?.[DIGEST];
}
