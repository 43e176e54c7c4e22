/** Where `recover` writes KV secrets: back to their own path, or to that of `--to`. No I/O. */
import { engineOf, isKv } from '../../api/kv-engine.ts';
import type { SecretLocation } from '../../api/recovered.ts';
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { trimSlashes } from '../../base/paths.ts';
import { warning, type Words } from '../../base/words.ts';
import { BAO } from '../../printed/bao.ts';
import { invalidTo } from '../common/flags.ts';
import { whyFileOnly } from '../common/odd-names.ts';
import { asFolder, inFolder, type KvPath, pathOf } from '../common/paths.ts';
import { isSameMount, type LiveEngine, type LivePath } from '../live/mounts.ts';

/** A secret or a folder in a backup. The path of a folder ends in a slash. */
type Source = SecretLocation & Pick<RecoveredFolder, 'path' | 'program'>;

/**
 * A secret or a folder of the live server. An engine that does not have its `mountId` may get the settings of the one
 * in the backup.
 */
export interface Destination extends SecretLocation {
  /** From the root namespace. That of a folder ends in a slash. */
  readonly path: string;
  /** Whether the user has named it with `--to`. */
  readonly isNamed: boolean;
  /**
   * Whether it is not what the backup was made of, so that the times and version numbers of the backup say nothing
   * about it.
   */
  readonly isUnrelated: boolean;
}

/** OpenBao mounts no secrets engine below these, whether or not a token may see them. */
const RESERVED = /^(audit|auth|cubbyhole|identity|sys)\//;

/** The destination without `--to`. */
export function inPlace({ namespace, mount, engine, name, mountId, path }: Source): Destination {
  return { namespace, mount, engine, name, mountId, path, isNamed: false, isUnrelated: false };
}

/**
 * The destination with `--to`.
 * @param to what that path means on the live server
 * @throws {Failure} `config` if it cannot take the secret or the folder
 */
export function destinationAt(source: Source, to: LivePath): Destination {
  const location = to.mount === undefined ? withoutEngine(source, to) : inEngine(source, to, to.mount);
  const isFolder = source.path.endsWith('/');
  if (!isFolder && location.name === '')
    throw invalidTo(`${pathOf(location)} is a secrets engine`, 'Add the name of the secret.');
  const isSameEngine =
    isSameMount(source, location) || (source.mountId !== undefined && source.mountId === to.mount?.uuid);
  return {
    ...location,
    path: pathOf(isFolder ? asFolder(location) : location),
    isNamed: true,
    isUnrelated: !isSameEngine || location.name !== source.name,
  };
}

/** The warnings for a `--to` that looks like a path of the API, unless the original has such a folder too. */
export function warnOfApiPath({ engine, name, path }: Destination, source: Pick<Source, 'name'>): Words[] {
  const [folder] = /^(?:data|metadata)(?=\/|$)/.exec(name) ?? [];
  if (engine !== 2 || folder === undefined || `${source.name}/`.startsWith(`${folder}/`)) return [];
  return [warning(`${path} is in a folder named ${folder}. --to takes a path as bao kv put does, without ${folder}/`)];
}

/** The field `to` of the JSON output. */
export function reportedTo({ isNamed, path }: Destination): { readonly to?: string } {
  return isNamed ? { to: path } : {};
}

function inEngine(source: Source, { namespace, rest: name }: LivePath, found: LiveEngine): SecretLocation {
  const { path: mount, type = 'kv', uuid } = found;
  if (!isKv({ type })) {
    throw invalidTo(
      `${namespace}${mount} is of type ${type}, not a KV secrets engine`,
      `Choose a path in an engine of type kv. ${BAO.listEngines({ ...source, namespace })} shows them.`,
    );
  }
  const location = { namespace, mount, engine: engineOf(found), name };
  // An interrupted run may have enabled the engine, and not configured it.
  const isSuccessor = isSameMount(source, location) || (source.name === '' && name === '');
  const takesSettings = isSuccessor && uuid !== source.mountId && location.engine === source.engine;
  return { ...location, mountId: takesSettings ? undefined : uuid };
}

/** A whole engine is enabled at the destination. Anything less can only go to where its own engine was. */
function withoutEngine(source: Source, to: LivePath): SecretLocation {
  const { mount, engine, mountId } = source;
  const path = to.namespace + to.rest;
  // The name of a namespace that is gone must not become part of the path of an engine.
  const isInOwn = `${path}/`.startsWith(source.namespace) && source.namespace.length > to.namespace.length;
  const namespace = isInOwn ? source.namespace : to.namespace;
  const rest = path.slice(namespace.length);
  if (rest === '') throw invalidTo(`${trimSlashes(path)} is a namespace`, 'Add the path of a secrets engine.');
  if (RESERVED.test(`${rest}/`))
    throw invalidTo(`${path} is a path of OpenBao itself`, 'Choose a path in an engine of type kv.');
  if (source.name === '') return { namespace, mount: `${rest}/`, engine, name: '' };
  if (namespace === source.namespace && `${rest}/`.startsWith(mount))
    return { namespace, mount, engine, name: rest.slice(mount.length), mountId };
  throw invalidTo(
    `${path} is in no secrets engine that your token may use`,
    `Check the path with ${BAO.listEngines({ ...source, namespace })}, or enable a KV engine there. ` +
      'Only a whole engine is enabled at a new path.',
  );
}

/**
 * The secrets of a folder that would be written to the original path of another one. That takes a destination inside or
 * above the folder.
 * @param original where the live server has the folder
 */
export function findCollisions(
  { secrets, deleted, unreadable }: RecoveredFolder,
  original: KvPath,
  destination: KvPath,
): string[] {
  if (pathOf(original) === pathOf(destination)) return [];
  const names = secrets.map(({ name }) => name);
  const originals = new Set([...names, ...deleted, ...unreadable].map((name) => pathOf(inFolder(original, name))));
  return names.filter((name) => originals.has(pathOf(inFolder(destination, name))));
}

/** A folder in which `secrets` are those that a version of the KV engine can take. */
export function fitTo(folder: RecoveredFolder, engine: 1 | 2): RecoveredFolder {
  if (engine === folder.engine) return folder;
  const all = [...folder.secrets, ...folder.fileOnly];
  const known = new Set(all.map(({ name }) => name));
  const { secrets = [], fileOnly = [] } = Object.groupBy(all, ({ name, data }) =>
    whyFileOnly(engine, name, data) === undefined ? 'secrets' : 'fileOnly',
  );
  const damaged = folder.unreadable.filter((name) => !known.has(name));
  return { ...folder, secrets, fileOnly, unreadable: [...damaged, ...fileOnly.map(({ name }) => name)] };
}
