import { lookup } from 'node:dns/promises';
import type { UnusableSecret } from '../../api/cluster/status.ts';
import { EndpointSlice } from '../../kube/kinds.ts';
import { type Member, observeMembers } from '../../model/members.ts';
import { UNSEAL_KEY_FILE } from '../../model/server-pod.ts';
import type { ServerState } from '../../openbao/state.ts';
import type { SealKeys } from '../../seal-keys/keys.ts';
import { hasPolicies, type networkObjects } from '../manifests/network-policies.ts';
import type { ReadContext } from '../model/context.ts';
import { type ClusterSecrets, readSealKeys } from '../model/secrets.ts';
import { membersLosingVolume } from '../model/volumes.ts';
import { hasGeneratedPassword } from './admin-secret.ts';
import { observeBackups, type ObservedBackups } from './backup/observe.ts';
import { observeCertificates, type ObservedCertificates } from './certificate-status.ts';
import { readServerStates } from './external/servers.ts';
import { checkLeader, type LeaderCheck } from './leader-check.ts';
import { observeLeadership, type ReportedLeaders } from './leader-label.ts';
import { findMajority, type Majority } from './majority.ts';
import { checkMissingPods, type MissingPods } from './missing-pods.ts';
import type { Mode } from './mode.ts';
import { withRaftState } from './quorum.ts';
import { hasData, keptKeyProblem, SealKeyFailure } from './seal-key/secret.ts';
import { checkCertificates } from './served-certificate.ts';
import { observeSetUp, type SetUp } from './set-up.ts';
import { findMountsObstacle } from './upgrade/mounts-obstacle.ts';
import type { CurrentPhase } from './upgrade/phases.ts';

/** Where members reach the API server. */
type KubernetesApi = Parameters<typeof networkObjects>[0]['kubernetes'];

/** Everything that a reconcile has read. */
export interface ClusterObservation extends ObservedServers {
  readonly mode: Mode;
  /** The probe of the leader. Undefined while no member claims to lead. */
  readonly leader: LeaderCheck | undefined;
  /** The seal key and the certificate of the members. Set in the modes that apply the members' objects. */
  readonly secrets: ClusterSecrets | undefined;
  readonly sealKeys: SealKeys;
  readonly unusableSecrets: readonly UnusableSecret[];
  /** Whether profile `Hardened` asks for the administrator's password to be replaced. */
  readonly hasGeneratedPassword: boolean;
  /** The node or zone that has most members, if there is one. */
  readonly majority: Majority | undefined;
  /**
   * The Jobs and Secrets of backups. Undefined without `spec.backup`, and for a paused or stalled cluster that has no
   * data yet.
   */
  readonly backups: ObservedBackups | undefined;
}

interface ObservedServers {
  /** Whether OpenBao is initialized. External servers count as such. */
  readonly isSetUp: boolean;
  /** The members of the active set. Empty with `spec.external`. */
  readonly members: readonly Member[];
  /** The states of the external servers. Set only with `spec.external`. */
  readonly externalServers?: readonly ServerState[];
  /** The certificates of the members. Set only without `spec.external`. */
  readonly certificates?: ObservedCertificates;
  /** Where members reach the API server. Set only if network policies are applied. */
  readonly kubernetesApi?: KubernetesApi | undefined;
  /** What changes of members depend on. Set only in the mode `running`. */
  readonly running?: ObservedRunning;
}

/** What changes of members depend on. */
export interface ObservedRunning {
  readonly secrets: ClusterSecrets;
  readonly setUp: SetUp;
  readonly leadership: ReportedLeaders;
  readonly missingPods: MissingPods;
  /** Why the disks do not open. It stops nothing, since members have to be replaced once the key is there. */
  readonly keyProblem: string | undefined;
  /** Why the mounts in OpenBao do not allow the desired version. */
  readonly mountsObstacle: CurrentPhase | undefined;
}

