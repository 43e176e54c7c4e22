/** The metadata of a live secret that has the values of a backup already. */
import * as z from 'zod';
import type { RecoveredSecret } from '../../api/recovered.ts';
import { isSameJson } from '../../base/json.ts';
import { apiPath } from '../common/paths.ts';
import { ignoreForbidden } from '../live/permissions.ts';
import type { LiveServer } from '../live/server.ts';
import type { Destination } from './destination.ts';
import { changed } from './live-secret.ts';
import { changedSettings, hasSettings, isSameTime } from './settings.ts';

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

const storedSchema = z.object({
  data: z.looseObject({
    created_time: z.string().optional(),
    current_version: z.int().optional(),
    current_metadata_version: z.int().optional(),
  }),
});

/** @returns undefined if the live secret has each setting of the backup, or the token may not see that */
export async function readMetadataGap(
  { node, token, signal }: LiveServer,
  secret: MetadataTarget,
): Promise<MetadataGap | undefined> {
  if (secret.engine === 1 || !hasSettings(secret.metadata)) return undefined;
  const response = await node.request('GET', apiPath(secret, 'metadata'), { token, signal }).catch(ignoreForbidden);
  const stored = storedSchema.safeParse(response).data?.data;
  if (stored === undefined) return undefined;
  const settings = changedSettings(stored);
  if (Object.entries(secret.metadata).every(([name, value]) => isSameJson(settings[name], value))) return undefined;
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
export async function closeMetadataGap(live: LiveServer, secret: MetadataTarget, shown: MetadataGap): Promise<void> {
  const { node, token, signal } = live;
  if (!isSameJson(await readMetadataGap(live, secret), shown)) throw changed(secret);
  const body = { ...secret.metadata, metadata_cas: shown.version };
  await node.request('POST', apiPath(secret, 'metadata'), { token, signal, body });
}
