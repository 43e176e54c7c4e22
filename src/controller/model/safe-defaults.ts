/** The defaults that depend on other fields, which a CRD cannot fill in. */
import { DEVICE_SEAL, WEEKLY } from '../../api/cluster/rehearsal.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';

/** A spec in which upgrades are backed up and rehearsed, and backups are rehearsed weekly, unless it says otherwise. */
export function withSafeDefaults(spec: ClusterSpec, { status }: Pick<OpenBaoCluster, 'status'>): ClusterSpec {
  const { backup, external, unseal, upgrade } = spec;
  if (backup === undefined) return spec;
  if (external !== undefined) return { ...spec, backup: withRehearsals(backup, undefined) };
  const { preUpgradeSnapshot = true, rehearse = preUpgradeSnapshot && unseal.type !== DEVICE_SEAL } = upgrade;
  // A rehearsal without any backup would fail.
  const schedule = status?.backup?.lastSuccess && WEEKLY;
  return {
    ...spec,
    upgrade: { ...upgrade, preUpgradeSnapshot, rehearse },
    backup: withRehearsals({ rehearsal: {}, ...backup }, schedule),
  };
}

type Backup = NonNullable<ClusterSpec['backup']>;

/** @param usual the schedule of rehearsals that name neither a schedule nor a number of backups */
function withRehearsals(backup: Backup, usual: string | undefined): Backup {
  const { rehearsal } = backup;
  if (rehearsal === undefined) return backup;
  const { suspend, schedule, afterBackups } = rehearsal;
  const when = suspend
    ? { schedule: undefined, afterBackups: undefined }
    : { schedule: schedule ?? (afterBackups === undefined ? usual : undefined) };
  return { ...backup, rehearsal: { ...rehearsal, ...when } };
}
