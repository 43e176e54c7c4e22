import { commandOf } from '../../advice/actions.ts';
import { restoreOffer } from '../../advice/choices.ts';
import { backupForVersion, choicesOfWayBack } from '../../api/version-backups.ts';
import { describeMisfit, describeWaived, type FitSubject } from '../../archive/describe-fit.ts';
import { type BackupSide, type Fit, fitOf, type Misfit } from '../../archive/fit.ts';
import { withoutStop } from '../../base/failure.ts';
import { formatBytes, parseBytes } from '../../base/units.ts';
import { namedCandidate } from '../../health/candidates.ts';
import { howToLoad } from '../../seal-keys/keys.ts';
import type { RestoreObservation } from './observed.ts';
import type { VerifiedBackup } from './row.ts';

function backupIn({ job }: RestoreObservation): BackupSide {
  const verified = job?.outcome?.report?.verified;
  return { ...verified, version: verified?.openbaoVersion };
}

function subjectOf(seen: RestoreObservation): FitSubject {
  const force = seen.isExternal ? '--force (force: true)' : 'force: true';
  return { backup: backupIn(seen), servers: seen.servers ?? {}, force };
}

/** Whether the verified backup fits the cluster. */
export function fitIn(seen: RestoreObservation): Fit {
  return fitOf(backupIn(seen), seen.servers ?? {}, { isForced: seen.wanted?.force === true });
}

/** Why the cluster could not serve the data of the verified backup; undefined if it can, or if that is unknown. */
export function whyUnfit(seen: RestoreObservation): string | undefined {
  const { servers = {}, cluster = '' } = seen;
  if (servers.sealKeyIds?.length === 0)
    return (
      `the Secret with the seal key of OpenBaoCluster ${cluster} is gone or empty. ` +
      'Restart no member, and put the key back first'
    );
  const fit = fitIn(seen);
  if (fit.fits) return whyTooLarge(seen);
  const { message, hint } = describeMisfit(fit.reason, subjectOf(seen));
  return (
    whyKeyIsMissing(fit.reason, seen) ??
    `the backup ${message}. ${hint}${fit.reason === 'NewerVersion' ? earlierBackup(seen) : ''}`
  );
}

/**
 * Why the backup is too large for the members' volumes; undefined if it is not. A leader whose volume fills during a
 * restore seals itself.
 */
function whyTooLarge({ job, volumeSize, cluster = '' }: RestoreObservation): string | undefined {
  const { databaseBytes = 0 } = job?.outcome?.report?.verified ?? {};
  if (volumeSize === undefined || databaseBytes <= parseBytes(volumeSize, 'spec.storage.size')) return undefined;
  return (
    `the backup needs more than ${formatBytes(databaseBytes)} on the volume of each member, beside the present data, ` +
    `but spec.storage.size of OpenBaoCluster ${cluster} is ${volumeSize}. Raise that first`
  );
}

/** Names the newest backup that the servers can read, as the continuation of a message. */
function earlierBackup({ job, servers: { version = '' } = {}, restore }: RestoreObservation): string {
  const earlier = backupForVersion(job?.outcome?.report?.verified?.earlierVersions, version);
  if (earlier === undefined) return '';
  const candidates = choicesOfWayBack(earlier).map(({ key, about }) => namedCandidate(key, about));
  const ways = restoreOffer({ candidates }, restore).candidates.map(({ key, about, action }) => {
    const command = action && commandOf(action, [`--namespace=${restore.metadata.namespace}`]);
    return ` Or go back to ${key}, ${about}: ${command ? `run \`${command}\`` : 'name it in spec.source.key'}`;
  });
  return ways.join('.');
}

/** All that `force` gives up, as the continuation of a message. */
export function waivedIn(seen: RestoreObservation): string {
  const fit = fitIn(seen);
  if (!fit.fits || seen.wanted?.force !== true) return '';
  return `, and the restore is forced. ${withoutStop(describeWaived(fit.waived, subjectOf(seen)).join(' '))}`;
}

/**
 * Names the seal key that the members lack for the backup, and how to add it: the operator knows where the keys of its
 * members are. Undefined for any other misfit.
 */
function whyKeyIsMissing(reason: Misfit, seen: RestoreObservation): string | undefined {
  const { servers: { sealKeyIds = [] } = {}, cluster = '' } = seen;
  const { sealKeyId = '', rootSealKeyId = '' } = backupIn(seen);
  const uses = `OpenBaoCluster ${cluster} uses ${sealKeyIds.join(' and ')}`;
  if (reason === 'RootKeyMissing') {
    return (
      `the root key in the backup needs seal key ${rootSealKeyId}, but ${uses}. ` +
      'Add that key as previous_key in spec.unseal.config ' +
      'first, as the manual shows under "Change the seal key"'
    );
  }
  if (reason !== 'SealKeyMissing') return undefined;
  const lacking = [sealKeyId, rootSealKeyId].filter((id) => id !== '' && !sealKeyIds.includes(id)).join(' and ');
  const load = howToLoad({ cluster, namespace: seen.restore.metadata.namespace }, { fromFile: true, add: true });
  return (
    `the backup needs seal key ${lacking}, but ${uses}. Add that key with ` +
    `${load}, or restore into a new cluster that has it`
  );
}

/** What the status keeps of the verified backup. */
export function verifiedBackup(seen: RestoreObservation): VerifiedBackup {
  const { key, bytes, sealKeyId, rootSealKeyId, sealType, reachesOutside } = seen.job?.outcome?.report?.verified ?? {};
  if (seen.wanted?.partial) return { key, bytes };
  const fit = fitIn(seen);
  const steps = fit.fits && fit.steps.length > 0 ? fit.steps : undefined;
  return { key, bytes, sealKeyId, rootSealKeyId, sealType, reachesOutside, audit: seen.audit, steps };
}
