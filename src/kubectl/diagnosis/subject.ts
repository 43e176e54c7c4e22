import type { ClusterState } from '../state/cluster-state.ts';

export type { WordedAdvice as Advice } from '../../advice/advice.ts';

/** The flags that advice is worded with. */
export function adviceSubject({ typed }: Pick<ClusterState, 'typed'>): Pick<ClusterState, 'typed'> {
  return { typed };
}
