import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { findCondition, type Finding, reportsOutage } from '../../api/condition.ts';
import { checkedRole } from '../../model/backup-login.ts';
import type { Member } from '../../model/members.ts';
import type { ReadContext } from '../model/context.ts';
import { pinnedImagesOf, pulledFindings } from '../model/pinned-images.ts';
import { hasAssignedIds } from '../model/pod-ids.ts';
import { isSetUnchanged } from '../model/rollout.ts';
import { BACKUP_LOGIN, loginNotAsked } from '../openbao/backup-role.ts';
import type { Done } from './act.ts';
import { type BackupReport, backupReport, NO_BACKUP_REPORT, unwantedReport } from './backup/report.ts';
import { reportCertificates } from './certificate-status.ts';
import { conditionsOf } from './conditions.ts';
import { factsIn } from './external/servers.ts';
import { initCondition, INITIALIZED } from './init/state.ts';
import { isOutage } from './leader-check.ts';
import { appliesObjects, type Mode } from './mode.ts';
import type { ClusterObservation } from './observe.ts';
import type { Plan } from './plan.ts';
import { reportSelfInit } from './self-init-changes.ts';
import { servedSpecOf } from './served-spec.ts';
import type { StatusUpdate } from './status.ts';
import { upgradeEvents } from './upgrade/events.ts';
import { reportIgnoredVersion } from './upgrade/ignored-version.ts';
import { describeUpgrade } from './upgrade/progress.ts';
import { storageClassesOf } from './volumes.ts';

/** Everything that a reconcile has observed, planned and done. */
export interface Reconciled {
  readonly observed: ClusterObservation;
  readonly plan: Plan;
  readonly done: Done;
  /** Why the Service does not lead to the leader, after all that was done. */
  readonly serviceProblem: string | undefined;
}

/** The result of a reconcile. */
export interface Report extends StatusUpdate {
  readonly backups: BackupReport;
}

/** Computes the status, conditions and events of a cluster. It sends no request. */
export function clusterReport(ctx: ReadContext, reconciled: Reconciled): Report {
  const { observed, done } = reconciled;
  const backups = reportBackups(ctx, reconciled);
  const upgrade = reportUpgrade(ctx, reconciled);
  const selfInit = reportSelfInit(ctx, observed.isSetUp);
  const certificates = observed.certificates && reportCertificates(ctx, observed.certificates);
  const pinnedImages = pinnedImagesOf(ctx);
  const fields = {
    ...serverFields(ctx, observed),
    ...maintenanceFields(reconciled),
    ...servedFields(ctx, reconciled),
    ...upgrade.fields,
    ...selfInit.fields,
    ...(done.rotation && { sealKeyRotation: done.rotation.status }),
    assignedIds: hasAssignedIds(ctx.cluster, ctx.operator.settings) || undefined,
    storageClasses: storageClassesOf(ctx),
    ...certificates?.fields,
    ...(backups.status && { backup: backups.status }),
    pinnedImages: pinnedImages.length > 0 ? pinnedImages : undefined,
    unusableSecrets: observed.unusableSecrets.length > 0 ? [...observed.unusableSecrets] : undefined,
  };
  const parts = {
    backups,
    upgrade: upgrade.findings,
    certificates: certificates ? [certificates.finding] : [],
    serviceProblem: reconciled.serviceProblem,
  };
  const findings = [
    ...conditionsOf(ctx, observed, done, parts),
    ...selfInit.findings,
    ...hadDataFindings(ctx, observed),
    ...pulledFindings(ctx, pinnedImages),
  ];
  return { fields, findings, events: [...backups.events, ...upgrade.events, ...selfInit.events], backups };
}

/** `Initialized` for a cluster that has got its data without `spec.initFrom`, or before that field was set. */
function hadDataFindings(ctx: ReadContext, { isSetUp, leader }: ClusterObservation): Finding[] {
  const stored = initCondition(ctx);
  const isOpen =
    stored === undefined ? ctx.spec.initFrom !== undefined && leader?.outcome === 'serves' : stored.status === 'False';
  const message = 'the cluster had data: nothing was restored';
  return isOpen && isSetUp ? [{ type: INITIALIZED, status: 'True', reason: 'HadData', message }] : [];
}

function reportBackups(ctx: ReadContext, { observed, plan, done }: Reconciled): BackupReport {
  if (ctx.spec.backup === undefined) return unwantedReport(ctx);
  if (observed.backups === undefined || plan.backups === undefined) return NO_BACKUP_REPORT;
  const checkedLogin = checkedLoginNow(ctx, observed.mode, done);
  const around = {
    sealKeys: observed.sealKeys,
    checkedLogin,
    justChecked: done.members?.maintenance.backupLogin,
    refused: done.refused,
  };
  const report = backupReport(ctx, observed.backups, plan.backups, around);
  // The result of a Job comes later, and so counts.
  return { ...report, findings: [...(checkedLogin ? [checkedLogin] : []), ...report.findings] };
}

