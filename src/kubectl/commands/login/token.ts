import * as z from 'zod';
import { commandForUser } from '../../../advice/actions.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { Failure } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { words } from '../../../base/words.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { textIn } from '../../../kube/secret-value.ts';
import { ADMIN, PASSWORD } from '../../../model/administrator.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { namesOf } from '../../../model/names.ts';
import { OpenBaoNode } from '../../../openbao/node.ts';
import { isRefusedFor } from '../../../openbao/refusal.ts';
import { BAO } from '../../../printed/bao.ts';
import type { Access, ReadOnlyClient } from '../../connection/access.ts';
import type { CommandProgress } from '../../jobs/wait-for-job.ts';
import type { Endpoint } from '../../live/port-forward.ts';

/** Milliseconds for the login. */
const TIMEOUT_MS = 30_000;
/**
 * Milliseconds between two looks for a Secret that the operator is about to recreate, and their number. The operator
 * checks once a minute.
 */
const POLL_INTERVAL_MS = 2_000;
const POLLS = 45;

/** Milliseconds before each further login with a new password. OpenBao locks a user out after five failures. */
const RETRY_DELAYS_MS = [5_000, 15_000];

const WITHOUT_TOKEN =
  `To log in yourself, add --connect-only and run ${BAO.logIn()}. ` +
  'If no administrator can, add --emergency instead.';

/** The administrator's password cannot be used. The hint names flags of `login`. */
export class NoAdminLogin extends Failure {}

/** The password is right, and OpenBao asks for a second factor. */
export class NeedsMfa extends NoAdminLogin {}

/** A password, and the Secret that it is from. */
export interface Password {
  readonly secret: string;
  readonly value: string;
  /** Whether the operator has just generated it, so that OpenBao may not have it yet. */
  readonly isNew?: boolean;
}

/**
 * The administrator's password.
 * @param named the Secret to use instead of the cluster's own
 * @returns undefined if the cluster has no such Secret, and needs none
 * @throws {Failure} `config` if a Secret that is needed is missing or has no password
 */
export async function readPassword(
  access: Pick<Access<ReadOnlyClient>, 'client'>,
  cluster: Stored<OpenBaoCluster>,
  named: string | undefined,
  progress: CommandProgress,
): Promise<Password | undefined> {
  const { namespace, admin } = namesOf(cluster);
  const name = named ?? admin;
  const found = await access.client.get(Secret, { namespace, name }).catch((error: unknown) => {
    if (!isRefusal(error, 'Forbidden')) throw error;
    const message = `Secret ${name}: you may not read the password of the administrator`;
    throw new NoAdminLogin('kubernetes-refused', message, { hint: WITHOUT_TOKEN, cause: error });
  });
  const secret = found ?? (named === undefined ? await untilRecreated(access, cluster, progress) : undefined);
  if (secret === undefined && named === undefined) return undefined;
  const value = secret && textIn(secret, PASSWORD);
  if (value !== undefined) return { secret: name, value, isNew: found === undefined };
  const problem = secret === undefined ? 'does not exist' : `has no ${PASSWORD}`;
  throw new NoAdminLogin('config', `Secret ${name} ${problem}`, { hint: WITHOUT_TOKEN });
}

/** The Secret that the operator creates again; undefined once the administrator has logged in. */
async function untilRecreated(
  { client }: Pick<Access<ReadOnlyClient>, 'client'>,
  cluster: Stored<OpenBaoCluster>,
  { log, signal }: CommandProgress,
): Promise<Stored<Secret> | undefined> {
  if (cluster.status?.awaitsFirstLogin !== true) return undefined;
  const { namespace, admin: name } = namesOf(cluster);
  log(`Secret ${name} is missing: waiting up to a minute for the operator to generate a new password`);
  for (let poll = 0; poll < POLLS; poll += 1) {
    const secret = await client.get(Secret, { namespace, name });
    // OpenBao gets the password a moment after the Secret.
    await sleep(POLL_INTERVAL_MS, signal);
    if (secret !== undefined) return secret;
    const now = await client.get(OpenBaoClusters, cluster.metadata);
    if (now?.status?.awaitsFirstLogin !== true) return undefined;
  }
  const status = commandForUser('status', { cluster: cluster.metadata.name });
  throw new NoAdminLogin('config', `Secret ${name} is missing, and the operator has not created it again`, {
    hint: words`It needs a cluster that is ready and not paused: see ${status}. To log in without it, add --emergency.`,
  });
}

const loginSchema = z.object({ auth: z.object({ client_token: z.string() }) });

/**
 * Logs in as the administrator. Only a new password is tried more than once.
 * @throws {Failure} `login-refused` if the password is not the current one, or is not enough
 */
export async function logIn(
  endpoint: Endpoint,
  password: Password,
  signal: AbortSignal,
  delays: readonly number[] = RETRY_DELAYS_MS,
): Promise<string> {
  for (const delay of password.isNew === true ? delays : []) {
    try {
      return await logInOnce(endpoint, password, signal);
    } catch (error) {
      if (!(error instanceof Failure) || error.code !== 'login-refused' || error instanceof NeedsMfa) throw error;
      await sleep(delay, signal);
    }
  }
  return logInOnce(endpoint, password, signal);
}

async function logInOnce({ address, ca }: Endpoint, password: Password, signal: AbortSignal): Promise<string> {
  const node = new OpenBaoNode({ timeout: TIMEOUT_MS, ...(ca !== undefined && { ca }) }, address);
  try {
    const path = `auth/${ADMIN.mount}/login/${ADMIN.username}`;
    const response = await node.request('POST', path, { body: { password: password.value }, signal });
    const token = loginSchema.parse(response).auth.client_token;
    // OpenBao responds with 200 and an empty token.
    if (token === '') throw new NeedsMfa('login-refused', `OpenBao requires MFA of the user ${ADMIN.username}`);
    return token;
  } catch (error) {
    if (error instanceof NeedsMfa || !(error instanceof Failure) || !isRejected(error)) throw error;
    throw new NoAdminLogin(
      'login-refused',
      `OpenBao refuses the password in Secret ${password.secret}: ${error.message}`,
      {
        cause: error,
        hint:
          'It was changed, or a restore has brought back the password of its backup. ' +
          'For the backup of another cluster, add ' +
          `--secret=<that cluster>-admin. ${WITHOUT_TOKEN}`,
      },
    );
  } finally {
    node.close();
  }
}

/**
 * Whether OpenBao has rejected a login. A wrong password is a bad request. A user who is locked out, or an auth method
 * that is missing, is forbidden.
 */
function isRejected(failure: Failure): boolean {
  return ['server-forbidden', 'login-refused'].includes(failure.code) || isRefusedFor(failure, 'wrong-password');
}
