import type { Job } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { labelsOf } from '../../../model/names.ts';
import { executorJob } from '../../manifests/executor-pod.ts';
import { storageBlocked } from '../../manifests/network-policies.ts';
import { readStuck, runsOf, type Run } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { hasSameDigest, withDigest } from '../../model/job-digest.ts';
import { readSealKeyIds } from '../../model/secrets.ts';
import { checkSecret, credentialsProblem } from '../backup/check-secrets.ts';
import { sourceInput, verifyArguments, type NamedSource } from '../backup/source-job.ts';
import { sourceOf } from './state.ts';

/** Seconds for which a finished search stays, and so the longest that its result is used. */
const SEARCH_TTL = 3_600;

/** The search for a backup in one store. */
export interface Search extends NamedSource {
  /** The Job for the current spec and Secrets. */
  readonly job: KubeManifest<Job>;
  /** The run of that name, which may be for earlier ones. */
  readonly previous: Run | undefined;
  /** The same if it is current. */
  readonly run: Run | undefined;
  /** Why no Job can run. */
  readonly problem: string | undefined;
  /** Why its pod does not start. */
  readonly stuck: string | undefined;
}

/**
 * The search in the source, followed by those in the copies if the source is unused: the first store may be new, or emptied. Empty
 * without `spec.initFrom`.
 */
export async function observeSearches(ctx: ReadContext): Promise<Search[]> {
  const { names, spec } = ctx;
  if (spec.initFrom === undefined) return [];
  const named = sourceOf(ctx);
  const first = await observeSearch(ctx, named, `${names.cluster}-find`);
  const { source, field } = named;
  const isOwnTarget = source.target === undefined && source.copy === undefined;
  if (!isOwnTarget || !isUnused(first)) return [first];
  const inCopies = (spec.backup?.copies ?? []).map(({ name: copy }, index) =>
    observeSearch(ctx, { source: { ...source, copy }, field }, `${names.cluster}-find-${index + 1}`),
  );
  return [first, ...(await Promise.all(inCopies))];
}

/** Whether a search has shown that its location never had a backup. */
export function isUnused({ run, problem }: Search): boolean {
  return problem === undefined && run?.outcome?.report?.unused === true;
}

async function observeSearch(ctx: ReadContext, named: NamedSource, name: string): Promise<Search> {
  const { names, spec } = ctx;
  const input = sourceInput(ctx, named);
  const { target } = input.backup;
  const credentials = await checkSecret(ctx, credentialsField(named), target.credentialsSecretRef, (keys) =>
    credentialsProblem(target, keys),
  );
  const manifest = {
    metadata: { name, namespace: names.namespace, labels: labelsOf(names.cluster, 'restore') },
    spec: {
      ...executorJob({ ...input, isOffline: true }, ...verifyArguments(ctx, named)),
      ttlSecondsAfterFinished: SEARCH_TTL,
    },
  };
  // Search again when a wait ends: there may be a newer backup by then.
  const job = withDigest(
    manifest,
    JSON.stringify([credentials.version, await readSealKeyIds(ctx), spec.version]),
  );
  const previous = runsOf(ctx, 'restore').find((each) => each.job.metadata.name === name);
  const run = hasSameDigest(previous?.job, job) ? previous : undefined;
  const problem = credentials.problem ?? storageBlocked(spec);
  return { ...named, job, previous, run, problem, stuck: await readStuck(ctx, run ? [run] : []) };
}

function credentialsField({ source, field }: NamedSource): string {
  const own = source.copy === undefined ? 'spec.backup' : `spec.backup.copies[${source.copy}]`;
  return `${source.target === undefined ? own : field}.target.credentialsSecretRef`;
}
