import * as z from 'zod';
import { engineOf, isKv } from '../../api/kv-engine.ts';
import { cliOf } from '../../api/product.ts';
import { type RecoveredSecret, type RecoveredVersion, valuesSchema } from '../../api/recovered.ts';
import type { Values } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { isSameJson } from '../../base/json.ts';
import { isRefusedFor, notOpenBao } from '../../openbao/refusal.ts';
import { BAO } from '../../printed/bao.ts';
import { ELSEWHERE } from '../common/flags.ts';
import { apiPath, type KvPath, toFlag } from '../common/paths.ts';
import { changedMeanwhile, IS_MISSING, writeAndCheck } from '../live/checked-write.ts';
import { engineAt, liveEngines, MissingPlace } from '../live/mounts.ts';
import { requireUnmoved } from '../live/moved-engine.ts';
import { ignoreForbidden } from '../live/permissions.ts';
import { requestServer } from '../live/requests.ts';
import type { LiveServer } from '../live/server.ts';
import { requireSameNamespace } from './engine.ts';
import { isSameValues } from './settings.ts';

/** What the live server has at the path of a secret. */
export interface CurrentSecret {
  /**
   * The latest version, also of a deleted secret; 0 if there was none, and undefined in an engine of version 1 or if it
   * is unknown.
   */
  readonly version?: number;
  /** When that version was written. */
  readonly time?: string | undefined;
  /** When it was deleted, or expires. */
  readonly deletionTime?: string | undefined;
  readonly isDestroyed?: boolean | undefined;
  /** Why OpenBao does not return it: its storage is damaged, or in KV version 1 its only key is `error`. */
  readonly unreadable?: 'damaged' | 'error-key';
  readonly data: RecoveredVersion['data'] | undefined;
}

/** Where a secret is written. */
export type SecretTarget = KvPath & Pick<RecoveredSecret, 'path'>;

const versionedSchema = z.object({
  data: valuesSchema.nullable(),
  metadata: z.object({
    version: z.int(),
    created_time: z.string().optional(),
    deletion_time: z.string().optional(),
    destroyed: z.boolean().optional(),
  }),
});

/**
 * Reads what a secret is now. Needs only `read` on its data.
 * @throws {Failure} `config` if its secrets engine is gone, moved, or of another version
 */
export async function readCurrent(live: LiveServer, secret: RecoveredSecret): Promise<CurrentSecret> {
  await requireEngine(live, secret);
  return readValues(live, secret);
}

/** {@link readCurrent} for an engine that has been checked. */
export async function readValues(live: LiveServer, secret: KvPath): Promise<CurrentSecret> {
  const path = apiPath(secret, 'data');
  let response: Values | undefined;
  try {
    response = await requestServer(live, 'GET', path, { readNotFound: true });
  } catch (error) {
    // The reason of this refusal is the secret's value.
    if (secret.engine === 1 && statusOf(error) === 400) return { data: undefined, unreadable: 'error-key' };
    if (statusOf(error) !== 500) throw error;
    return { data: undefined, unreadable: 'damaged', ...(await readLatestNumber(live, secret)) };
  }
  if (secret.engine === 1) return { data: response };
  if (response === undefined) return { version: 0, data: undefined };
  const found = versionedSchema.safeParse(response).data;
  if (found === undefined) throw notOpenBao(live.node.address, path);
  const { version, created_time: time, deletion_time: deletionTime, destroyed: isDestroyed } = found.metadata;
  return { version, time, deletionTime, isDestroyed, data: found.data ?? undefined };
}

function statusOf(error: unknown): number | undefined {
  return error instanceof Failure && error.code === 'server-failed' ? error.httpStatus : undefined;
}

const currentSchema = z.object({ current_version: z.int() });

/** The number for check-and-set, if the token may read the metadata, and that is intact. */
async function readLatestNumber(live: LiveServer, secret: KvPath): Promise<Pick<CurrentSecret, 'version'>> {
  if (secret.engine === 1) return {};
  const response = await requestServer(live, 'GET', apiPath(secret, 'metadata')).catch((error: unknown) =>
    statusOf(error) === 500 ? undefined : ignoreForbidden(error),
  );
  const version = currentSchema.safeParse(response).data?.current_version;
  return version === undefined ? {} : { version };
}

