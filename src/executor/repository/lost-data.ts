import { isAccepted } from '../../snapshot/acceptance.ts';
import { acceptanceIn } from '../../snapshot/history.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import type { Catalogue, ListedBackup } from './catalogue.ts';
import { sidecarKey } from './sidecars.ts';

/** The backups before `latest` that retention has marked because they have data which it lacks, newest first. */
export function backupsWithLostData(
  { backups, sidecars }: Pick<Catalogue, 'backups' | 'sidecars'>,
  latest: BackupManifest,
  accepted: string | undefined,
): ListedBackup[] {
  const own = backups.filter(({ origin }) => origin === latest.origin);
  const acceptance = acceptanceIn(own, accepted);
  return own
    .filter(({ key }) => key < latest.key && sidecars.has(sidecarKey({ key, kind: 'keep' })))
    .filter(({ key }) => !isAccepted(key, acceptance))
    .reverse();
}

/** The warning for a user of `latest`. */
export function lostDataMessage(latest: BackupManifest, kept: BackupManifest): string {
  return `retention is held: ${latest.key} may lack data that the older ${kept.key} has. To use that one, name its key`;
}
