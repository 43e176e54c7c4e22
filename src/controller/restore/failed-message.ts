import type { OpenBaoRestore } from '../../api/restore.ts';
import type { Stored } from '../../kube/object.ts';

/**
 * The message of a restore that has changed nothing. Backups resume then, and the latest one may contain the data that was to be
 * replaced, so a retry needs `source.before`.
 * @param isDamaged whether the backup is damaged: the same source would fail again
 */
export function failedMessage(
  cause: string,
  { metadata, spec }: Stored<OpenBaoRestore>,
  isDamaged: boolean,
): string {
  const { key, before = metadata.creationTimestamp } = spec?.source ?? {};
  const from = key === undefined ? ` with source.before: '${before}'` : '';
  const advice = isDamaged
    ? 'This backup is damaged: create a new OpenBaoRestore with an older one in source.key. The cluster lists the latest in status.backup.recent'
    : `To retry, create a new OpenBaoRestore${from}`;
  return `${withoutStop(cause)}. The cluster's data is unchanged. ${advice}`;
}

/** A sentence without its final period. */
export function withoutStop(text = ''): string {
  return text.replace(/\.$/, '');
}
