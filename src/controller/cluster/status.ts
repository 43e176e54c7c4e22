import { isDeepStrictEqual } from 'node:util';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { sentence, type Failure } from '../../base/failure.ts';
import { mergeConditions, type Finding } from '../../kube/conditions.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import type { ClusterContext } from '../model/context.ts';
import type { Member } from '../../model/members.ts';
import type { CertificateExpiry } from './certificate-expiry.ts';
import { quorumFinding } from './quorum.ts';

/** What a reconcile has observed, as far as it came. */
export interface Observed {
  readonly findings: readonly Finding[];
  readonly members?: readonly Member[];
  /** The same of servers that others run, in place of `members`. */
  readonly servers?: Partial<ClusterStatus>;
  readonly initialized?: boolean;
  readonly tokenKeys?: readonly string[] | undefined;
  readonly clusterId?: string | undefined;
  readonly backup?: ClusterStatus['backup'];
  readonly upgrade?: ClusterStatus['upgrade'];
  readonly certificates?: CertificateExpiry;
}

/** Writes the status of a cluster, if anything about it is new. This is the only place that does. */
export async function writeStatus(
  { operator, cluster, signal }: Pick<ClusterContext, 'operator' | 'cluster' | 'signal'>,
  found: Observed,
): Promise<void> {
  const before = cluster.status ?? {};
  const { generation } = cluster.metadata;
  const status: ClusterStatus = {
    ...before,
    ...describeServers(found, cluster),
    ...(found.backup && { backup: found.backup }),
    ...('upgrade' in found && { upgrade: found.upgrade }),
    ...(found.tokenKeys && { tokenKeys: [...found.tokenKeys] }),
    ...(found.clusterId !== undefined && { clusterId: found.clusterId }),
    ...(found.initialized === undefined ? {} : { initialized: found.initialized }),
    observedGeneration: generation,
    conditions: mergeConditions(before.conditions ?? [], consistent(found), {
      now: operator.now(),
      generation,
    }),
  };
  // As it is sent, without what is undefined. What is no longer there is a change as well.
  if (isDeepStrictEqual(before, JSON.parse(JSON.stringify(status)))) return;
  const written = await operator.client.applyStatus(OpenBaoClusters, cluster.metadata, status, signal);
  // What only this reconcile has found out would be lost if the next one began with the status of before.
  operator.clusters.learn(written);
}

/**
 * What has to be corrected first is not in progress: tools that watch objects would wait as well. And an OpenBao that was not set
 * up to its end may answer, but is not ready.
 */
function consistent({ initialized: isSetUp = true, certificates, ...found }: Observed): readonly Finding[] {
  const findings = [...quorumFirst(found.findings), ...(certificates ? [certificates.finding] : [])];
  const stalled = findings.findLast(({ type }) => type === 'Stalled');
  if (stalled?.status !== 'True') return findings;
  const { reason, message } = stalled;
  const also = (type: string): Finding => ({ type, status: 'False', reason, message });
  return isSetUp ? [...findings, also('Reconciling')] : [...findings, also('Reconciling'), also('Ready')];
}

/** A lost quorum causes other findings, whose advice may be to delete a volume. Only a risk to key or volume is more urgent. */
function quorumFirst(findings: readonly Finding[]): readonly Finding[] {
  const lost = findings.find(({ reason }) => reason === 'QuorumLost');
  if (lost === undefined) return findings;
  const urgent = findings.filter(({ reason }) => reason === 'NeedsAttention' || reason === 'LastCopy');
  const ready = findings.filter(({ type }) => type === 'Ready').slice(0, 1);
  return [...findings, ...ready, lost, ...urgent];
}

function describeServers(
  { members, servers, certificates }: Observed,
  cluster: OpenBaoCluster,
): ClusterStatus {
  return {
    ...(members && describeMembers(members, cluster)),
    ...servers,
    ...(certificates && { certificateExpiry: certificates.time }),
  };
}

function describeMembers(members: readonly Member[], { spec }: OpenBaoCluster): ClusterStatus {
  const ready = members.filter((member) => member.ready);
  const versions = new Set(ready.map(({ version }) => version));
  const [version] = versions;
  const leader = members.find(({ active }) => active)?.pod;
  const { replicas = 0 } = (spec ?? {}) as { readonly replicas?: number };
  return {
    members: `${ready.length}/${Math.max(members.length, replicas)}`,
    replicas: members.length,
    sealed: members.some(({ sealed }) => sealed === true),
    ...(versions.size === 1 && version !== undefined && { version }),
    ...(leader !== undefined && { leader }),
  };
}

/** What is known of a cluster besides its members. */
interface Remarks {
  /** Why members have no pod. */
  readonly podless?: string | undefined;
  /** What the user may want to change, although nothing waits for it. */
  readonly notice?: Finding | undefined;
}

