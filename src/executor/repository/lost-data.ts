import { isAccepted } from '../../history/acceptance.ts';
import { acceptanceIn } from '../../history/order.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import type { ListedBackup } from '../../history/backup.ts';
import type { Catalogue } from './catalogue.ts';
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

/** The warning for a user of `latest`. The data is no less lost if the marked backup has since been damaged or archived. */
export function lostDataNote(
  catalogue: Pick<Catalogue, 'backups' | 'unusable' | 'sidecars'>,
  latest: BackupManifest,
  accepted: string | undefined,
): string | undefined {
  const [kept] = backupsWithLostData(catalogue, latest, accepted);
  if (kept !== undefined)
    return `retention is held: ${latest.key} may lack data that the older ${kept.key} has. To use that one, name its key`;
  const own = catalogue.backups.filter(({ origin }) => origin === latest.origin);
  const acceptance = acceptanceIn(own, accepted);
  const found = catalogue.unusable
    .filter(({ key }) => key < latest.key && catalogue.sidecars.has(sidecarKey({ key, kind: 'keep' })))
    .filter(({ key }) => parseObjectKey(key)?.clusterId === parseObjectKey(latest.key)?.clusterId)
    .findLast(({ key, backup = latest }) => backup.origin === latest.origin && !isAccepted(key, acceptance));
  return (
    found &&
    `${latest.key} may lack data of the older ${found.key}, which cannot be used as it is. ` +
      `If that data is back or no longer needed, set --accepted-backup to ${latest.key}`
  );
}
