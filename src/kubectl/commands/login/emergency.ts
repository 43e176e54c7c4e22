import { generateKeyPairSync } from 'node:crypto';
import * as z from 'zod';
import { action, commandOf } from '../../../advice/actions.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { Failure } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { Secret } from '../../../kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import {
  decryptToken,
  EMERGENCY_REQUEST,
  type EmergencyResponse,
  encodeRequest,
  KEY_BITS,
  refuseEmergencyLogin,
  requireOwnResponse,
  responseIn,
  responseRef,
} from '../../../model/emergency-login.ts';
import { type Access } from '../../connection/access.ts';
import type { CommandProgress } from '../../jobs/wait-for-job.ts';

/** What `kubectl auth whoami` creates. */
const SelfSubjectReview: Kind<KubeObject> = {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'SelfSubjectReview',
  plural: 'selfsubjectreviews',
  namespaced: false,
};

const reviewSchema = z.object({ status: z.object({ userInfo: z.object({ username: z.string() }) }) });

/**
 * Milliseconds between two checks for the response, and their number: a reconcile that is under way may take two
 * minutes.
 */
const WAITING = { interval: 500, polls: 300 };
/** The check after which the user learns what takes the time. */
const SLOW_POLL = 10;

/**
 * Checks what can be known before a request, which leaves an event.
 * @throws {Failure} `config` if the login is switched off, `kubernetes-refused` if the user may not read the response
 */
export async function checkEmergencyLogin({ client }: Access, cluster: Stored<OpenBaoCluster>): Promise<void> {
  refuseEmergencyLogin(cluster);
  requireOwnResponse(cluster, await client.get(Secret, responseRef(cluster)).catch(explainRefusal));
}

/**
 * Requests an administrator's token from the operator. The key that decrypts it never leaves this process.
 * @throws {Failure} that of the operator, or `kubernetes-refused`
 */
export async function requestEmergencyToken(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  progress: CommandProgress,
  waiting = WAITING,
): Promise<string> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: KEY_BITS });
  const user = await whoAmI(access);
  const request = encodeRequest({ uid: cluster.metadata.uid, time: new Date(), publicKey, user });
  const patch = { metadata: { annotations: { [EMERGENCY_REQUEST]: request } } };
  await access.client.patch(OpenBaoClusters, cluster.metadata, patch).catch(explainRefusal);
  try {
    const response = await untilResponse(access, cluster, request, { ...progress, ...waiting });
    if ('encryptedToken' in response) return decryptToken(response.encryptedToken, privateKey);
    throw new Failure(response.code, response.message, { hint: response.hint });
  } finally {
    // What stays is harmless: the request expires, and the response is encrypted.
    await cleanUp(access, cluster, request).catch(() => undefined);
  }
}

async function whoAmI({ client }: Access): Promise<string> {
  try {
    const review = await client.create(SelfSubjectReview, { metadata: { name: 'self' } });
    return reviewSchema.parse(review).status.userInfo.username;
  } catch (error) {
    if (isRefusal(error, 'Forbidden', 'NotFound')) return '';
    throw error;
  }
}

function explainRefusal(error: unknown): never {
  if (!isRefusal(error, 'Forbidden')) throw error;
  throw new Failure('kubernetes-refused', `you may not use the emergency login: ${error.message}`, {
    cause: error,
    hint:
      'It takes patch of the OpenBaoCluster, get of Secrets and Services, and create of pods/portforward, ' +
      'as in the role edit.',
  });
}

async function untilResponse(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  request: string,
  { log, signal, interval, polls }: CommandProgress & typeof WAITING,
): Promise<EmergencyResponse> {
  const { client } = access;
  for (let poll = 1; poll <= polls; poll += 1) {
    await sleep(interval, signal);
    const response = responseIn(await client.get(Secret, responseRef(cluster)), request);
    if (response !== undefined) return response;
    if (requestIn(await client.get(OpenBaoClusters, cluster.metadata)) !== request) {
      throw new Failure('config', `the annotation ${EMERGENCY_REQUEST} was changed before the operator responded`, {
        hint: 'Another user may be logging in at the same time. Try again.',
      });
    }
    if (poll === SLOW_POLL) log('Waiting for the operator');
  }
  throw new Failure('config', 'the operator has not responded to the request for an emergency login', {
    hint:
      'It has to be running, and as new as this plugin, ' +
      'and the clock of this machine has to be within five minutes of its own. ' +
      `See: ${commandOf(action('status', { cluster: cluster.metadata.name }), access.typed)}`,
  });
}

function requestIn(cluster: Stored<OpenBaoCluster> | undefined): string | undefined {
  return cluster?.metadata.annotations?.[EMERGENCY_REQUEST];
}

/**
 * Removes our request and its response, and not those of another user. A request without a response would be served
 * again.
 */
async function cleanUp(
  { client }: Pick<Access, 'client'>,
  cluster: Stored<OpenBaoCluster>,
  request: string,
): Promise<void> {
  const now = await client.get(OpenBaoClusters, cluster.metadata);
  if (now === undefined || requestIn(now) !== request) return;
  const metadata = {
    resourceVersion: now.metadata.resourceVersion,
    annotations: { [EMERGENCY_REQUEST]: null },
  };
  try {
    await client.patch(OpenBaoClusters, cluster.metadata, { metadata });
  } catch (error) {
    // The operator may just have written the status.
    if (isRefusal(error, 'Conflict')) return cleanUp({ client }, cluster, request);
    throw error;
  }
  const secret = await client.get(Secret, responseRef(cluster));
  if (secret !== undefined && responseIn(secret, request) !== undefined)
    await client.delete(Secret, secret.metadata, { uid: secret.metadata.uid });
}
