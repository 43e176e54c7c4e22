import { describeAuditDevice } from '../../../api/audit-device.ts';
import { about } from '../../../archive/backup-names.ts';
import { Failure } from '../../../base/failure.ts';
import { backupOpener } from '../backup-opener.ts';
import { BACKUP_ARGUMENT, LATEST_SETTINGS } from '../backup-selector.ts';
import { openSource, readBackupFacts, selectFrom } from '../backup-source.ts';
import { type Command, LOCATION_SETTINGS, OPEN_SETTINGS, STORE_SETTINGS } from '../command.ts';

/** `read-audit-devices`: reports the audit devices of a backup, from its beginning. */
export const readAuditDevicesCommand: Command = {
  name: 'read-audit-devices',
  isHidden: true,
  summary: 'list the audit devices of a backup, without verifying it',
  details: 'OpenBaoRestore runs it with the seal of the cluster, for a backup that it has verified.',
  argument: BACKUP_ARGUMENT,
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...OPEN_SETTINGS],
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
    return {
      data: { auditDevices },
      text: auditDevices.map(describeAuditDevice).join('\n') || 'No audit device.',
    };
  },
};
