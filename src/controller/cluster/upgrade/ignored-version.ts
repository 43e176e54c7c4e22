/**
 * `spec.version` beside a `spec.image`, which overrides it. The API server fills in a version that nobody has set, so a
 * tag that differs is a mistake only once somebody has changed the version.
 */
import type { ClusterStatus } from '../../../api/cluster/status.ts';
import type { Finding } from '../../../api/condition.ts';
import { describeOtherTag } from '../../../model/image-version.ts';
import type { ReadContext } from '../../model/context.ts';
import { UPGRADED } from './phases.ts';

/** The findings about a version that was changed without its image, and the field of the status that shows it. */
export function reportIgnoredVersion({ spec, cluster }: ReadContext): {
  readonly fields: Pick<ClusterStatus, 'versionBesideImage'>;
  readonly findings: readonly Finding[];
} {
  const problem = describeOtherTag(spec);
  const before = cluster.status?.versionBesideImage ?? spec.version;
  if (problem === undefined || before === spec.version)
    return { fields: { versionBesideImage: spec.image === undefined ? undefined : spec.version }, findings: [] };
  const finding = { reason: 'VersionMismatch', message: problem } as const;
  return {
    fields: {},
    findings: [
      { type: UPGRADED, status: 'False', ...finding },
      { type: 'Stalled', status: 'True', ...finding },
    ],
  };
}
