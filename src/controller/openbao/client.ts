import * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import { isAboutCertificate } from '../../base/network.ts';
import { sleep } from '../../base/time.ts';
import { readLagging } from '../../openbao/replication.ts';
import { readStates, withLeader } from '../../openbao/leader.ts';
import { login, type Session } from '../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode, StandIn } from '../../openbao/node.ts';
import type { ServerState } from '../../openbao/state.ts';
import { Secret } from '../../kube/kinds.ts';
import { textIn } from '../../kube/secret-value.ts';
import { leaveMarker, type RestoreMarker } from '../../openbao/restore-marker.ts';
import { addressOf } from '../../model/names.ts';
import type { Lagging, OpenBao, OpenBaoTarget, Replication, Send } from '../model/openbao.ts';
import type { Operator } from '../model/operator.ts';
import { readExternalAccess } from '../model/external-access.ts';
import { readCa, readSealKey } from '../model/secrets.ts';
import { aboutAdminToken, ADMIN_TOKEN, adminTokenHint, adminTokenRef, createLogins } from './admin-token.ts';
import {
  adoptingRequests,
  identityOf,
  loginAudience,
  OPERATOR_MOUNT,
  OPERATOR_ROLE,
  RECOVERY_MOUNT,
  RECOVERY_ROLE,
  recoveryKey,
  recoveryToken,
  RESTORE_ROLE,
} from './operator-login.ts';
import { readPeers } from './raft.ts';

/** Milliseconds for each request. A cluster that takes longer is tried again later. */
const REQUEST_TIMEOUT = 10_000;
/** Milliseconds for a whole session. Other clusters wait for their turn meanwhile. */
const SESSION_TIMEOUT = 120_000;
/** Lifetime of the login token in seconds: the minimum that Kubernetes allows. */
const TOKEN_LIFE = 600;

/** The OpenBao of a cluster, over the network. */
export class OpenBaoClient implements OpenBao {
  readonly #operator: Operator;
  readonly #target: OpenBaoTarget;
  readonly #standIn: StandIn | undefined;

  constructor(operator: Operator, target: OpenBaoTarget, standIn?: StandIn) {
    this.#operator = operator;
    this.#target = target;
    this.#standIn = standIn;
  }

  withSession<T>(work: (send: Send) => Promise<T>): Promise<T> {
    return this.#withSessionAs(OPERATOR_ROLE, work);
  }

