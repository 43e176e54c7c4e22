import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { Failure } from '../../base/failure.ts';
import { isAboutCertificate } from '../../base/network.ts';
import { Secret } from '../../kube/kinds.ts';
import { textIn } from '../../kube/secret-value.ts';
import { ADMIN_TOKEN } from '../../model/administrator.ts';
import type { ClusterNames } from '../../model/names.ts';
import { withLeader } from '../../openbao/leader.ts';
import { login, type Session } from '../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode, StandIn } from '../../openbao/node.ts';
import { recoveryKey } from '../../seal-keys/recovery-key.ts';
import { readExternalAccess } from '../model/external-access.ts';
import type { OpenBaoTarget, SendToLeader } from '../model/openbao.ts';
import type { Operator } from '../model/operator.ts';
import { readCa, readSealKey } from '../model/secrets.ts';
import { aboutAdminToken, adminTokenHint, adminTokenRef } from './admin-token.ts';
import {
  identityOf,
  loginAudience,
  OPERATOR_MOUNT,
  OPERATOR_ROLE,
  type OperatorIdentity,
  RECOVERY_MOUNT,
  RECOVERY_ROLE,
  recoveryToken,
} from './operator-login.ts';
import { type Logins, REFUSALS } from './privileged-sessions.ts';

/** Milliseconds for each request. A cluster that takes longer is tried again later. */
const REQUEST_TIMEOUT_MS = 10_000;
/** Milliseconds for a whole session. Other clusters wait for their turn meanwhile. */
const SESSION_TIMEOUT_MS = 120_000;
/** Lifetime of the login token in seconds: the minimum that Kubernetes allows. */
const TOKEN_LIFE_SECONDS = 600;

/** How the operator reaches a cluster, and logs in to it. */
export class ClusterLogins implements Logins {
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
  readonly #operator: Operator;
  readonly #target: OpenBaoTarget;
  readonly #standIn: StandIn | undefined;

  constructor(operator: Operator, target: OpenBaoTarget, standIn: StandIn | undefined) {
    this.names = target.names;
    this.spec = target.spec;
    this.#operator = operator;
    this.#target = target;
    this.#standIn = standIn;
  }

  now(): Date {
    return this.#operator.now();
  }

  async identity(): Promise<OperatorIdentity> {
    const operator = this.#operator;
    const { names, signal } = this.#target;
    return identityOf({ operator, names }, await operator.tokenIssuer.read(names.namespace, signal));
  }