/** Reads the state of a cluster from Kubernetes and OpenBao. */
export async function observeCluster(
  ctx: ReadContext,
  mode: Mode,
  secrets: ClusterSecrets | undefined,
): Promise<ClusterObservation> {
  const servers = await observeServers(ctx, mode, secrets);
  const sealKeys = await readSealKeys(ctx);
  const { backup } = ctx.spec;
  const hasBackups = backup !== undefined && (servers.isSetUp || mode.name === 'running');
  const backups = hasBackups ? await observeBackups(ctx, backup, mode, servers.externalServers) : undefined;
  const unusableSecrets = [
    ...(backups?.secrets.unusable ?? []),
    ...(await unusableSealKey(ctx, sealKeys, isKeyWrong(mode, servers))),
  ];
  return {
    ...servers,
    leader: servers.isSetUp ? await checkLeader(ctx, servers.members) : undefined,
    mode,
    secrets,
    sealKeys,
    unusableSecrets,
    backups,
    hasGeneratedPassword: await hasGeneratedPassword(ctx),
    majority: await findMajority(ctx, servers.members),
  };
}

async function observeServers(
  ctx: ReadContext,
  mode: Mode,
  secrets: ClusterSecrets | undefined,
): Promise<ObservedServers> {
  if (ctx.spec.external !== undefined)
    return { isSetUp: true, members: [], externalServers: await readServerStates(ctx) };
  const pods = await withRaftState(ctx, readMembers(ctx));
  if (secrets === undefined) {
    return {
      isSetUp: ctx.cluster.status?.initialized === true,
      members: pods,
      certificates: await observeCertificates(ctx, { isApplied: false }),
    };
  }
  const common = {
    certificates: await observeCertificates(ctx, { isApplied: true }),
    kubernetesApi: await readKubernetesApi(ctx),
  };
  if (mode.name === 'restoring') return { ...common, isSetUp: true, members: pods };
  const members = await checkCertificates(ctx, pods, secrets);
  const setUp = await observeSetUp(ctx);
  const running = {
    secrets,
    setUp,
    leadership: await observeLeadership(ctx, members),
    missingPods: await checkMissingPods(ctx),
    keyProblem: await keptKeyProblem(ctx),
    mountsObstacle: setUp.done ? await findMountsObstacle(ctx, members) : undefined,
  };
  return { ...common, isSetUp: setUp.done, members, running };
}

/** The members of the active set, as their pods show them. */
export function readMembers({ operator, names, sets }: ReadContext): Member[] {
  const updateRevision = sets.active?.status?.updateRevision;
  const losing = membersLosingVolume(operator, names);
  return observeMembers(names, operator.pods.list(names.namespace), {
    updateRevision,
    losing,
    now: operator.now(),
  });
}

/** Where members reach the API server; undefined if no network policy needs that. */
export async function readKubernetesApi({ operator, spec, signal }: ReadContext): Promise<KubernetesApi | undefined> {
  if (!hasPolicies(spec)) return undefined;
  const endpoints = await operator.client.get(EndpointSlice, { namespace: 'default', name: 'kubernetes' }, signal);
  const { kubernetesApi } = operator.settings;
  const called = kubernetesApi && {
    // Gardener gives pods a public name instead of the address of the Service.
    addresses: (await lookup(kubernetesApi.host, { all: true })).map(({ address }) => address),
    port: kubernetesApi.port,
  };
  return { called, endpoints };
}

function isKeyWrong(mode: Mode, { running }: ObservedServers): boolean {
  return (mode.name === 'stalled' && mode.failure instanceof SealKeyFailure) || running?.keyProblem !== undefined;
}

async function unusableSealKey(ctx: ReadContext, { state }: SealKeys, isWrong: boolean): Promise<UnusableSecret[]> {
  const isMissing = state === 'missing' && hasData(ctx);
  if (!isMissing && !isWrong) return [];
  const name = ctx.names.unsealKey;
  const exists = (await ctx.secrets.get(name)) !== undefined;
  return [{ field: 'spec.unseal', name, exists, ...(isMissing && { missingKeys: [UNSEAL_KEY_FILE] }) }];
}
