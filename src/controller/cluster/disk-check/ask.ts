/** Asks the servers what their disks came with. */
import type { DiskCheck } from '../../../api/cluster/disk-check.ts';
import { Failure } from '../../../base/failure.ts';
import { memberNames } from '../../../model/names.ts';
import type { ClusterContext } from '../../model/context.ts';
import { stateOfMember } from '../../model/openbao.ts';
import { claimOf } from '../../model/volumes.ts';
import { wasSetUpFor } from '../../openbao/set-up-mark.ts';
import { readMembers } from '../observe.ts';

/** The responses of the members. */
export interface Asked {
  readonly check: DiskCheck;
  /** How many members have responded, with or without data. */
  readonly responses: number;
}

/**
 * Adds what the members report to a check. From the first leader on the check stays as it is: a leader writes entries
 * of its own, and so does each login of the operator.
 */
export async function askDisks(ctx: ClusterContext, check: DiskCheck): Promise<Asked> {
  const { operator, names, openbao } = ctx;
  if (check.hasLed === true || !readMembers(ctx).some(({ serves }) => serves)) return { check, responses: 0 };
  const states = await openbao.readStates();
  const responses = memberNames(names.members).flatMap((member) => {
    const state = stateOfMember(states, names, member);
    const claim = claimOf(operator, names, member)?.metadata.uid;
    return state === undefined || state.role === 'unknown' || claim === undefined ? [] : { ...state, claim };
  });
  const withData = responses
    .flatMap(({ appliedIndex, ...rest }) => (appliedIndex ? { ...rest, appliedIndex } : []))
    .toSorted((a, b) => b.appliedIndex - a.appliedIndex);
  const [newest] = withData;
  if (newest === undefined) return { check, responses: responses.length };
  return {
    responses: responses.length,
    check: {
      ...check,
      since: check.since ?? operator.now().toISOString(),
      claims: withData.map(({ claim }) => claim).sort(),
      raftIndex: newest.appliedIndex,
      clusterId: newest.clusterId,
      hasLed: withData.some(({ role }) => role === 'active') || undefined,
    },
  };
}

/** Whether this OpenBaoCluster has initialized the data that its leader has. False if the operator cannot log in. */
export async function hasOwnData({ openbao, cluster }: ClusterContext): Promise<boolean> {
  try {
    return await openbao.withSession((send) => wasSetUpFor(send, cluster));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return false;
  }
}
