import { asFailure, Failure } from '../../base/failure.ts';
import { Secret } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import {
  decodeRequest,
  EMERGENCY_MINUTES,
  EMERGENCY_REQUEST,
  type EmergencyRequest,
  type EmergencyResponse,
  encodeResponse,
  encryptToken,
  refuseEmergencyLogin,
  REQUEST_LIFE_MS,
  requireOwnResponse,
  responseIn,
  responseRef,
} from '../../model/emergency-login.ts';
import { labelsOf } from '../../model/names.ts';
import type { ClusterContext } from '../model/context.ts';
import { writeSecret } from './write-secret.ts';

/**
 * Responds to a request of `kubectl openbao login --emergency`, once. It does so in every mode, also for a paused or
 * stalled cluster, and its failures stop nothing else.
 */
export async function serveEmergencyLogin(ctx: ClusterContext): Promise<void> {
  const { operator, cluster, signal } = ctx;
  const text = cluster.metadata.annotations?.[EMERGENCY_REQUEST] ?? '';
  const request = decodeRequest(text);
  // External servers must never see the operator's token.
  if (request?.uid !== cluster.metadata.uid || ctx.spec.external !== undefined) return;
  if (Math.abs(operator.now().getTime() - request.time.getTime()) > REQUEST_LIFE_MS) return;
  try {
    if (await isOpen(ctx, text)) await writeResponse(ctx, text, await respond(ctx, request));
  } catch (error) {
    signal.throwIfAborted();
    operator.log.warn({ err: error, cluster: cluster.metadata.name }, 'cannot respond to an emergency login');
  }
}

/**
 * Whether a request still waits for its response. The plugin removes its request and then the response, so they are
 * read in the other order, and not from the cache.
 */
async function isOpen({ operator, cluster, signal }: ClusterContext, text: string): Promise<boolean> {
  const secret = await operator.client.get(Secret, responseRef(cluster), signal);
  if (responseIn(secret, text) !== undefined) return false;
  requireOwnResponse(cluster, secret);
  const now = await operator.client.get(OpenBaoClusters, cluster.metadata, signal);
  return now?.metadata.annotations?.[EMERGENCY_REQUEST] === text;
}

async function respond(ctx: ClusterContext, request: EmergencyRequest): Promise<EmergencyResponse> {
  const { operator, cluster, openbao, signal } = ctx;
  const user = describeUser(request, operator.settings.verifiesUsers === true);
  const event = { type: 'Warning', action: 'LogIn' } as const;
  const announce = async (): Promise<void> => {
    const note = `An administrator's token for ${EMERGENCY_MINUTES} minutes goes to ${user}`;
    try {
      await operator.events.write(cluster, { ...event, reason: 'EmergencyLogin', note }, signal);
    } catch (error) {
      const { code, message } = asFailure(error);
      throw new Failure(code, `the operator cannot record the event, and so gives no token: ${message}`, {
        cause: error,
        hint: 'Check the quota of events in the namespace, and the permissions of the operator.',
      });
    }
  };
  try {
    refuseEmergencyLogin(cluster);
    const token = await openbao.createEmergencyToken(user, announce);
    return { encryptedToken: encryptToken(token, request.publicKey) };
  } catch (error) {
    signal.throwIfAborted();
    const { code, message, hint } = asFailure(error);
    const note = `No token for ${user}: ${message}`;
    operator.events.record(cluster, { ...event, reason: 'EmergencyLoginRefused', note });
    return { code, message, hint };
  }
}

/** Describes who has made a request. Without the chart's admission policy, a request can name any user. */
function describeUser({ user }: EmergencyRequest, isVerified: boolean): string {
  if (user === '') return 'an unknown user';
  const name = JSON.stringify(user.slice(0, 500));
  return isVerified ? `Kubernetes user ${name}` : `an unverified user who claims to be ${name}`;
}

async function writeResponse(ctx: ClusterContext, text: string, response: EmergencyResponse): Promise<void> {
  const { cluster, secrets } = ctx;
  const { apiVersion, kind } = OpenBaoClusters;
  const { name, uid } = cluster.metadata;
  const metadata = {
    ...responseRef(cluster),
    labels: labelsOf(name, 'server'),
    ownerReferences: [{ apiVersion, kind, name, uid }],
  };
  const there = await secrets.reload(metadata.name);
  requireOwnResponse(cluster, there);
  await writeSecret(ctx, there, { metadata, stringData: encodeResponse(text, response) });
}
