import { describeAuditDevice } from '../../../api/audit-device.ts';
import { describeMountsWithoutPlugin, mayLoseMountTypes } from '../../../api/mount-types.ts';
import { about } from '../../../archive/backup-names.ts';
import { sideOf } from '../../../archive/facts.ts';
import { Failure } from '../../../base/failure.ts';
import { findMountsWithoutPlugin } from '../../operations/restore/plugin-mounts.ts';
import { backupOpener } from '../backup-opener.ts';
import { BACKUP_ARGUMENT, LATEST_SETTINGS } from '../backup-selector.ts';
import { openSource, readBackupFacts, selectFrom } from '../backup-source.ts';
import { type Command, LOCATION_SETTINGS, OPEN_SETTINGS, STORE_SETTINGS } from '../command.ts';

/** `read-audit-devices`: reports the audit devices of a backup, and the mounts that a version does not run. */
export const readAuditDevicesCommand: Command = {
  name: 'read-audit-devices',
  isHidden: true,
  summary: 'list the audit devices of a backup, without verifying it',
  details: 'OpenBaoRestore runs it with the seal of the cluster, for a backup that it has verified.',
  argument: BACKUP_ARGUMENT,
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...OPEN_SETTINGS],
  options: [{ flags: '--for-version <version>', description: 'also name the mounts that this OpenBao does not run' }],
  examples: [
    {
      comment: 'List the devices of the latest backup',
      command: 'backup-executor read-audit-devices --config bao.yaml --seal-file=/etc/openbao/openbao.hcl',
    },
  ],
  run: async (input) => {
    const { signal } = input;
    const opener = backupOpener(input);
    await using source = await openSource(input);
    const facts = await readBackupFacts(source, await selectFrom(source, signal), signal);
    const { auditDevices } = await opener.tryKeys({ facts, reader: source.reader });
    if (auditDevices === undefined)
      throw new Failure('rehearsal-failed', about(facts.key, 'has audit devices that a sandbox cannot read'));
    const { forVersion: version = '' } = input.options;
    const mountsWithoutPlugin = mayLoseMountTypes(sideOf(facts), { version: version || undefined })
      ? await findMountsWithoutPlugin(opener, { facts, reader: source.reader }, version)
      : [];
    return {
      data: {
        auditDevices,
        ...(mountsWithoutPlugin.length > 0 && { withoutPlugin: describeMountsWithoutPlugin(mountsWithoutPlugin) }),
      },
      text: auditDevices.map(describeAuditDevice).join('\n') || 'No audit device.',
    };
  },
};
