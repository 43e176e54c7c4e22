import { parseTarget } from '../../api/parse-target.ts';
import { SETTINGS, type Settings } from '../../api/settings.ts';
import type { Target } from '../../api/target.ts';
import { targetFrom } from '../../api/target-settings.ts';
import type { BackupLocation } from '../../archive/keys.ts';
import { trimSlashes } from '../../base/paths.ts';
import { parseDuration } from '../../base/units.ts';
import { Repository } from '../repository/repository.ts';
import { readSecretFolder } from './secret-folder.ts';
import { missingSetting, requireSetting } from './settings.ts';

const STORE_TIMEOUT_MS = parseDuration(SETTINGS.storeTimeout.default, '--store-timeout');
const LISTING_WAIT = parseDuration(SETTINGS.listingWait.default, '--listing-wait');

/** The settings of a command that reads backups. `asOf` comes only from its flag. */
export type SourceSettings = Settings & { readonly asOf?: Date | undefined };

/** Opens the repository that the settings name; with `asOf`, a read-only view of its past. */
export function openRepository(settings: SourceSettings): Promise<Repository> {
  const { credentialsDir, storeTimeout: timeout = STORE_TIMEOUT_MS, listingWait = LISTING_WAIT, asOf } = settings;
  const target = targetOf(settings);
  const credentials = credentialsDir === undefined ? {} : readSecretFolder(credentialsDir);
  return Repository.open(target, { credentials, timeout, listingWait, asOf }, () => locationOf(settings));
}

/** Where in the bucket the backups of the cluster are. */
export function locationOf(settings: Settings): BackupLocation {
  return {
    pathPrefix: trimSlashes(settings.pathPrefix ?? ''),
    namespace: settings.namespace ?? 'default',
    cluster: requireSetting(settings, 'cluster'),
  };
}

/** The target that the settings name, with its defaults. */
export function targetOf(settings: Settings): Target {
  if (!hasStore(settings)) throw missingSetting('bucket');
  return parseTarget({ bucket: settings.azureContainer, ...targetFrom(settings) });
}

/** Whether the settings name a store. */
export function hasStore({ bucket, azureContainer }: Settings): boolean {
  return bucket !== undefined || azureContainer !== undefined;
}