/** The operator's own check of the role that backups use; undefined if they use none that it checks. */
function checkedLoginNow(ctx: ReadContext, mode: Mode, done: Done): Finding<'BackupLogin'> | undefined {
  if (checkedRole(ctx.spec) === undefined) return undefined;
  const stored = findCondition(ctx.cluster.status?.conditions, BACKUP_LOGIN);
  const { generation } = ctx.cluster.metadata;
  // A CronJob that is not updated keeps its login, whatever the spec says now.
  const isOutdated = appliesObjects(mode) && (stored?.observedGeneration ?? generation) !== generation;
  return findCondition(done.members?.maintenance.findings, BACKUP_LOGIN) ?? (isOutdated ? loginNotAsked() : stored);
}

function serverFields({ cluster }: ReadContext, observed: ClusterObservation): ClusterStatus {
  const { externalServers, members, leader } = observed;
  if (externalServers) return factsIn(externalServers, cluster.status);
  // The leader is not probed until OpenBao is set up.
  const leading = leader?.member ?? members.find(({ active }) => active);
  return { ...describeMembers(members, cluster), leader: isOutage(leader) ? undefined : leading?.pod };
}

function describeMembers(members: readonly Member[], { spec }: OpenBaoCluster): ClusterStatus {
  const ready = members.filter((member) => member.ready);
  const versions = new Set(ready.map(({ version }) => version));
  const [version] = versions;
  const { replicas = 0 } = (spec ?? {}) as { readonly replicas?: number };
  return {
    members: `${ready.length}/${Math.max(members.length, replicas)}`,
    replicas: members.length,
    readyReplicas: ready.length,
    sealed: members.some(({ sealed }) => sealed === true),
    ...(versions.size === 1 && version !== undefined && { version }),
  };
}

function maintenanceFields({ observed, done }: Reconciled): ClusterStatus {
  if (done.members === undefined) return {};
  const { tokenKeys, outsiders, clusterId, awaitsFirstLogin } = done.members.maintenance;
  return {
    initialized: observed.isSetUp,
    ...(tokenKeys && { tokenKeys: [...tokenKeys] }),
    ...(outsiders && { outsiders: outsiders.length > 0 ? [...outsiders] : undefined }),
    ...(clusterId !== undefined && { clusterId }),
    ...(awaitsFirstLogin !== undefined && { awaitsFirstLogin: awaitsFirstLogin || undefined }),
  };
}

function servedFields(ctx: ReadContext, { observed: { leader, members, mode }, done }: Reconciled): ClusterStatus {
  const { status } = ctx.cluster;
  if (leader === undefined) return {};
  const hasSpec = done.members !== undefined && leader.member.current && isSetUnchanged(ctx);
  if (leader.outcome === 'serves' && hasSpec) return { served: servedSpecOf(ctx.spec) };
  const cannotLead =
    leader.outcome === 'not-leader' && reportsOutage(status) && members.every(({ current }) => current);
  // The data may have other devices, as after a restore. A change of the spec is then the repair, and must not be
  // refused.
  return cannotLead && mode.name !== 'stalled' ? withoutAuditDevices(status) : {};
}

function withoutAuditDevices({ served }: ClusterStatus = {}): ClusterStatus {
  return served === undefined ? {} : { served: { fields: served.fields } };
}

function reportUpgrade(ctx: ReadContext, { observed, plan, done }: Reconciled): Required<StatusUpdate> {
  const { operator, cluster, spec } = ctx;
  if (plan.members === undefined || done.members === undefined) return { fields: {}, findings: [], events: [] };
  const { wanted, snapshot, obstacle, rehearsal } = plan.members.upgrade;
  const { wait, phase, isStuck } = done.members;
  const before = cluster.status ?? {};
  const { status, findings: ofUpgrade } = describeUpgrade({
    wanted,
    snapshot,
    wait,
    isStuck,
    before,
    members: observed.members,
    phase: obstacle ?? phase,
    rehearsal: rehearsal?.status,
    generation: cluster.metadata.generation,
    replicas: spec.replicas,
    now: operator.now(),
  });
  const ignored = reportIgnoredVersion(ctx);
  // What an upgrade of the image waits for comes first.
  const findings =
    ignored.findings.length > 0 && ofUpgrade.every(({ reason }) => reason === 'UpToDate')
      ? ignored.findings
      : ofUpgrade;
  const events = upgradeEvents(before, { status, findings }, operator.now());
  return { fields: { upgrade: status, ...ignored.fields }, findings, events };
}
