import * as z from 'zod';
import { baoCommand } from '../../recovery/kv-commands.ts';
import { apiPath, engineOf, type KvPath } from '../../recovery/kv-path.ts';
import {
  valuesSchema,
  type RecoveredSecret,
  type RecoveredVersion,
  type SecretLocation,
} from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { hideSecretValue } from '../../openbao/refusal.ts';
import type { LiveServer } from './session.ts';
import { ignoreForbidden } from './permissions.ts';

/** What the live server has at the path of a secret. */
export interface CurrentSecret {
  /** The latest version, also of a deleted secret; 0 if there was none, and undefined in an engine of version 1. */
  readonly version?: number;
  readonly data: RecoveredVersion['data'] | undefined;
}

/** OpenBao accepts requests of up to 32 MiB by default, and JSON escapes can make a value longer. */
const MAX_BYTES = 64 * 2 ** 20;

const plainSchema = z.object({ data: valuesSchema });
const versionedSchema = z.object({
  data: z.object({ data: valuesSchema.nullable(), metadata: z.object({ version: z.int() }) }),
});

/**
 * Reads what a secret is now. Needs only `read` on its data.
 * @throws {Failure} `config` if its secrets engine is gone, moved, or of another version
 */
export async function readCurrent(live: LiveServer, secret: RecoveredSecret): Promise<CurrentSecret> {
  await requireEngine(live, secret);
  const { node, token, signal } = live;
  const options = { token, signal, exact: true, readNotFound: true, maxBytes: MAX_BYTES };
  const response = await node.request('GET', apiPath(secret, 'data'), options).catch(hideSecretValue);
  if (secret.engine === 1) return { data: plainSchema.safeParse(response).data?.data };
  const found = versionedSchema.safeParse(response).data?.data;
  return { version: found?.metadata.version ?? 0, data: found?.data ?? undefined };
}

const mountSchema = z.object({
  uuid: z.string().optional(),
  options: z.record(z.string(), z.string()).nullish(),
});
const mountAtSchema = z.object({ data: mountSchema.extend({ path: z.string() }) });
const mountsSchema = z.object({ data: z.object({ secret: z.record(z.string(), mountSchema) }) });

type LiveEngine = z.output<typeof mountAtSchema>['data'];

/** Reads the mounts that the token may use. A missing mount gives a 403 too. */
function readUiMounts({ node, token, signal }: LiveServer, namespace: string, below = ''): Promise<unknown> {
  return node
    .request('GET', `${namespace}sys/internal/ui/mounts${below}`, { token, signal })
    .catch(ignoreForbidden);
}

/** The engine that serves a path now. */
async function engineAt(
  live: LiveServer,
  { namespace, mount, name }: KvPath,
): Promise<LiveEngine | undefined> {
  return mountAtSchema.safeParse(await readUiMounts(live, namespace, `/${mount}${name}`)).data?.data;
}

/** The engine of a backup, wherever it is mounted now. */
async function engineById(
  live: LiveServer,
  { namespace, mountId }: SecretLocation,
): Promise<LiveEngine | undefined> {
  const mounts = mountsSchema.safeParse(await readUiMounts(live, namespace)).data?.data.secret ?? {};
  return Object.entries(mounts)
    .map(([path, mount]) => ({ ...mount, path }))
    .find(({ uuid }) => uuid !== undefined && uuid === mountId);
}

/**
 * The location that the live server's policies apply to: an engine can have been upgraded, moved or replaced since the backup.
 * It is that of the backup if the token sees no such engine.
 */
export async function liveLocation(live: LiveServer, location: SecretLocation): Promise<KvPath> {
  const { namespace, mount, name } = location;
  try {
    const same = await engineById(live, location);
    if (same !== undefined) return { namespace, mount: same.path, engine: engineOf(same), name };
    const other = await engineAt(live, location);
    if (other === undefined) return location;
    return {
      namespace,
      mount: other.path,
      engine: engineOf(other),
      name: (mount + name).slice(other.path.length),
    };
  } catch (error) {
    // A namespace that is deleted, sealed or locked shows no engines.
    const isClosed = error instanceof Failure && ['server-sealed', 'server-failed'].includes(error.code);
    if (isClosed && namespace !== '') return location;
    throw error;
  }
}

async function requireEngine(live: LiveServer, secret: RecoveredSecret): Promise<void> {
  const { namespace, mount, engine } = secret;
  const found = await engineAt(live, secret);
  if (found?.path !== mount) throw await missingEngine(live, secret);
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
      hint: `Write the secret to a file with --file, or enable the engine: ${enable}`,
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
  secret: RecoveredSecret,
): Promise<'written' | 'exists' | 'forbidden'> {
  const { node, token, signal } = live;
  const path = apiPath(secret, 'metadata');
  if ((await readCurrent(live, secret)).version !== 0) throw changed(secret);
  try {
    if ((await node.request('GET', path, { token, signal })) !== undefined) return 'exists';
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
  const { node, token, signal } = live;
  const path = apiPath(secret, 'data');
  if (secret.engine === 1) {
    // This engine has no check-and-set, so a change between the two requests is not noticed.
    const { data: now } = await readCurrent(live, secret);
    if (JSON.stringify(now) !== JSON.stringify(shown.data)) throw changed(secret);
    await node.request('POST', path, { token, body: data, signal });
    return undefined;
  }
  const body = { options: { cas: shown.version }, data };
  try {
    return writtenSchema.parse(await node.request('POST', path, { token, body, signal })).data.version;
  } catch (error) {
    throw error instanceof Failure && error.message.includes('check-and-set') ? changed(secret) : error;
  }
}

function changed({ path }: RecoveredSecret): Failure {
  return new Failure('config', `${path}: was changed in the meantime, and nothing was written`, {
    hint: 'Run the command again to see what it is now.',
  });
}
