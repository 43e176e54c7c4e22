import * as z from 'zod';
import { apiPath, keysIn, type KvPath } from '../../recovery/kv-path.ts';
import { changedSettings } from '../../recovery/kv-settings.ts';
import { valuesSchema, type RecoveredSecret, type RecoveredVersion } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import type { OpenBaoNode, RequestOptions } from '../../openbao/node.ts';
import { hideSecretValue } from '../../openbao/refusal.ts';

/** What a request to a sandbox takes. */
export interface SandboxReader {
  readonly node: Pick<OpenBaoNode, 'request'>;
  readonly token: string;
  readonly signal: AbortSignal;
}

/** A sandbox that can be read. */
export interface UnsealedSandbox extends SandboxReader {
  /** The cluster whose data it has. A snapshot without a manifest shows that only once it is open. */
  readonly clusterId: string;
  /** When its backup was finished. */
  readonly time: Date;
}

/** The sandbox is our own process, and KV version 1 cannot list in pages. This fits a folder of six million UUIDs. */
const MAX_BYTES = 256 * 2 ** 20;

/** Sends a request to a sandbox. */
export function requestSandbox(
  { node, token, signal }: SandboxReader,
  method: string,
  path: string,
  options: RequestOptions = {},
): Promise<unknown> {
  return node.request(method, path, { token, signal, maxBytes: MAX_BYTES, ...options });
}

const mountSchema = z.looseObject({
  type: z.string(),
  uuid: z.string().optional(),
  options: z.record(z.string(), z.string()).nullish(),
});
const mountsSchema = z.object({ data: z.record(z.string(), mountSchema) });

/** A secrets engine or an auth method. */
export type Mount = z.output<typeof mountSchema>;

/** The secrets engines or the auth methods of a namespace, by their paths. */
export async function readMounts(
  sandbox: SandboxReader,
  namespace: string,
  table: 'mounts' | 'auth',
): Promise<[string, Mount][]> {
  return Object.entries(
    mountsSchema.parse(await requestSandbox(sandbox, 'GET', `${namespace}sys/${table}`)).data,
  );
}

const namespaceSchema = z.object({ data: z.object({ locked: z.boolean().default(false) }) });

/** Whether the child `name` (without a slash) of a namespace can be read. */
export async function namespaceState(
  sandbox: SandboxReader,
  parent: string,
  name: string,
): Promise<'open' | 'locked' | 'sealed' | 'missing'> {
  if (!(await listKeys(sandbox, `${parent}sys/namespaces`)).includes(`${name}/`)) return 'missing';
  try {
    const response = await requestSandbox(sandbox, 'GET', `${parent}sys/namespaces/${name}`);
    if (namespaceSchema.safeParse(response).data?.data.locked === true) return 'locked';
    await readMounts(sandbox, `${parent}${name}/`, 'mounts');
    return 'open';
  } catch (error) {
    if (error instanceof Failure && error.code === 'server-sealed') return 'sealed';
    throw error;
  }
}

/** Names below an API path; those that end in a slash are folders. */
export async function listKeys(sandbox: SandboxReader, path: string): Promise<readonly string[]> {
  return keysIn(await requestSandbox(sandbox, 'LIST', path));
}

const metadataSchema = z.object({
  data: z.looseObject({
    current_version: z.int(),
    created_time: z.string().optional(),
    versions: z.record(
      z.string(),
      z.object({
        created_time: z.string(),
        deletion_time: z.string().default(''),
        destroyed: z.boolean().default(false),
      }),
    ),
  }),
});

/** The metadata of a secret in KV version 2. */
export type Metadata = z.output<typeof metadataSchema>['data'];

/** Reads the metadata of a secret; undefined if there is no such secret. */
export async function readMetadata(sandbox: UnsealedSandbox, secret: KvPath): Promise<Metadata | undefined> {
  const response = await requestSandbox(sandbox, 'GET', apiPath(secret, 'metadata'));
  return response === undefined ? undefined : metadataSchema.parse(response).data;
}

const detailsSchema = z.object({ data: z.object({ key_info: valuesSchema }) });

/**
 * The names in a folder, with their metadata where one request returns it all. Vault and KV version 1 have no such request.
 * @param folder its name is empty, or ends in a slash
 */
