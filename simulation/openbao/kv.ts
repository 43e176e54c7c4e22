import {
  type Call,
  DONE,
  type Fields,
  found,
  listed,
  NOT_FOUND,
  readOrWrite,
  refusal,
  type Response,
  UNSUPPORTED,
} from './messages.ts';
import { folderOf, type Mount, mountsIn } from './mounts.ts';
import { below, type Entries, namesBelow } from './storage.ts';

interface VersionState {
  readonly created_time: string;
  readonly deletion_time: string;
  readonly destroyed: boolean;
}

interface Metadata {
  readonly current_version: number;
  readonly created_time: string;
  readonly versions: Readonly<Record<string, VersionState>>;
}

/** A request for one secret of version 2. */
interface SecretCall extends Call {
  readonly folder: string;
  readonly name: string;
  readonly metadata: Metadata | undefined;
}

const SETTINGS = { cas_required: false, delete_version_after: '0s', max_versions: 0 };
/** How many versions of a secret an engine keeps by default. */
const MAX_VERSIONS = 10;

const isVersioned = ({ options }: Mount): boolean => options?.version === '2';

/** The prefix of the keys of an engine. Version 2 stores everything below a second UUID. */
function dataFolder(mount: Mount): string {
  return folderOf('mounts', mount) + (isVersioned(mount) ? `${mount.uuid}/` : '');
}

/** Writes the entries that a new engine has. */
export function setUpEngine({ storage }: Call, mount: Mount): void {
  if (!isVersioned(mount)) return;
  for (const name of ['archive/metadata', 'policy/metadata', 'upgrading']) storage.put(dataFolder(mount) + name, {});
}

/** Handles a request below a KV engine. */
export function handleKv(call: Call, mount: Mount): Response {
  const folder = dataFolder(mount);
  const rest = call.path.slice(mount.path.length);
  if (!isVersioned(mount))
    return call.method === 'LIST' ? list(call, folder, rest) : readOrWrite(call, folder + rest, call.body);
  if (rest === 'config') return handleConfig(call, `${folder}config`);
  const [area = '', ...parts] = rest.split('/');
  const name = parts.join('/');
  if (call.method === 'LIST') return area === 'metadata' ? list(call, `${folder}metadata/`, name) : UNSUPPORTED;
  const metadata = call.storage.get(`${folder}metadata/${name}`) as Metadata | undefined;
  return HANDLERS[`${call.method} ${area}`]?.({ ...call, folder, name, metadata }) ?? UNSUPPORTED;
}

function list({ storage }: Call, folder: string, name: string): Response {
  return listed(namesBelow(storage.entries, folder + name.replace(/[^/]$/, '$&/')));
}

function handleConfig(call: Call, key: string): Response {
  const settings = { ...SETTINGS, ...(call.storage.get(key) as Fields | undefined) };
  return call.method === 'GET' ? found(settings) : readOrWrite(call, key, { ...settings, ...call.body });
}

const versionKey = ({ folder, name }: SecretCall, version: number | string): string =>
  `${folder}versions/${name}@${version}`;

const HANDLERS: Readonly<Record<string, (call: SecretCall) => Response>> = {
  'GET data': readVersion,
  'POST data': writeVersion,
  'DELETE data': (call) => markVersions(call, [call.metadata?.current_version], new Date(call.now).toISOString()),
  'POST undelete': (call) => markVersions(call, call.body.versions as unknown[], ''),
  'GET metadata': ({ metadata }) => found(metadata && { ...SETTINGS, custom_metadata: null, ...metadata }),
  'DELETE metadata': (call) => {
    for (const version of Object.keys(call.metadata?.versions ?? {})) call.storage.delete(versionKey(call, version));
    call.storage.delete(`${call.folder}metadata/${call.name}`);
    return DONE;
  },
};

function readVersion(call: SecretCall): Response {
  const version = Number(call.query?.version ?? call.metadata?.current_version);
  const state = call.metadata?.versions[version];
  if (state === undefined) return NOT_FOUND;
  const metadata = { ...state, version };
  if (state.deletion_time !== '') return { status: 404, body: { data: { data: null, metadata } } };
  return found({ data: call.storage.get(versionKey(call, version)), metadata });
}

function writeVersion(call: SecretCall): Response {
  const time = new Date(call.now).toISOString();
  const { metadata = { current_version: 0, created_time: time, versions: {} }, storage } = call;
  const { data, options } = call.body as { data?: Fields; options?: { cas?: number } };
  if (data === undefined) return refusal(400, 'no data provided');
  if (options?.cas !== undefined && options.cas !== metadata.current_version)
    return refusal(400, 'check-and-set parameter did not match the current version');
  const version = metadata.current_version + 1;
  const state = { created_time: time, deletion_time: '', destroyed: false };
  storage.put(`${call.folder}salt`, {});
  storage.put(versionKey(call, version), data);
  const kept = Object.entries(metadata.versions).filter(([number]) => Number(number) > version - MAX_VERSIONS);
  storage.delete(versionKey(call, version - MAX_VERSIONS));
  const versions = { ...Object.fromEntries(kept), [version]: state };
  storage.put(`${call.folder}metadata/${call.name}`, { ...metadata, current_version: version, versions });
  return found({ ...state, version });
}

function markVersions(call: SecretCall, numbers: readonly unknown[], deletionTime: string): Response {
  const { metadata, storage, folder, name } = call;
  if (metadata === undefined) return DONE;
  const versions = Object.entries(metadata.versions).map(([number, state]) => [
    number,
    numbers.includes(Number(number)) ? { ...state, deletion_time: deletionTime } : state,
  ]);
  storage.put(`${folder}metadata/${name}`, { ...metadata, versions: Object.fromEntries(versions) as Fields });
  return DONE;
}

/** The paths of all secrets that can be read, such as `secret/app/db`. */
export function secretsIn(entries: Entries): Set<string> {
  const engines = mountsIn(entries, 'mounts').filter(({ type }) => type === 'kv');
  return new Set(engines.flatMap((mount) => readableIn(entries, mount).map((name) => mount.path + name)));
}

function readableIn(entries: Entries, mount: Mount): string[] {
  if (!isVersioned(mount)) return below(entries, dataFolder(mount)).map(([name]) => name);
  const isReadable = ({ versions, current_version: current }: Metadata): boolean =>
    versions[current]?.deletion_time === '';
  return below(entries, `${dataFolder(mount)}metadata/`)
    .filter(([, metadata]) => isReadable(metadata as Metadata))
    .map(([name]) => name);
}
