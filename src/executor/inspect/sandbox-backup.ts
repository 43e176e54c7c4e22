/** A backup that a sandbox has opened, read through OpenBao's API. */
import * as z from 'zod';
import { policySettingsIn } from '../../api/policy-settings.ts';
import { valuesSchema } from '../../api/recovered.ts';
import {
  type ListedName,
  type Metadata,
  type MountStorage,
  type MountTables,
  type NamespaceState,
  type OpenedBackup,
  type TableName,
  UnreadableEntry,
  type Values,
  type VersionState,
} from '../../archive/opened-backup.ts';
import { Failure, type FailureCode } from '../../base/failure.ts';
import { folderOf } from '../../base/paths.ts';
import { compareNames } from '../../reader/folders.ts';
import { apiPath, keysIn, type KvPath } from '../../recovery/common/paths.ts';
import { readMountRows } from '../../sandbox/engines.ts';
import { requestSandbox, type SandboxLogin } from '../../sandbox/login.ts';
import { type RawRequest, sandboxServerEntries, sandboxStorage } from './sandbox-storage.ts';

/** The namespaces and mounts of a sandbox. */
export function sandboxTables(sandbox: SandboxLogin): MountTables {
  return {
    // OpenBao lists namespaces in a random order.
    namespaces: async (parent) => (await listKeys(sandbox, `${parent}sys/namespaces`)).toSorted(compareNames),
    namespaceState: (parent, name) => namespaceState(sandbox, parent, name),
    mounts: (namespace, table) => readMountRows(sandbox, namespace, table),
  };
}

/** The contents of a sandbox. Reading a deleted version undeletes it there. */
export function sandboxBackup(
  sandbox: SandboxLogin,
  { clusterId, time }: Pick<OpenedBackup, 'clusterId' | 'time'>,
): OpenedBackup {
  const readApi = async (path: string, method = 'GET'): Promise<Values | undefined> =>
    plainSchema.safeParse(await requestSandbox(sandbox, method, path, { exact: true })).data?.data;
  return {
    clusterId,
    time,
    ...sandboxTables(sandbox),
    policies: (namespace, kind) => readPolicies(sandbox, `${namespace}sys/policies/${kind}`),
    policySettings: async (namespace, name) =>
      policySettingsIn((await readApi(`${namespace}sys/policies/acl/${name}`)) ?? {}),
    list: (folder) => list(sandbox, folder).catch(asUnreadable(folder)),
    has: (secret) => isListed(sandbox, secret).catch(asUnreadable(secret)),
    config: async ({ namespace, mount }) =>
      plainSchema.safeParse(await requestSandbox(sandbox, 'GET', `${namespace}${mount}config`)).data?.data ?? {},
    metadata: (secret) => readMetadata(sandbox, secret).catch(asUnreadable(secret)),
    readPlain: (secret) => readPlain(sandbox, secret).catch(asUnreadable(secret)),
    readVersion: (secret, version, state) => readVersion(sandbox, secret, version, state).catch(asUnreadable(secret)),
    storage: (namespace, table, path) => readStorage(sandbox, namespace, table, path),
    serverEntries: (namespace, folder) => sandboxServerEntries(rawRequestTo(sandbox), namespace, folder),
    readApi,
  };
}

function rawRequestTo(sandbox: SandboxLogin): RawRequest {
  return (method, path, query) => requestSandbox(sandbox, method, path, query && { query });
}

async function readStorage(
  sandbox: SandboxLogin,
  namespace: string,
  table: TableName,
  path: string,
): Promise<MountStorage> {
  const mount = new Map(await readMountRows(sandbox, namespace, table)).get(path);
  if (mount === undefined) throw new Failure('internal', 'the storage of an unknown mount was requested');
  return sandboxStorage(rawRequestTo(sandbox), {
    namespace,
    table,
    path,
    type: mount.type,
    uuid: mount.uuid,
  });
}

/**
 * The codes of failures that concern one entry: a refused read, a redirect for a name with an empty segment, and a name
 * with the segment `.` or `..`.
 */
const OF_ONE_ENTRY: ReadonlySet<FailureCode> = new Set(['server-failed', 'server-sealed', 'no-leader', 'config']);

/**
 * For `catch`: turns a failure of one entry into an {@link UnreadableEntry}. The server's message is dropped, since it
 * can be the secret's value.
 */
