import { conditionMessage } from '../../advice/advice.ts';
import { restoreOffer } from '../../advice/choices.ts';
import type { OpenBaoRestore, RestoreRefusal } from '../../api/restore.ts';
import { withoutStop } from '../../base/failure.ts';
import type { Stored } from '../../kube/object.ts';

/** Advice by the failures that the same source would cause again. */
const SOURCE_ADVICE: Readonly<Record<string, string>> = {
  config: 'To retry, create a new OpenBaoRestore that names the backup in source.key',
  'snapshot-unproven':
    'This backup is damaged: create a new OpenBaoRestore with an older one in source.key. ' +
    'The cluster lists the latest in status.backup.recent',
  'object-missing':
    'The bucket has no such backup: create a new OpenBaoRestore with an existing one in source.key, ' +
    'or with another source.target',
};

/** Failures of a store that may be gone. A copy is never used in its place, since it may lack the latest backups. */
const STORE_LOST: ReadonlySet<string | undefined> = new Set(['store-unreachable', 'store-login', 'bucket-missing']);
const TRY_A_COPY = 'If the cluster has spec.backup.copies, name one in source.copy; it may lack the latest backups';

/**
 * The message of a restore that has changed nothing. Backups resume then, and the latest one may contain the data that
 * was to be replaced, so a retry needs `source.before`.
 * @param sourceFailure code of a failure to read the backup
 */
export function failedMessage(
  cause: string,
  { metadata, spec }: Stored<OpenBaoRestore>,
  sourceFailure: string | undefined,
): string {
  const { key, asOf, copy, before = metadata.creationTimestamp } = spec?.source ?? {};
  const from = key === undefined ? ` with source.before: '${before}'` : '';
  const advice = adviceOnSource(spec, sourceFailure) ?? `To retry, create a new OpenBaoRestore${from}`;
  const keep = asOf === undefined ? '' : '. Set source.asOf there too';
  const other = copy === undefined && STORE_LOST.has(sourceFailure) ? `. ${TRY_A_COPY}` : '';
  return `${withoutStop(cause)}. The cluster's data is unchanged. ${advice}${keep}${other}`;
}

/**
 * The advice for a failure to read the backup. A partial restore gets none for the code `config`, which is then mostly
 * about a path or the seal.
 */
function adviceOnSource(spec: OpenBaoRestore['spec'], code = ''): string | undefined {
  return spec?.partial !== undefined && code === 'config' ? undefined : SOURCE_ADVICE[code];
}

/** The message of a restore that needs the name of a backup. It ends with the candidates. */
export function refusedMessage(refusal: RestoreRefusal, restore: Stored<OpenBaoRestore>): string {
  const says =
    `${refusal.cause}. The cluster's data is unchanged. ` +
    'Name one of these backups, with --backup or in source.key of a new OpenBaoRestore';
  return conditionMessage({ says, offer: restoreOffer(refusal, restore), actions: [] }, restore.metadata.namespace);
}