async function requireEngine(live: LiveServer, secret: RecoveredSecret): Promise<void> {
  const { namespace, mount, engine } = secret;
  const found = await engineAt(live, secret);
  if (found?.path !== mount) throw await missingEngine(live, secret);
  await requireSameNamespace(live, secret);
  const { type = 'kv' } = found;
  if (!isKv({ type })) {
    throw new Failure('config', `${namespace}${mount}: is a secrets engine of type ${type} now`, {
      hint: ELSEWHERE,
    });
  }
  if (engineOf(found) === engine) return;
  throw new Failure('config', `${namespace}${mount}: has another version of the KV engine now than in the backup`, {
    hint: `To write the secret there, use ${toFlag(live.namespace, secret)}`,
  });
}

async function missingEngine(live: LiveServer, secret: RecoveredSecret): Promise<Failure> {
  const { namespace } = secret;
  await requireUnmoved(
    live,
    secret,
    await liveEngines(live, namespace),
    ({ namespace: there, path }) =>
      `To write the secret there, use ${toFlag(live.namespace, { ...secret, namespace: there, mount: path })}`,
  );
  return new MissingPlace(secret);
}

/**
 * Writes a version from a backup to the live server, if that still has what the user was shown.
 * @returns the number of the new version, where the engine has numbers
 * @throws {Failure} as {@link writeValues}
 */
export async function writeBack(
  live: LiveServer,
  secret: RecoveredSecret,
  { data }: RecoveredVersion,
  shown: CurrentSecret,
): Promise<number | undefined> {
  if (secret.engine === 1) await requireEngine(live, secret);
  return writeValues(live, secret, data, shown);
}

/**
 * Reads a secret again. KV version 1 has no check-and-set, so there a change between this and the write is not noticed.
 * @throws {Failure} `config` if it is not what was shown
 */
export async function requireUnchanged(live: LiveServer, secret: SecretTarget, shown: CurrentSecret): Promise<void> {
  const now = await readValues(live, secret);
  if (now.time !== shown.time || now.unreadable !== shown.unreadable || !isSameJson(now.data, shown.data))
    throw changedMeanwhile(secret.path);
}

/**
 * Writes values over those that were shown, and reads them back.
 * @returns the number of the new version, where the engine has numbers
 * @throws {Failure} `config` if the secret has changed since; or as {@link writeAndCheck}
 */
export async function writeValues(
  live: LiveServer,
  secret: SecretTarget,
  data: RecoveredVersion['data'],
  shown: CurrentSecret,
): Promise<number | undefined> {
  if (secret.engine === 2 && shown.version === undefined) {
    const remove = BAO.deleteMetadata({ ...secret, program: cliOf(live.product) });
    throw new Failure('server-failed', `${secret.path}: the running OpenBao returns neither it nor its metadata`, {
      hint:
        'To overwrite it, your token needs read on its metadata. ' +
        `If that is damaged too, remove all its versions: ${remove}`,
    });
  }
  const body = secret.engine === 1 ? data : { options: { cas: shown.version }, data };
  let back: CurrentSecret | undefined;
  await writeAndCheck(live, {
    path: secret.path,
    send: async () => {
      // Check-and-set misses an undelete, and a secret that was removed and has reached the same version again.
      if (shown.version !== 0) await requireUnchanged(live, secret, shown);
      await requestServer(live, 'POST', apiPath(secret, 'data'), { body }).catch((error: unknown) => {
        throw isRefusedFor(error, 'check-and-set') ? changedMeanwhile(secret.path) : error;
      });
    },
    findDifference: async () => {
      back = await readValues(live, secret);
      if (back.unreadable === 'damaged') throw new Failure('server-failed', 'OpenBao fails to read it');
      if (isSameValues(secret.engine, back.data, data)) return undefined;
      return back.data === undefined ? IS_MISSING : 'it has other values';
    },
  });
  return back?.version;
}