/** Ready, Reconciling and Stalled, as everything that watches Kubernetes objects understands them. */
export function clusterFindings(
  members: readonly Member[],
  spec: ClusterSpec,
  isSetUp: boolean,
  { podless, notice = NOT_STALLED }: Remarks = {},
): Finding[] {
  const ready = members.filter((member) => member.ready).length;
  const left = members.length !== spec.replicas || members.some((member) => !member.ready || !member.current);
  const idle = ready < spec.replicas ? undefined : whyIdle(members, isSetUp);
  const well = ready >= spec.replicas && idle === undefined;
  // Those that are too many are members until they are gone.
  const state = `${ready} of ${Math.max(members.length, spec.replicas)} members are ready`;
  const loss = isSetUp ? findLoss(members) : undefined;
  const problem = loss?.reason === 'QuorumLost' ? loss.message : troubleIn(members, spec);
  const message = [state, [problem, podless, idle].find(Boolean)].filter(Boolean).join('; ');
  const finding = (
    type: string,
    is: boolean,
    [yes, no]: readonly [Finding['reason'], Finding['reason']],
  ): Finding =>
    is ? { type, status: 'True', reason: yes, message } : { type, status: 'False', reason: no, message };
  return [
    finding('Ready', well, ['Serving', 'MembersMissing']),
    finding('Reconciling', left, ['Progressing', 'UpToDate']),
    loss ?? notice,
  ];
}

/** Why members that are all ready do not serve yet. */
function whyIdle(members: readonly Member[], isSetUp: boolean): string | undefined {
  if (!isSetUp) return 'the operator has not logged in to OpenBao yet';
  if (members.some(({ active }) => active)) return undefined;
  return (
    `no member is the leader. If this lasts, run kubectl logs ${members[0]?.pod ?? ''}: a common cause is a full volume ` +
    '("no space left on device")'
  );
}

/** Members that stay sealed: at its start each one is for a moment. */
function sealTrouble(members: readonly Member[], { unseal }: ClusterSpec): string | undefined {
  const sealed = members.filter(({ idle, empty, sealed: isSealed }) => idle && !empty && isSealed === true);
  if (sealed.length === 0) return undefined;
  const pods = sealed.map(({ pod }) => pod);
  const needed =
    unseal.type === 'static' ? 'the Secret with the seal key exists' : 'the service of the seal responds';
  return (
    `${pods.join(', ')}: sealed. Members unseal themselves when they start: check that ${needed} and no volume is full, then run ` +
    `kubectl delete pod ${pods.join(' ')}`
  );
}

function troubleIn(members: readonly Member[], spec: ClusterSpec): string | undefined {
  const troubles = members.map(({ pod, problem }) => problem && `${pod}: ${problem}`);
  return (
    troubles.find((problem) => problem !== undefined) ?? sealTrouble(members, spec) ?? joinTrouble(members)
  );
}

/** Members without data report themselves as sealed too, but a restart does not help them. */
function joinTrouble(members: readonly Member[]): string | undefined {
  const pods = members.filter(({ empty }) => empty).map(({ pod }) => pod);
  if (pods.length === 0) return undefined;
  return `${pods.join(', ')}: not initialized. An empty member gets its data from the leader: see kubectl logs ${pods[0] ?? ''}`;
}

/** For a cluster of which nothing has to be corrected. */
export const NOT_STALLED: Finding = {
  type: 'Stalled',
  status: 'False',
  reason: 'Progressing',
  message: 'the operator is not blocked',
};

function findLoss(members: readonly Member[]): Finding | undefined {
  return members.length > 0 && members.every(({ empty }) => empty) ? DATA_MISSING : quorumFinding(members);
}

/** The operator does not start over by itself: the volumes may be found again, and what is in them would be lost. */
const DATA_MISSING: Finding = {
  type: 'Stalled',
  status: 'True',
  reason: 'DataMissing',
  message:
    'all members are empty although the cluster was initialized: their volumes were lost. Recover the volumes, or restore the ' +
    'latest backup as the manual shows under "The cluster does not come back". Save the seal key before you delete anything',
};

/** For a cluster that waits until something is corrected. */
export function stalledFinding(failure: Failure): Finding {
  return { type: 'Stalled', status: 'True', reason: 'NeedsAttention', message: sentence(failure) };
}

/** For a cluster some of whose members only look as if they belonged to it. */
export function apartFindings(joined: Finding | undefined): Finding[] {
  if (joined?.status !== 'False') return [];
  return [
    { ...joined, type: 'Stalled', status: 'True' },
    { ...joined, type: 'Ready' },
  ];
}

/** For a cluster that is left as it is because its spec says so. */
export const PAUSED: Finding = {
  type: 'Reconciling',
  status: 'False',
  reason: 'Paused',
  message: 'spec.paused is true: reconciliation is paused',
};

/** For a cluster in a namespace where the operator has no rights. */
export function unservedFindings({ metadata }: OpenBaoCluster): Finding[] {
  const message =
    `the operator has no permissions in namespace ${metadata.namespace}. Create an OpenBaoTenant there, or see the Ready condition ` +
    'of the existing one';
  const finding = { reason: 'NoTenant', message } as const;
  return [
    { type: 'Ready', status: 'False', ...finding },
    { type: 'Stalled', status: 'True', ...finding },
  ];
}
