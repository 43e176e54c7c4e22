import * as z from 'zod';
import type { Finding } from '../../api/condition.ts';
import { Failure } from '../../base/failure.ts';
import { sleep } from '../../base/time.ts';
import { addressOf } from '../../model/names.ts';
import { readStates } from '../../openbao/leader.ts';
import type { ClusterAccess, StandIn } from '../../openbao/node.ts';
import { type Probe, probeServer } from '../../openbao/probe.ts';
import { isRefusedFor } from '../../openbao/refusal.ts';
import { readLagging } from '../../openbao/replication.ts';
import { leaveMarker, type RestoreMarker } from '../../openbao/restore-marker.ts';
import type { ServerState } from '../../openbao/state.ts';
import {
  type Lagging,
  type Mounts,
  type OpenBao,
  type OpenBaoTarget,
  type Repair,
  type Replication,
  type SendToLeader,
  stateOfMember,
} from '../model/openbao.ts';
import type { Operator } from '../model/operator.ts';
import { readSealKey } from '../model/secrets.ts';
import { createLogins } from './admin-token.ts';
import { wantedLogin } from './backup-login.ts';
import { createEmergencyToken, maintainEmergencyLogin, tokenWantedSince } from './emergency.ts';
import { ClusterLogins, isLockedOut } from './logins.ts';
import { readMounts } from './mounts.ts';
import { adoptingRequests, identityOf, OPERATOR_ROLE, RESTORE_ROLE } from './operator-login.ts';
import { withPrivilege } from './privileged-sessions.ts';
import { ROTATION_PRIVILEGE, sendAll } from './privileges.ts';
import { readPeers } from './raft.ts';
import { renewRecoveryLogin } from './renew-recovery.ts';

/** The OpenBao of a cluster, over the network. */
export class OpenBaoClient implements OpenBao {
  readonly #operator: Operator;
  readonly #target: OpenBaoTarget;
  readonly #standIn: StandIn | undefined;
  readonly #logins: ClusterLogins;

  constructor(operator: Operator, target: OpenBaoTarget, standIn?: StandIn) {
    this.#operator = operator;
    this.#target = target;
    this.#standIn = standIn;
    this.#logins = new ClusterLogins(operator, target, standIn);
  }

  withSession<T>(work: (send: SendToLeader) => Promise<T>): Promise<T> {
    return this.#logins.asRole(OPERATOR_ROLE, work);
  }

  async readStates(): Promise<ServerState[]> {
    return readStates(await this.access(), this.#target.signal);
  }

  async probe(member: string): Promise<Probe> {
    const { names, signal } = this.#target;
    return probeServer(await this.access(), addressOf(names, member), signal);
  }

  async findLagging(members: readonly string[]): Promise<Lagging> {
    const { names, signal } = this.#target;
    const addresses = members.map((member) => addressOf(names, member));
    const states = await readLagging({ ...(await this.access()), addresses }, signal);
    const found = members.map((member) => [member, stateOfMember(states, names, member)] as const);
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

  async findBehind(send: SendToLeader, members: readonly string[]): Promise<string[]> {
    const healthy = members.length < 2 ? members : await readHealthy(send);
    const suspects = members.filter((member) => !healthy.includes(member));
    if (suspects.length === 0) return [];
    // Autopilot also finds members unhealthy whose heartbeats are of another version.
    const lagging = await this.findLagging(members);
    return suspects.filter((member) => lagging.has(member));
  }

  readMounts(): Promise<Mounts> {
    return this.withSession(readMounts);
  }

  async knowsOperator(): Promise<boolean> {
    const nothing = (): Promise<void> => Promise.resolve();
    const refused = await refusalOf(this.withSession(nothing));
    if (refused === undefined) return true;
    if (isRefusedFor(refused, 'no-such-role')) return false;
    // A missing login refuses every role with the same message; an existing one reports the missing role.
    const unknown = await refusalOf(this.#logins.asRole('nobody', nothing));
    if (isRefusedFor(unknown, 'no-such-role')) throw refused;
    return false;
  }

  async knowsSealKey(): Promise<boolean> {
    try {
      const sealKey = await readSealKey(this.#target);
      return await this.#logins.asRecovery(() => Promise.resolve(true), sealKey === undefined ? [] : [sealKey]);
    } catch (error) {
      this.#target.signal.throwIfAborted();
      if (!(error instanceof Failure)) throw error;
      return false;
    }
  }

  createRestoreToken(): Promise<RestoreMarker> {
    return this.#logins.atLeader(async (leader) => {
      const { signal } = this.#target;
      const { token } = await this.#logins.logIn(leader, RESTORE_ROLE, signal);
      const marker = await leaveMarker(leader, token, signal);
      if (marker !== undefined) return marker;
      throw new Failure('server-forbidden', `${leader.address}: role ${RESTORE_ROLE} cannot write its restore marker`);
    });
  }

  async revokeToken(token: string): Promise<void> {
    await this.#logins.atLeader((leader) => leader.request('POST', 'auth/token/revoke-self', { token }));
  }

  async regainAccess(): Promise<void> {
    if (await this.useAdminToken()) return;
    const requests = adoptingRequests(await this.#logins.identity());
    await this.#logins.asRecovery((send) => sendAll(send, requests));
  }

  async useAdminToken({ since, replacesBackupLogin = false }: Repair = {}): Promise<boolean> {
    if (since !== undefined && !(await this.#logins.hasAdminToken(since))) return false;
    return this.#logins.asAdministrator(async (send) => {
      const { tokenIssuer, settings, maintenanceSchedule } = this.#operator;
      const { cluster, names, spec, signal } = this.#target;
      const issuer = await tokenIssuer.read(names.namespace, signal);
      await createLogins(send, {
        operator: identityOf({ operator: this.#operator, names }, issuer),
        sealKey: await readSealKey(this.#target),
        backups: wantedLogin(this.#target, settings.audience),
        replacesBackupLogin,
        spec,
        issuer,
      });
      // It remembers which rights the operator lacked.
      maintenanceSchedule.forget(cluster.metadata);
    });
  }

  withRotationSession<T>(work: (send: SendToLeader) => Promise<T>): Promise<T> {
    return withPrivilege(this.#logins, ROTATION_PRIVILEGE, work);
  }

  renewRecoveryLogin(sealKey: Buffer): Promise<void> {
    return renewRecoveryLogin(this.#logins, sealKey);
  }

  createEmergencyToken(user: string, announce: () => Promise<void>): Promise<string> {
    return createEmergencyToken(this.#logins, user, announce);
  }

  maintainEmergencyLogin(send: SendToLeader): Promise<Finding> {
    return maintainEmergencyLogin(this.#logins, send, async () => {
      const since = tokenWantedSince(this.#target.cluster);
      return since !== undefined && this.#logins.hasAdminToken(since);
    });
  }

  access(): Promise<ClusterAccess> {
    return this.#logins.access();
  }

  wait(milliseconds: number): Promise<void> {
    return (this.#standIn?.sleep ?? sleep)(milliseconds, this.#target.signal);
  }
}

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

const autopilotSchema = z.object({
  data: z.object({ servers: z.record(z.string(), z.object({ healthy: z.boolean().default(false) })) }),
});

/** Members that autopilot reports as healthy. */
async function readHealthy(send: SendToLeader): Promise<string[]> {
  const response = autopilotSchema.safeParse(await send('GET', 'sys/storage/raft/autopilot/state'));
  return Object.entries(response.data?.data.servers ?? {})
    .filter(([, { healthy }]) => healthy)
    .map(([id]) => id);
}
