/**
 * Whether a configuration contradicts the audit devices that some data has. A server that is elected compares the two,
 * and never becomes active if it does.
 */
import { posix } from 'node:path';
import type { AuditDevice } from './audit-device.ts';

/** A stored device has the name of a configured one, or one that OpenBao takes for a part of it. */
export interface AuditConflict {
  readonly reason: 'OtherSettings' | 'EnabledByApi' | 'NestedName';
  readonly device: AuditDevice;
  readonly configured: string;
}

/** The stored device whose place a configured one takes, whether or not they agree. */
export function storedInPlaceOf({ path }: AuditDevice, stored: readonly AuditDevice[]): AuditDevice | undefined {
  return stored.find((each) => isWithin(each.path, path) || isWithin(path, each.path));
}

/** How a configured device contradicts the stored ones; undefined if it does not. */
export function conflictOf(wanted: AuditDevice, stored: readonly AuditDevice[]): AuditConflict | undefined {
  const configured = wanted.path;
  const device = storedInPlaceOf(wanted, stored);
  if (device === undefined) return undefined;
  if (device.path !== configured) return { reason: 'NestedName', device, configured };
  if (device.isFromApi === true) return { reason: 'EnabledByApi', device, configured };
  return device.digest === wanted.digest ? undefined : { reason: 'OtherSettings', device, configured };
}

/** A conflict with the devices of a backup, without a full stop. @param where names the configuration */
export function describeAuditConflict({ reason, device: { path }, configured }: AuditConflict, where: string): string {
  const device = `its audit device "${path}"`;
  return {
    OtherSettings: `${device} has other settings than the one in ${where}`,
    EnabledByApi: `${device} was enabled through the API, and ${where} has one with that name`,
    NestedName: `the name of ${device} overlaps with "${configured}" in ${where}`,
  }[reason];
}

/** A name for a device that has to be renamed. @param taken the devices whose names it must not have */
export function otherName(path: string, taken: readonly AuditDevice[] = []): string {
  const stem = path.replaceAll('/', '-');
  let number = 2;
  while (taken.some((each) => isWithin(each.path, `${stem}-${number}`))) number += 1;
  return `${stem}-${number}`;
}

/** Whether a path is a folder, or below it. */
export function isWithin(path: string, folder: string): boolean {
  return posix.join('/', path, '/').startsWith(posix.join('/', folder, '/'));
}
