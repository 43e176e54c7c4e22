/**
 * Whether members could lead with the audit devices that some data has: that of the cluster, or a backup.
 *
 * A member that is elected first opens the stored devices, and needs one of them to open. It then compares them with
 * its configuration, adds the new ones, and last removes those that are no longer configured. Devices that were enabled
 * through the API stay. If any of that fails it never becomes active, although it stays healthy.
 */
import { type AuditConflict, conflictOf, isWithin, storedInPlaceOf } from '../api/audit-conflicts.ts';
import type { AuditDevice } from '../api/audit-device.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import type { ServedSpec } from '../api/cluster/status.ts';
import { auditDevicesOf } from '../api/configured-audit.ts';
import type { Pod } from '../kube/kinds.ts';
import { SERVER, writableMounts } from './server-pod.ts';

interface Mount {
  readonly mountPath?: unknown;
  readonly readOnly?: unknown;
}

/** What a member has for audit devices. */
export interface AuditSetUp {
  /** The devices of its configuration. */
  readonly configured: readonly AuditDevice[];
  /** Those of them that open by means which the spec does not show, such as a volume that a webhook adds. */
  readonly proven: readonly AuditDevice[];
  readonly mounts: readonly Mount[];
  /** The names of its environment variables. */
  readonly variables: readonly string[];
}

/** Why no member could lead. */
export type AuditMisfit =
  /** A configured device is not stored yet, and its file is on no writable volume. */
  | { readonly reason: 'NewWithoutVolume'; readonly device: AuditDevice }
  | AuditConflict
  /** A stored device has to open, and cannot. */
  | { readonly reason: 'NoVolume' | 'NoSyslog'; readonly device: AuditDevice }
  | { readonly reason: 'NoVariable'; readonly device: AuditDevice; readonly variable: string };

/** Devices and pipes of the container, which need no volume. */
const NOT_A_FILE = /^(stdout$|discard$|\/dev\/|\/proc\/)/i;
/** Where OpenBao looks for the socket of syslog. */
const SYSLOG_SOCKETS = ['/dev/log', '/var/run/syslog', '/var/run/log'];

/** All that keeps a member from leading with stored devices; empty if they fit. */
export function auditMisfits(stored: readonly AuditDevice[], setUp: AuditSetUp): AuditMisfit[] {
  const { configured } = setUp;
  const conflicts = configured.flatMap(
    (device) => conflictOf(device, stored) ?? whyNotAdded(device, stored, setUp) ?? [],
  );
  const closed = stored.flatMap((device) => whyClosed(device, setUp) ?? []);
  // OpenBao would pass over it, and the log that the spec asks for would end.
  const wanted = closed.filter(({ device }) => configured.some((one) => isSame(one, device)));
  // The next leader finds only the devices that this one has left.
  const left = configured.length === 0 ? stored.filter(({ isFromApi }) => isFromApi) : [];
  const needed = oneToOpen(left, closed) ?? oneToOpen(stored, closed);
  return [...conflicts, ...(wanted.length > 0 || needed === undefined ? wanted : [needed])];
}

/** The misfit that is easiest to fix, if none of some devices opens. */
function oneToOpen(devices: readonly AuditDevice[], closed: readonly AuditMisfit[]): AuditMisfit | undefined {
  const own = closed.filter(({ device }) => devices.includes(device));
  return own.length < devices.length ? undefined : (own.find(({ reason }) => reason !== 'NoSyslog') ?? own[0]);
}

function whyNotAdded(device: AuditDevice, stored: readonly AuditDevice[], setUp: AuditSetUp): AuditMisfit | undefined {
  const isNew = storedInPlaceOf(device, stored) === undefined;
  return isNew && whyClosed(device, setUp)?.reason === 'NoVolume' ? { reason: 'NewWithoutVolume', device } : undefined;
}

/** Why a device does not open. One for a socket or HTTP connects only when it writes. */
function whyClosed(device: AuditDevice, { proven, mounts, variables }: AuditSetUp): AuditMisfit | undefined {
  const { type, file } = device;
  if (proven.some((one) => isSame(one, device))) return undefined;
  if (needsVolume(file) && !isWritable(mounts, file)) return { reason: 'NoVolume', device };
  if (type === 'syslog' && SYSLOG_SOCKETS.every((socket) => mountOf(mounts, socket) === undefined))
    return { reason: 'NoSyslog', device };
  const variable = device.variables?.find((name) => !variables.includes(name));
  return variable === undefined ? undefined : { reason: 'NoVariable', device, variable };
}

function isSame(one: AuditDevice, other: AuditDevice): boolean {
  return one.path === other.path && one.digest === other.digest;
}

function needsVolume(file: string | undefined): file is string {
  return file !== undefined && !NOT_A_FILE.test(file);
}

function isWritable(mounts: readonly Mount[], file: string): boolean {
  const mount = mountOf(mounts, file);
  return mount !== undefined && mount.readOnly !== true;
}

/** The innermost mount that has a file. */
function mountOf(mounts: readonly Mount[], file: string): Mount | undefined {
  return mounts
    .filter(({ mountPath }) => isWithin(file, String(mountPath)))
    .toSorted((one, other) => String(other.mountPath).length - String(one.mountPath).length)[0];
}

/**
 * What members get from a spec.
 * @param served without its devices, all of the spec count as proven: nothing shows that they lack anything
 */
export function setUpOfSpec(spec: ClusterSpec, served: ServedSpec | undefined): AuditSetUp {
  const configured = auditDevicesOf(spec);
  const withoutNeeds = served?.auditDevices?.filter(({ file, variables }) => (file ?? variables) === undefined);
  return {
    configured,
    proven: configured.filter((device) => withoutNeeds?.some((one) => isSame(one, device)) ?? true),
    mounts: [...writableMounts(spec), ...(spec.volumeMounts ?? [])],
    variables: spec.env?.map(({ name }) => name) ?? [],
  };
}

/** What the pod of a member has. Its configuration is taken to be that of the last leader which has served. */
export function setUpOfPod(pod: Pod, spec: ClusterSpec, served: ServedSpec | undefined): AuditSetUp {
  const { configured, proven } = setUpOfSpec(spec, served);
  const { volumeMounts = [], env = [] } = pod.spec?.containers.find(({ name }) => name === SERVER) ?? {};
  return {
    configured: served?.auditDevices ?? configured,
    proven,
    mounts: volumeMounts,
    variables: env.map(({ name }) => name),
  };
}

/** The devices of a spec for `status.served`: each with the file and the variables that it owes to that spec. */
export function servedAuditDevices(spec: ClusterSpec): NonNullable<ServedSpec['auditDevices']> {
  const { configured, mounts, variables: given } = setUpOfSpec(spec, undefined);
  return configured.map(({ path, digest, file, variables: read = [] }) => {
    const variables = read.filter((name) => given.includes(name));
    return {
      path,
      digest,
      ...(needsVolume(file) && isWritable(mounts, file) && { file }),
      ...(variables.length > 0 && { variables }),
    };
  });
}
