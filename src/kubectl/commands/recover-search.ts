/** The plugin's side of the search in backups. */
import type { Miss } from '../../api/recovered.ts';
import type { Found } from '../../api/recovered-folder.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { parseTime } from '../../base/parse-time.ts';
import type { CommandFor } from '../../recovery/common/doubts.ts';
import { createOneTimeKey } from '../../recovery/common/envelope.ts';
import { type RecoverFlags, searchArguments } from '../../recovery/common/flags.ts';
import { apiPath, folderPath } from '../../recovery/common/paths.ts';
import { hiddenFolderFailure } from '../../recovery/kv/folder-access.ts';
import { liveLocation } from '../../recovery/live/mounts.ts';
import type { LiveSession } from '../../recovery/live/permissions.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import type { CopyFlag } from '../jobs/use-copy.ts';
import { failureFrom } from '../jobs/wait-for-job.ts';
import { type AsOfFlag, executorAsOfFlags, type OpenFlags } from './flags.ts';
import type { Executor } from './look-into.ts';

/** The flags of `recover`. */
export interface RecoverOptions extends AsOfFlag, CopyFlag, RecoverFlags, OpenFlags {}

/** The backups of a cluster. */
export interface ClusterBackups extends Pick<Executor, 'runExecutor'> {
  /** While retention is held: name of the last backup that has the lost data. */
  readonly lastGood?: string | undefined;
  /** The user's command with a choice that ends a doubt. */
  readonly commandFor?: CommandFor;
  /** Called if the search ends without the secret. */
  readonly onMiss?: () => void;
  /**
   * Called once a whole engine is back in the live server, with whether it had to be enabled.
   * @returns a function that shows how to accept its loss; undefined if nothing has to be accepted
   */
  readonly stepAfterEngine?: (isNew: boolean) => (() => void) | undefined;
}

/**
 * Lets the executor search the backups, and decrypts its result.
 * @param path from the root namespace
 */
export async function search(source: ClusterBackups, path: string, options: RecoverOptions): Promise<Found> {
  const flags = [...searchFlags(options, source), ...executorAsOfFlags(options)];
  const key = await createOneTimeKey();
  const report = await source
    .runExecutor(['recover', `--for=${key.publicKey}`, ...flags, '--', path])
    .catch((error: unknown) => {
      if (asFailure(error).code === 'object-missing') source.onMiss?.();
      throw error;
    });
  return key.decrypt(report.envelope);
}

function searchFlags(options: RecoverOptions, { lastGood }: ClusterBackups): string[] {
  // A bad time is refused before a pod is started.
  const before = options.before === undefined ? undefined : parseTime(options.before, '--before').toISOString();
  const isChosen = (before ?? options.backup) !== undefined;
  return [
    ...searchArguments({ ...options, before }),
    ...(isChosen || lastGood === undefined ? [] : [`--fallback=${lastGood}`]),
  ];
}

/**
 * The failure for a miss, with only the details that the token may see.
 * @throws {Failure} `server-forbidden` if it may not read the secret, whether or not a backup has that
 */
export async function failureFor(
  { live, permissions }: LiveSession,
  miss: Miss,
  path: string,
  { recursive }: RecoverOptions,
): Promise<Failure> {
  const { failure, readPath, listPath } = await withLivePaths(live, miss);
  if (listPath !== undefined && (await permissions.allow('list', listPath))) return failureFrom(failure);
  if (listPath !== undefined && recursive === true) return hiddenFolderFailure(`${path}/`);
  if (readPath !== undefined) await permissions.requireRead(readPath, path);
  if (listPath === undefined) return failureFrom(failure);
  return new Failure('config', `${path}: is not a secret in the backups that were searched`, {
    hint: 'Give the full path of one secret, or add --recursive for a folder.',
  });
}

/** A miss with the API paths that the live server has for it. */
async function withLivePaths(live: LiveServer, miss: Miss): Promise<Miss> {
  if (miss.location === undefined) return miss;
  const location = await liveLocation(live, miss.location);
  const listPath = miss.listPath && folderPath(location);
  return { ...miss, readPath: apiPath(location, 'data'), listPath };
}