export async function listWithMetadata(
  sandbox: UnsealedSandbox,
  folder: KvPath,
): Promise<[name: string, metadata?: Metadata | undefined][]> {
  const response =
    folder.engine === 2
      ? await requestSandbox(sandbox, 'LIST', apiPath(folder, 'detailed-metadata')).catch(() => undefined)
      : undefined;
  const details = detailsSchema.safeParse(response).data?.data.key_info;
  if (details === undefined)
    return (await listKeys(sandbox, apiPath(folder, 'metadata'))).map((name) => [name]);
  return keysIn(response).map((name) => [name, metadataSchema.safeParse({ data: details[name] }).data?.data]);
}

/** Whether a version was deleted at the time of the backup. With `delete_version_after`, its deletion time can be later. */
export function wasDeleted({ time }: UnsealedSandbox, deletionTime: string): boolean {
  return deletionTime !== '' && Date.parse(deletionTime) <= time.getTime();
}

const plainSchema = z.object({ data: valuesSchema });
const versionedSchema = z.object({ data: plainSchema });

/** The settings of a KV engine of version 2 that are not defaults. */
export async function readConfig(
  sandbox: UnsealedSandbox,
  { namespace, mount }: KvPath,
): Promise<Record<string, unknown>> {
  const response = await requestSandbox(sandbox, 'GET', `${namespace}${mount}config`);
  return changedSettings(plainSchema.safeParse(response).data?.data);
}

/** The values of a secret in KV version 1. */
export async function readPlain(
  sandbox: UnsealedSandbox,
  secret: KvPath,
): Promise<RecoveredVersion['data'] | undefined> {
  const request = requestSandbox(sandbox, 'GET', apiPath(secret, 'data'), { exact: true });
  return plainSchema.safeParse(await request.catch(hideSecretValue)).data?.data;
}

/** The values of one version in KV version 2. Undeletes it in the sandbox if it has a deletion time. */
export async function readVersion(
  sandbox: UnsealedSandbox,
  secret: KvPath,
  version: number,
  deletionTime: string,
): Promise<RecoveredVersion['data'] | undefined> {
  // The sandbox runs on today's clock, so it also hides versions that expired after the backup.
  if (deletionTime !== '')
    await requestSandbox(sandbox, 'POST', apiPath(secret, 'undelete'), { body: { versions: [version] } });
  const options = { exact: true, query: { version: String(version) } };
  const response = await requestSandbox(sandbox, 'GET', apiPath(secret, 'data'), options);
  return versionedSchema.safeParse(response).data?.data.data;
}

/** All versions of a secret that still have their data, and its settings. */
export async function readSecret(
  sandbox: UnsealedSandbox,
  secret: KvPath,
): Promise<
  Pick<RecoveredSecret, 'versions' | 'created' | 'metadata' | 'mountRequiresCas' | 'destroyedVersion'>
> {
  if (secret.engine === 1) {
    const data = await readPlain(sandbox, secret);
    return { metadata: {}, versions: data === undefined ? [] : [{ deleted: false, data }] };
  }
  const stored = await readMetadata(sandbox, secret);
  if (stored === undefined) return { metadata: {}, versions: [] };
  const config = await readConfig(sandbox, secret);
  const latest = stored.current_version;
  return {
    versions: await readVersions(sandbox, secret, stored.versions),
    created: stored.created_time,
    metadata: changedSettings(stored),
    ...(config.cas_required === true && { mountRequiresCas: true }),
    ...(stored.versions[latest]?.destroyed && { destroyedVersion: latest }),
  };
}

async function readVersions(
  sandbox: UnsealedSandbox,
  secret: KvPath,
  stored: Metadata['versions'],
): Promise<RecoveredVersion[]> {
  const versions: RecoveredVersion[] = [];
  for (const [number, { created_time: time, deletion_time: end, destroyed }] of Object.entries(stored)) {
    if (destroyed) continue;
    const version = Number(number);
    const data = await readVersion(sandbox, secret, version, end);
    if (data !== undefined) versions.unshift({ version, time, deleted: wasDeleted(sandbox, end), data });
  }
  return versions;
}
