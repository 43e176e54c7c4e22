import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { Job } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { executorIn } from '../../health/job-failure.ts';
import { namesOf } from '../../model/names.ts';
import type { Access, Reader } from '../connection/access.ts';

/** What Kubernetes adds to a Job to find its pods. */
const OF_ONE_JOB = /(^|\/)(controller-uid|job-name)$/;

/** A Job to start from, and the flags that select its folder. */
export interface SourceJob {
  readonly job: KubeManifest<Job>;
  readonly flags: readonly string[];
}

/** While a cluster waits for `spec.initFrom` it has no CronJob, and only the operator's search knows how to read the backups. */
export async function readSourceJob(
  { client }: Pick<Access<Reader>, 'client'>,
  cluster: Stored<OpenBaoCluster>,
): Promise<SourceJob | undefined> {
  const { namespace, search: name } = namesOf(cluster);
  const waits = cluster.status?.conditions?.some(
    ({ type, status }) => type === 'Initialized' && status === 'False',
  );
  const { metadata, spec } = (waits && (await client.get(Job, { namespace, name }))) || {};
  if (spec === undefined) return undefined;
  const own = (labels: Readonly<Record<string, string>> = {}): Record<string, string> =>
    Object.fromEntries(Object.entries(labels).filter(([label]) => !OF_ONE_JOB.test(label)));
  const template = {
    ...spec.template,
    metadata: { ...spec.template.metadata, labels: own(spec.template.metadata?.labels) },
  };
  return {
    job: {
      metadata: { namespace, name, labels: own(metadata?.labels) },
      spec: { ...spec, selector: undefined, template },
    },
    flags: (executorIn({ spec })?.args ?? []).filter((flag) => /^--(namespace|cluster|as-of)=/.test(flag)),
  };
}
