import * as z from 'zod';
import { baoCommand } from '../kv-commands.ts';
import { engineOf, isKv } from '../../api/kv-engine.ts';
import { apiPath, type KvPath } from '../kv-path.ts';
import { changedSettings, isSameJson } from '../kv-settings.ts';
import { engineAt, engineById, requireSameNamespace } from './mounts.ts';
import { valuesSchema, type RecoveredSecret, type RecoveredVersion } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { hideSecretValue, isRefusedFor } from '../../openbao/refusal.ts';
import type { LiveServer } from './server.ts';
import { ignoreForbidden } from './permissions.ts';

/** What the live server has at the path of a secret. */
export interface CurrentSecret {
  /** The latest version, also of a deleted secret; 0 if there was none, and undefined in an engine of version 1. */
  readonly version?: number;
  /** When that version was written. */
  readonly time?: string | undefined;
  /** When it was deleted, or expires. */
  readonly deletionTime?: string | undefined;
  readonly isDestroyed?: boolean | undefined;
  /** Whether it exists, and OpenBao does not return it. */
  readonly isUnreadable?: boolean;
  readonly data: RecoveredVersion['data'] | undefined;
}

/** Where a secret is written. */
type Target = KvPath & Pick<RecoveredSecret, 'path'>;

/** OpenBao accepts requests of up to 32 MiB by default, and JSON escapes can make a value longer. */
const MAX_BYTES = 64 * 2 ** 20;

const plainSchema = z.object({ data: valuesSchema });
const versionedSchema = z.object({
  data: z.object({
    data: valuesSchema.nullable(),
    metadata: z.object({
      version: z.int(),
      created_time: z.string().optional(),
      deletion_time: z.string().optional(),
      destroyed: z.boolean().optional(),
    }),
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
export async function readValues(
  { node, token, signal }: LiveServer,
  secret: KvPath,
): Promise<CurrentSecret> {
  const options = { token, signal, exact: true, readNotFound: true, maxBytes: MAX_BYTES };
  const response = await node.request('GET', apiPath(secret, 'data'), options).catch(hideSecretValue);
  if (secret.engine === 1) return { data: plainSchema.safeParse(response).data?.data };
  const found = versionedSchema.safeParse(response).data?.data;
  if (found === undefined) return { version: 0, data: undefined };
  const { version, created_time: time, deletion_time: deletionTime, destroyed: isDestroyed } = found.metadata;
  return { version, time, deletionTime, isDestroyed, data: found.data ?? undefined };
}

async function requireEngine(live: LiveServer, secret: RecoveredSecret): Promise<void> {
  const { namespace, mount, engine } = secret;
  const found = await engineAt(live, secret);
  if (found?.path !== mount) throw await missingEngine(live, secret);
  await requireSameNamespace(live, secret);
  const { type = 'kv' } = found;
  if (!isKv({ type })) {
    throw new Failure('config', `${namespace}${mount}: is a secrets engine of type ${type} now`, {
      hint: 'Write the secret to a file with --file.',
    });
  }
  if (engineOf(found) === engine) return;
  throw new Failure(
    'config',
    `${namespace}${mount}: has another version of the KV engine now than in the backup`,
    {
      hint: 'Write the secret to a file with --file, and put it back with bao kv put.',
    },
  );
}

async function missingEngine(live: LiveServer, secret: RecoveredSecret): Promise<Failure> {
  const { namespace, mount, name, engine } = secret;
  const moved = (await engineById(live, secret))?.path;
  if (moved !== undefined) {
    return new Failure(
      'config',
      `${namespace}${mount}: the secrets engine was moved to ${namespace}${moved} since the backup`,
      {
        hint: `Add --file=secret.json, then run: ${baoCommand('kv put', namespace, [moved + name, '@secret.json'])}`,
      },
    );
  }
  const enable = baoCommand('secrets enable', namespace, [`-path=${mount}`, `-version=${engine}`, 'kv']);
  return new Failure(
    'config',
    `${namespace}${mount}: the secrets engine was deleted since the backup, or your token may not use it`,
    {
      hint: `To get the whole engine back, recover ${mount} with --recursive. For this secret alone, add --file, or enable the engine: ${enable}`,
    },
  );
}

/**
 * Writes the settings of a secret that has no metadata on the live server. Existing metadata stays as it is.
 * Call it before {@link writeBack}: `delete_version_after` applies only to later versions.
 * @throws {Failure} `config` if the secret has been created since it was shown
 */
export async function writeMetadata(
  live: LiveServer,
  secret: Target & Pick<RecoveredSecret, 'metadata'>,
): Promise<'written' | 'exists' | 'forbidden'> {
  const { node, token, signal } = live;
  const path = apiPath(secret, 'metadata');
  if ((await readValues(live, secret)).version !== 0) throw changed(secret);
  try {
    const stored = plainSchema.safeParse(await node.request('GET', path, { token, signal })).data?.data;
    // An interrupted run may have written it.
    if (stored !== undefined)
      return isSameJson(changedSettings(stored), secret.metadata) ? 'written' : 'exists';
    await node.request('POST', path, { token, signal, body: { ...secret.metadata, metadata_cas: 0 } });
    return 'written';
  } catch (error) {
    ignoreForbidden(error);
    return 'forbidden';
  }
}

const writtenSchema = z.object({ data: z.object({ version: z.int() }) });

/**
 * Writes a version from a backup to the live server, if that still has what the user was shown.
 * @returns the number of the new version, where the engine has numbers
 * @throws {Failure} `config` if the secret has changed since
 */
export async function writeBack(
  live: LiveServer,
  secret: RecoveredSecret,
  { data }: RecoveredVersion,
  shown: CurrentSecret,
): Promise<number | undefined> {
  if (secret.engine === 1) {
    await requireEngine(live, secret);
    await requireUnchanged(live, secret, shown);
  }
  return writeValues(live, secret, data, shown);
}

/**
 * Reads a secret again. KV version 1 has no check-and-set, so there a change between this and the write is not noticed.
 * @throws {Failure} `config` if it is not what was shown
 */
export async function requireUnchanged(
  live: LiveServer,
  secret: Target,
  shown: CurrentSecret,
): Promise<void> {
  const now = await readValues(live, secret);
  if (now.time !== shown.time || !isSameJson(now.data, shown.data)) throw changed(secret);
}

/**
 * Writes values; in KV version 2 only over the version that was shown.
 * @returns the number of the new version, where the engine has numbers
 * @throws {Failure} `config` if there is another version
 */
export async function writeValues(
  { node, token, signal }: LiveServer,
  secret: Target,
  data: RecoveredVersion['data'],
  shown: CurrentSecret,
): Promise<number | undefined> {
  const path = apiPath(secret, 'data');
  if (secret.engine === 1) {
    await node.request('POST', path, { token, body: data, signal });
    return undefined;
  }
  const body = { options: { cas: shown.version }, data };
  try {
    return writtenSchema.parse(await node.request('POST', path, { token, body, signal })).data.version;
  } catch (error) {
    throw isRefusedFor(error, 'check-and-set') ? changed(secret) : error;
  }
}

/** The failure for a secret that is no longer what the user was shown. */
export function changed({ path }: Target): Failure {
  return new Failure('config', `${path}: was changed in the meantime, and nothing was written`, {
    hint: 'Run the command again to see what it is now.',
  });
}
