import { nameOf } from '../../archive/backup-names.ts';
import { joinWords, paragraph, type Words, words } from '../../base/words.ts';

/** Makes the line `LABEL  BACKUP: REMARK` of a listing. */
export type BackupLine = (label: Words, key: string, remark?: Words) => Words;

/** Lines of a listing. A pipe gets the full names; a terminal gets IDs, and remarks that are wrapped. */
export function backupLines(isTerminal = false): BackupLine {
  return (label, key, remark) => {
    const start = words`${label}  ${isTerminal ? nameOf(key) : key}`;
    return remark === undefined ? start : paragraph(joinWords([start, ': ']), remark);
  };
}