  async readStates(): Promise<ServerState[]> {
    return readStates(await this.access(), this.#target.signal);
  }

  async findLagging(members: readonly string[]): Promise<Lagging> {
    const { names, signal } = this.#target;
    const addresses = members.map((member) => addressOf(names, member));
    const states = await readLagging({ ...(await this.access()), addresses }, signal);
    const stateOf = (member: string): ServerState | undefined =>
      states.find(({ address }) => address.startsWith(addressOf(names, member)));
    const found = members.map((member) => [member, stateOf(member)] as const);
    return new Map(found.filter((one): one is [string, ServerState] => one[1] !== undefined));
  }

  async readReplication(lagging: Lagging): Promise<Replication> {
    const unclear = [...lagging].filter(([, { failure }]) => failure !== undefined);
    try {
      return await this.withSession(async (send) => {
        const peers = await readPeers(send);
        const healthy = unclear.length === 0 ? [] : await readHealthy(send);
        const isBehind = ([member, { failure }]: [string, ServerState]): boolean =>
          failure === undefined || !healthy.includes(member);
        return { lagging: new Map([...lagging].filter(isBehind)), peers };
      });
    } catch (error) {
      const failures = [error, ...unclear.map(([, { failure }]) => failure)];
      const refusal = failures.find(isLockedOut);
      if (refusal === undefined) throw error;
      return { lagging, refusal };
    }
  }

  async knowsOperator(): Promise<boolean> {
    const nothing = (): Promise<void> => Promise.resolve();
    const refused = await refusalOf(this.withSession(nothing));
    if (refused === undefined) return true;
    if (NO_ROLE.test(refused.message)) return false;
    // A missing login refuses every role with the same message; an existing one reports the missing role.
    const unknown = await refusalOf(this.#withSessionAs('nobody', nothing));
    if (unknown !== undefined && NO_ROLE.test(unknown.message)) throw refused;
    return false;
  }

  async knowsSealKey(): Promise<boolean> {
    try {
      return await this.#atLeader(async (leader) => {
        await (await this.#logInBySealKey(leader)).end();
        return true;
      });
    } catch (error) {
      this.#target.signal.throwIfAborted();
      if (!(error instanceof Failure)) throw error;
      return false;
    }
  }

  createRestoreToken(): Promise<RestoreMarker> {
    return this.#atLeader(async (leader) => {
      const { signal } = this.#target;
      const { token } = await this.#logIn(leader, RESTORE_ROLE, signal);
      const marker = await leaveMarker(leader, token, signal);
      if (marker !== undefined) return marker;
      throw new Failure(
        'server-forbidden',
        `${leader.address}: role ${RESTORE_ROLE} cannot write its restore marker`,
      );
    });
  }

  async revokeToken(token: string): Promise<void> {
    await this.#atLeader((leader) => leader.request('POST', 'auth/token/revoke-self', { token }));
  }

  async regainAccess(): Promise<void> {
    if (await this.useAdminToken()) return;
    await this.#atLeader(async (leader) => {
      const [operator, { names, signal }] = [this.#operator, this.#target];
      const session = await this.#logInBySealKey(leader);
      try {
        const send = sendWith(leader, session.token, signal);
        const issuer = await operator.tokenIssuer.read(names.namespace, signal);
        const requests = adoptingRequests(identityOf({ operator, names }, issuer));
        for (const { path, data } of requests) await send('POST', path, data);
      } finally {
        await session.end();
      }
    });
  }

  async useAdminToken(): Promise<boolean> {
    const operator = this.#operator;
    const { names, spec, signal } = this.#target;
    const secret = await operator.client.get(Secret, adminTokenRef(names), signal);
    const token = secret && textIn(secret, ADMIN_TOKEN);
    if (secret === undefined || token === undefined) return false;
    const issuer = await operator.tokenIssuer.read(names.namespace, signal);
    const { jwtAuthRole, authPath = 'jwt' } = spec.backup ?? {};
    const role = authPath === 'jwt' ? jwtAuthRole : undefined;
    const { audience } = operator.settings;
    const plan = {
      operator: identityOf({ operator, names }, issuer),
      sealKey: await readSealKey(this.#target),
      backups:
        role === undefined
          ? undefined
          : { role, audience, namespace: names.namespace, account: names.backupAccount },
      issuer,
    };
    try {
      await this.#atLeader(async (leader) => {
        const session = await login(leader, { kind: 'token', token: token.trim() }, signal);
        await createLogins(sendWith(leader, session.token, signal), plan);
      });
    } catch (error) {
      throw isLockedOut(error) ? aboutAdminToken(error, names) : error;
    }
    await operator.client.delete(Secret, secret.metadata, { uid: secret.metadata.uid }, signal);
    return true;
  }

  async access(): Promise<ClusterAccess> {
    const { addresses } = this.#target;
    const ca = await readCa(this.#target);
    return {
      addresses,
      timeout: REQUEST_TIMEOUT,
      ...(await readExternalAccess(this.#target)),
      ...(ca !== undefined && { ca }),
      ...(this.#standIn && { standIn: this.#standIn }),
    };
  }

  wait(milliseconds: number): Promise<void> {
    return (this.#standIn?.sleep ?? sleep)(milliseconds, this.#target.signal);
  }

  async #withSessionAs<T>(role: string, work: (send: Send) => Promise<T>): Promise<T> {
    const { names, signal: stopped } = this.#target;
    const end = AbortSignal.timeout(SESSION_TIMEOUT);
    const signal = AbortSignal.any([stopped, end]);
    try {
      return await this.#atLeader(async (leader) => {
        const { token } = await this.#logIn(leader, role, signal);
        const send = sendWith(leader, token, signal);
        try {
          return await work(send);
        } finally {
          await this.#revoke(send);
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
   * Revokes the operator's token when its work is done. In clusters of earlier releases, its policy does not allow that, and it may not
   * change policies: there the token expires after ten minutes, and the audit log is spared a refusal for each of them.
   */
  async #revoke(send: Send): Promise<void> {
    const { uid } = this.#target.cluster.metadata;
    const { expiring } = this.#operator.maintenanceSchedule;
    if (expiring.has(uid)) return;
    try {
      await send('POST', 'auth/token/revoke-self');
    } catch (error) {
      if (error instanceof Failure && error.code === 'server-forbidden') expiring.add(uid);
    }
  }

  async #atLeader<T>(
    work: (leader: OpenBaoNode) => Promise<T>,
    signal: AbortSignal = this.#target.signal,
  ): Promise<T> {
    return withLeader(await this.access(), { timeout: 0, signal }, work);
  }

  async #logIn(leader: OpenBaoNode, role: string, signal: AbortSignal): Promise<Session> {
    const { client, settings } = this.#operator;
    const account = { namespace: settings.namespace, name: settings.loginAccount };
    const wanted = { audience: loginAudience(this.#target.names), seconds: TOKEN_LIFE };
    const jwt = await client.createToken(account, wanted, signal);
    try {
      return await login(leader, { kind: 'jwt', mount: OPERATOR_MOUNT, role, jwt }, signal);
    } catch (error) {
      if (!(error instanceof Failure) || error.code !== 'login-refused') throw error;
      // The usual hints for a refused login are about the roles of JWT methods.
      const hint = adminTokenHint(this.#target.names);
      throw new Failure(error.code, error.message, { cause: error, hint });
    }
  }

  async #logInBySealKey(leader: OpenBaoNode): Promise<Session> {
    const operator = this.#operator;
    const sealKey = await readSealKey(this.#target);
    if (sealKey === undefined)
      throw new Failure('login-refused', 'the seal key is not stored in this Kubernetes cluster');
    const jwt = recoveryToken(recoveryKey(sealKey), operator.now());
    const { signal } = this.#target;
    return login(leader, { kind: 'jwt', mount: RECOVERY_MOUNT, role: RECOVERY_ROLE, jwt }, signal);
  }
}

function sendWith(leader: OpenBaoNode, token: string, signal: AbortSignal): Send {
  return (method, path, body, query) =>
    leader.request(method, path, { token, signal, query, ...(body && { body }) });
}

const NO_ROLE = /invalid role name/i;

/** The failure of a login that was refused; undefined for one that was not. */
async function refusalOf(attempt: Promise<void>): Promise<Failure | undefined> {
  try {
    await attempt;
    return undefined;
  } catch (error) {
    if (error instanceof Failure && error.code === 'login-refused') return error;
    throw error;
  }
}

/** The failures from a cluster that this operator did not set up. */
const REFUSALS: ReadonlySet<string> = new Set(['login-refused', 'server-forbidden']);

function isLockedOut(error: unknown): error is Failure {
  return error instanceof Failure && (REFUSALS.has(error.code) || isAboutCertificate(error));
}

const autopilotSchema = z.object({
  data: z.object({ servers: z.record(z.string(), z.object({ healthy: z.boolean().default(false) })) }),
});

/** Members that autopilot reports as healthy. */
async function readHealthy(send: Send): Promise<string[]> {
  const response = autopilotSchema.safeParse(await send('GET', 'sys/storage/raft/autopilot/state'));
  return Object.entries(response.data?.data.servers ?? {})
    .filter(([, { healthy }]) => healthy)
    .map(([id]) => id);
}
