import { Failure } from '../../../base/failure.ts';
import { withLeader } from '../../../openbao/leader.ts';
import { verifyToken } from '../../../openbao/token.ts';
import type { RestoreInput } from './restore.ts';

/**
 * Whether the token that made a restore is valid in the restored data. It never rejects.
 * @returns undefined without a clear response, and for any other login: trying that could use up a secret ID, or lock a
 * user out
 */
export async function isTokenValid({
  cluster,
  credentials,
  signal,
}: Pick<RestoreInput, 'cluster' | 'credentials' | 'signal'>): Promise<boolean | undefined> {
  try {
    const given = credentials();
    if (given.kind !== 'token' || given.token === '') return undefined;
    await withLeader(cluster, { timeout: 0, signal }, (leader) => verifyToken(leader, given, signal));
    return true;
  } catch (error) {
    return error instanceof Failure && error.code === 'login-refused' ? false : undefined;
  }
}
