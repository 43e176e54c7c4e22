import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { Failure } from '../../base/failure.ts';
import type { Stored } from '../../kube/object.ts';
import { ADMIN } from '../../model/administrator.ts';
import type { Access, ReadOnlyClient } from '../connection/access.ts';
import type { CommandProgress } from '../jobs/wait-for-job.ts';
import { loginHint, type SessionLogin } from '../live/session.ts';
import { logIn, NoAdminLogin, readPassword } from './login/token.ts';

/**
 * The login of `kubectl openbao login`, for a user without a token.
 * @returns undefined if the cluster has no Secret with the administrator's password
 */
export async function administratorLogin(
  access: Pick<Access<ReadOnlyClient>, 'client' | 'typed'>,
  cluster: Stored<OpenBaoCluster>,
  progress: CommandProgress,
): Promise<SessionLogin | undefined> {
  const withOwnHint = (error: unknown): never => reword(error, loginHint(access, cluster));
  const password = await readPassword(access, cluster, undefined, progress).catch(withOwnHint);
  if (password === undefined) return undefined;
  return (endpoint) => {
    progress.log(`You have no token: logging in as ${ADMIN.username} with the password in Secret ${password.secret}.`);
    return logIn(endpoint, password, progress.signal).catch(withOwnHint);
  };
}

/**
 * Rethrows a failed login of the administrator with another hint. The hints of `login` name flags that `recover` does
 * not have.
 */
function reword(error: unknown, hint: string): never {
  if (!(error instanceof NoAdminLogin)) throw error;
  throw new Failure(error.code, `you have no token for OpenBao, and ${error.message}`, {
    cause: error,
    hint,
  });
}