  /** Addresses and CA of the members. */
  async access(): Promise<ClusterAccess> {
    const { addresses } = this.#target;
    const ca = await readCa(this.#target);
    return {
      addresses,
      timeout: REQUEST_TIMEOUT_MS,
      ...(await readExternalAccess(this.#target)),
      ...(ca !== undefined && { ca }),
      ...(this.#standIn && { standIn: this.#standIn }),
    };
  }

  /** Logs in at the leader, and out again when `work` is done. */
  async asRole<T>(role: string, work: (send: SendToLeader) => Promise<T>): Promise<T> {
    const { names, signal: stopped } = this.#target;
    const end = AbortSignal.timeout(SESSION_TIMEOUT_MS);
    const signal = AbortSignal.any([stopped, end]);
    try {
      return await this.atLeader(async (leader) => {
        const session = await this.logIn(leader, role, signal);
        const send = sendWith(leader, session.token, signal);
        try {
          return await work(send);
        } finally {
          await (role === OPERATOR_ROLE ? this.#revoke(send) : session.end());
        }
      }, signal);
    } catch (error) {
      stopped.throwIfAborted();
      if (!end.aborted) throw error;
      throw new Failure(
        'server-unreachable',
        `${names.cluster}: OpenBao did not respond to all requests within two minutes`,
      );
    }
  }

  /**
   * Revokes the operator's token when its work is done. In clusters of earlier releases, its policy does not allow
   * that, and it may not change policies: there the token expires after ten minutes, and the audit log is spared a
   * refusal for each of them.
   */
  async #revoke(send: SendToLeader): Promise<void> {
    const { uid } = this.#target.cluster.metadata;
    const { expiring } = this.#operator.maintenanceSchedule;
    if (expiring.has(uid)) return;
    try {
      await send('POST', 'auth/token/revoke-self');
    } catch (error) {
      if (error instanceof Failure && error.code === 'server-forbidden') expiring.add(uid);
    }
  }

  /** Finds the leader for `work`. */
  async atLeader<T>(work: (leader: OpenBaoNode) => Promise<T>, signal: AbortSignal = this.#target.signal): Promise<T> {
    return withLeader(await this.access(), { timeout: 0, signal }, work);
  }

  /** Logs in with a token of Kubernetes. The caller ends the session. */
  async logIn(leader: OpenBaoNode, role: string, signal: AbortSignal): Promise<Session> {
    const { client, settings } = this.#operator;
    const account = { namespace: settings.namespace, name: settings.loginAccount };
    const wanted = { audience: loginAudience(this.#target.names), seconds: TOKEN_LIFE_SECONDS };
    const jwt = await client.createToken(account, wanted, signal);
    try {
      return await login(leader, { kind: 'jwt', mount: OPERATOR_MOUNT, role, jwt, isPlainJwt: true }, signal);
    } catch (error) {
      if (!(error instanceof Failure) || error.code !== 'login-refused') throw error;
      // The usual hints for a refused login are about the roles of JWT methods.
      const hint = adminTokenHint(this.#target.names);
      throw error.with({ cause: error, hint });
    }
  }

  /**
   * @param sealKeys default: all in the Secret. During a rotation and after a restore, the data may accept an older one
   */
  async asRecovery<T>(work: (send: SendToLeader) => Promise<T>, sealKeys?: readonly Buffer[]): Promise<T> {
    const keys = sealKeys ?? (await this.#sealKeys());
    return this.atLeader(async (leader) => {
      const session = await this.#logInBySealKey(leader, keys);
      return work(sendWith(leader, session.token, this.#target.signal)).finally(() => session.end());
    });
  }

  async asAdministrator(work: (send: SendToLeader) => Promise<void>): Promise<boolean> {
    const { client } = this.#operator;
    const { names, signal } = this.#target;
    const secret = await client.get(Secret, adminTokenRef(names), signal);
    const token = secret && textIn(secret, ADMIN_TOKEN);
    if (secret === undefined || token === undefined) return false;
    try {
      await this.atLeader(async (leader) => {
        const session = await login(leader, { kind: 'token', token: token.trim() }, signal);
        await work(sendWith(leader, session.token, signal));
      });
    } catch (error) {
      throw isLockedOut(error) ? aboutAdminToken(error, names) : error;
    }
    await client.delete(Secret, secret.metadata, { uid: secret.metadata.uid }, signal);
    return true;
  }

  /** Whether the Secret for an administrator's token was created since then. An older one may be the user's own. */
  async hasAdminToken(since: Date): Promise<boolean> {
    const { names, signal } = this.#target;
    const secret = await this.#operator.client.get(Secret, adminTokenRef(names), signal);
    // Kubernetes stores whole seconds.
    return secret !== undefined && Date.parse(secret.metadata.creationTimestamp) > since.getTime() - 1_000;
  }

  /** The static seal keys in the Secret, the current one first. */
  async #sealKeys(): Promise<Buffer[]> {
    const current = await readSealKey(this.#target);
    if (current === undefined) return [];
    const secret = await this.#target.secrets.get(this.names.unsealKey);
    const all = Object.values(secret?.data ?? {}).map((key) => Buffer.from(key, 'base64'));
    return [current, ...all.filter((key) => key.length > 0 && !key.equals(current))];
  }

  async #logInBySealKey(leader: OpenBaoNode, [sealKey, ...others]: readonly Buffer[]): Promise<Session> {
    if (sealKey === undefined)
      throw new Failure('login-refused', 'the seal key is not stored in this Kubernetes cluster');
    const jwt = recoveryToken(recoveryKey(sealKey), this.now());
    try {
      const { signal } = this.#target;
      return await login(
        leader,
        { kind: 'jwt', mount: RECOVERY_MOUNT, role: RECOVERY_ROLE, jwt, isPlainJwt: true },
        signal,
      );
    } catch (error) {
      if (others.length === 0 || !isLockedOut(error)) throw error;
      return this.#logInBySealKey(leader, others);
    }
  }
}

function sendWith(leader: OpenBaoNode, token: string, signal: AbortSignal): SendToLeader {
  return (method, path, body, query) => leader.request(method, path, { token, signal, query, ...(body && { body }) });
}

/** Whether a failure shows that OpenBao does not accept the operator. */
export function isLockedOut(error: unknown): error is Failure {
  return error instanceof Failure && (REFUSALS.includes(error.code) || isAboutCertificate(error));
}
