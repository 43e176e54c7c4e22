import { choiceAnnotation } from '../../api/cluster/init-from.ts';
import type { OldVolume, UnusableSecret } from '../../api/cluster/status.ts';
import { namesOf, type ClusterNames } from '../../model/names.ts';
import { kubectlCommand } from '../connection/access.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { shownSpecOf, type ShownSpec } from '../../model/shown-spec.ts';

/** A problem that the user has to fix. The fields are in the JSON output. */
export interface Advice {
  /** Description of the problem. */
  readonly says: string;
  /** The fix, or a command that shows more. */
  readonly commands: readonly string[];
}

/** `field` of the {@link UnusableSecret} with the seal key. */
export const SEAL_KEY_FIELD = 'spec.unseal';

/** Milliseconds for members to start and unseal, and for the operator to process a change. Younger problems are not reported. */
export const GRACE_PERIOD = 60_000;

/** The cluster that advice is about, with what its commands need. */
export interface Subject {
  readonly names: ClusterNames;
  /** Name of the annotation that chooses the first data. */
  readonly choice: string;
  readonly spec: ShownSpec;
  readonly unusableSecrets: readonly UnusableSecret[];
  readonly oldVolumes: readonly OldVolume[];
  /** Audience of the tokens of backups, while their login fails. */
  readonly loginAudience: string | undefined;
  /** Adds the flags that lead to the cluster. */
  readonly kubectl: (command: string) => string;
}

/** The {@link Subject} of a cluster. */
export function adviceSubject({ cluster, typed }: Pick<ClusterState, 'cluster' | 'typed'>): Subject {
  return {
    names: namesOf(cluster),
    choice: choiceAnnotation(cluster.metadata),
    spec: shownSpecOf(cluster),
    unusableSecrets: cluster.status?.unusableSecrets ?? [],
    oldVolumes: cluster.status?.oldVolumes ?? [],
    loginAudience: cluster.status?.backup?.loginAudience,
    kubectl: (command) => kubectlCommand({ typed }, command),
  };
}
