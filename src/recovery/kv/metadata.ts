/** The metadata of a live secret in KV version 2. */
import * as z from 'zod';
import type { RecoveredSecret } from '../../api/recovered.ts';
import { asFailure } from '../../base/failure.ts';
import { isSameJson } from '../../base/json.ts';
import { apiPath } from '../common/paths.ts';
import { changedMeanwhile, NOT_AS_SENT, NOT_CHECKED, writeAndCheck } from '../live/checked-write.ts';
import { ignoreForbidden } from '../live/permissions.ts';
import { requestServer } from '../live/requests.ts';
import type { LiveServer } from '../live/server.ts';
import type { Destination } from './destination.ts';
import { readValues, type SecretTarget } from './live-secret.ts';
import { changedSettings, hasSettings, isSameTime, lackingSettings, readLiveSettings } from './settings.ts';

/** A live secret, with the metadata that a backup has for it. */
export type MetadataTarget = Destination & Pick<RecoveredSecret, 'created' | 'metadata'>;

/** How the live metadata falls short of that in a backup. */
export interface MetadataGap {
  /**
   * `withoutMetadata`: it was created again and has only defaults, as after a recovery that could not write metadata.
   */
  readonly state: 'withoutMetadata' | 'otherMetadata';
  readonly settings: Readonly<Record<string, unknown>>;
  /** For check-and-set, where the server has that for metadata. */
  readonly version: number | undefined;
}

const storedSchema = z.looseObject({
  created_time: z.string().optional(),
  current_version: z.int().optional(),
  current_metadata_version: z.int().optional(),
});

/** @returns undefined if the live secret has each setting of the backup, or the token may not see that */
export async function readMetadataGap(live: LiveServer, secret: MetadataTarget): Promise<MetadataGap | undefined> {
  if (secret.engine === 1 || !hasSettings(secret.metadata)) return undefined;
  const response = await requestServer(live, 'GET', apiPath(secret, 'metadata')).catch(ignoreForbidden);
  const stored = storedSchema.safeParse(response).data;
  if (stored === undefined) return undefined;
  const settings = changedSettings(stored);
  if (lackingSettings(settings, secret.metadata) === undefined) return undefined;
  // A recovery leaves one version. An unrelated secret with more could lose them to max_versions.
  const isNew = secret.isUnrelated
    ? stored.current_version === 1
    : secret.created !== undefined && !isSameTime(secret.created, stored.created_time);
  const state = isNew && !hasSettings(settings) ? 'withoutMetadata' : 'otherMetadata';
  return { state, settings, version: stored.current_metadata_version };
}

/**
 * Writes the settings of the backup.
 * @throws {Failure} `config` if the live ones are no longer those that were shown
 */
export function closeMetadataGap(live: LiveServer, secret: MetadataTarget, shown: MetadataGap): Promise<void> {
  return writeSettings(live, secret, shown.version, async () => {
    if (!isSameJson(await readMetadataGap(live, secret), shown)) throw changedMeanwhile(secret.path);
  });
}

/**
 * Writes the settings of a secret that has no metadata on the live server. Existing metadata stays as it is.
 * Call it before the values are written: `delete_version_after` applies only to later versions.
 * @throws {Failure} `config` if the secret has been created since it was shown
 */
export async function writeMetadata(
  live: LiveServer,
  secret: WithMetadata,
): Promise<'written' | 'exists' | 'forbidden'> {
  const requireAbsent = async (): Promise<void> => {
    if ((await readValues(live, secret)).version !== 0) throw changedMeanwhile(secret.path);
  };
  try {
    const stored = await readLiveSettings(live, apiPath(secret, 'metadata'));
    // An interrupted run may have written it.
    if (stored !== undefined) return isSameJson(stored, secret.metadata) ? 'written' : 'exists';
    await writeSettings(live, secret, 0, requireAbsent);
    return 'written';
  } catch (error) {
    const { code, reason } = asFailure(error);
    // The values matter more than a setting that this server lacks.
    if (reason === NOT_AS_SENT) return 'exists';
    if (code === 'server-forbidden' && reason !== NOT_CHECKED) return 'forbidden';
    throw error;
  }
}

type WithMetadata = SecretTarget & Pick<RecoveredSecret, 'metadata'>;

/** @param version for check-and-set, where the server has that for metadata */
function writeSettings(
  live: LiveServer,
  secret: WithMetadata,
  version: number | undefined,
  requirePrecondition: () => Promise<void>,
): Promise<void> {
  const path = apiPath(secret, 'metadata');
  return writeAndCheck(live, {
    path,
    send: async () => {
      await requirePrecondition();
      await requestServer(live, 'POST', path, { body: { ...secret.metadata, metadata_cas: version } });
    },
    findDifference: async () => lackingSettings(await readLiveSettings(live, path), secret.metadata),
  });
}
