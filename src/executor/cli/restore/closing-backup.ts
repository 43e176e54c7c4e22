/** What the result of a partial restore says of the backup that it ends with. */
import { nameOf } from '../../../archive/backup-names.ts';
import { warning, type Words, words } from '../../../base/words.ts';
import { LIST_COMMAND } from '../../../printed/executor.ts';
import type { ClosingBackup } from '../../operations/partial-restore/closing-backup.ts';
import { RUN_SCHEDULED_BACKUP } from './scheduled-backup.ts';

const MAKE_ONE = `a backup now, or latest lacks this restore. ${RUN_SCHEDULED_BACKUP}`;

/** The lines that name the backup and an alarm that is left, or say why the user has to make one. */
export function describeClosingBackup(closing: ClosingBackup): Words[] {
  switch (closing.state) {
    case 'Stored': {
      const { key, hold } = closing;
      const left =
        hold && warning(words`an alarm stays open: ${hold.message}. To see all that is lost: ${LIST_COMMAND}`);
      return [`  backed up as ${nameOf(key)}, which is now latest`, ...(left ? [left] : [])];
    }
    case 'InCopy':
      return [
        warning(`this store is a copy. Make ${MAKE_ONE}`),
        '  The first store has no record of this restore, so an alarm there stays until you accept that backup.',
      ];
    case 'OtherServers':
      return [
        warning(`these servers have not made the newest backup. If they are the cluster's own, make ${MAKE_ONE}`),
      ];
    case 'Failed':
      return [warning(words`the restored data could not be backed up (${closing.cause}). Make ${MAKE_ONE}`)];
  }
}