function asUnreadable({ namespace, mount, engine, name }: KvPath): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof Failure && OF_ONE_ENTRY.has(error.code))) throw error;
    throw new UnreadableEntry(
      `${namespace}${mount}${name}: the sandbox lists it, but does not return it (the reason is not shown: ` +
        "it can be the secret's value)",
      engine === 1 ? 'KV version 1 responds so for a secret whose only key is "error".' : undefined,
    );
  };
}

async function listKeys(sandbox: SandboxLogin, path: string): Promise<readonly string[]> {
  return keysIn(await requestSandbox(sandbox, 'LIST', path));
}

const namespaceSchema = z.object({ data: z.object({ locked: z.boolean().default(false) }) });

async function namespaceState(sandbox: SandboxLogin, parent: string, name: string): Promise<NamespaceState> {
  try {
    const response = await requestSandbox(sandbox, 'GET', `${parent}sys/namespaces/${name.slice(0, -1)}`);
    if (namespaceSchema.safeParse(response).data?.data.locked === true) return 'locked';
    await readMountRows(sandbox, parent + name, 'mounts');
    return 'open';
  } catch (error) {
    if (error instanceof Failure && error.code === 'server-sealed') return 'sealed';
    throw error;
  }
}

const policySchema = z.object({ data: z.object({ policy: z.string() }) });

async function readPolicies(sandbox: SandboxLogin, folder: string): Promise<Map<string, string>> {
  const policies = new Map<string, string>();
  for (const name of await listKeys(sandbox, folder)) {
    if (name === 'root') continue;
    const response = await requestSandbox(sandbox, 'GET', `${folder}/${name}`);
    // OpenBao still lists a policy that has expired.
    if (response !== undefined) policies.set(name, policySchema.parse(response).data.policy);
  }
  return policies;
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

async function readMetadata(sandbox: SandboxLogin, secret: KvPath): Promise<Metadata | undefined> {
  const response = await requestSandbox(sandbox, 'GET', apiPath(secret, 'metadata'));
  return response === undefined ? undefined : metadataSchema.parse(response).data;
}

const detailsSchema = z.object({ data: z.object({ key_info: valuesSchema }) });

/**
 * Lists a KV folder, with the metadata if the server returns it in the same request. OpenBao does, but Vault and KV
 * version 1 have no such request.
 */
async function list(sandbox: SandboxLogin, folder: KvPath): Promise<ListedName[]> {
  const response =
    folder.engine === 2
      ? await requestSandbox(sandbox, 'LIST', apiPath(folder, 'detailed-metadata')).catch(() => undefined)
      : undefined;
  const details = detailsSchema.safeParse(response).data?.data.key_info;
  if (details === undefined) return (await listKeys(sandbox, apiPath(folder, 'metadata'))).map((name) => ({ name }));
  return keysIn(response).map((name) => ({
    name,
    metadata: metadataSchema.safeParse({ data: details[name] }).data?.data,
  }));
}

async function isListed(sandbox: SandboxLogin, secret: KvPath): Promise<boolean> {
  const folder = folderOf(secret.name);
  const names = await listKeys(sandbox, apiPath({ ...secret, name: folder }, 'metadata'));
  return names.includes(secret.name.slice(folder.length));
}

const plainSchema = z.object({ data: valuesSchema });
const versionedSchema = z.object({ data: plainSchema });

async function readPlain(sandbox: SandboxLogin, secret: KvPath): Promise<Values | undefined> {
  const response = await requestSandbox(sandbox, 'GET', apiPath(secret, 'data'), { exact: true });
  return plainSchema.safeParse(response).data?.data;
}

async function readVersion(
  sandbox: SandboxLogin,
  secret: KvPath,
  version: number,
  state: VersionState,
): Promise<Values> {
  // The sandbox runs on today's clock, so it also hides versions that expired after the backup.
  if (state.deletion_time !== '')
    await requestSandbox(sandbox, 'POST', apiPath(secret, 'undelete'), { body: { versions: [version] } });
  const options = { exact: true, query: { version: String(version) } };
  const response = await requestSandbox(sandbox, 'GET', apiPath(secret, 'data'), options);
  const values = versionedSchema.safeParse(response).data?.data.data;
  if (values === undefined) throw new Failure('server-failed', `version ${version} has no values`);
  return values;
}
