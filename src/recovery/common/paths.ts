import * as z from 'zod';
import { baoVariable } from '../../base/environment.ts';
import { Failure } from '../../base/failure.ts';
import { requirePlainPath } from '../../base/paths.ts';
import { shellWord } from '../../base/shell.ts';

/** Where a secret is, or a folder of secrets. */
export interface KvPath {
  /** With a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  /** Path of the secrets engine in that namespace, with a trailing slash. */
  readonly mount: string;
  /** Version of the KV engine. */
  readonly engine: 1 | 2;
  /** The rest of the path. */
  readonly name: string;
}

/** The API path from the root namespace, without `v1/`. Version 1 of the engine has no sections. */
export function apiPath(
  { namespace, mount, engine, name }: KvPath,
  section: 'data' | 'metadata' | 'detailed-metadata' | 'undelete',
): string {
  return `${namespace}${mount}${engine === 2 ? `${section}/` : ''}${name}`;
}

/** The path from the root namespace, as `bao kv` takes it. */
export function pathOf({ namespace, mount, name }: KvPath): string {
  return namespace + mount + name;
}

/** The folder that has the name of a location. */
export function asFolder(location: KvPath): KvPath {
  return { ...location, name: location.name && `${location.name}/` };
}

/** The API path that lists a location as a folder. */
export function folderPath(location: KvPath): string {
  return apiPath(asFolder(location), 'metadata');
}

/** The namespace that `bao` would use, with a trailing slash; empty for the root namespace. */
export function namespaceIn(env: NodeJS.ProcessEnv): string {
  const namespace = cleanPath(baoVariable(env, 'NAMESPACE') ?? '');
  return namespace === '' || namespace === 'root' ? '' : `${namespace}/`;
}

/**
 * The path from the root namespace of what `bao kv get <given>` reads in a namespace.
 * @throws {Failure} `config` for an empty path, and for one that OpenBao cannot store
 */
export function secretPath(namespace: string, given: string): string {
  const path = cleanPath(given);
  if (path !== '') return namespace + path;
  throw new Failure('config', 'the path of the secret is missing', {
    hint: 'Write it as for bao kv get, such as secret/app/db.',
  });
}

/** The characters that OpenBao refuses in a path, with an empty 400. */
export const UNPRINTABLE = /(?! )[\p{Cc}\p{Cf}\p{Co}\p{Cs}\p{Z}]/u;

/**
 * A path without empty segments, and without a slash at either end.
 * @throws {Failure} `config` if OpenBao cannot store it
 */
export function cleanPath(path: string): string {
  if (UNPRINTABLE.test(path)) {
    throw new Failure('config', `${JSON.stringify(path)}: a path of OpenBao must have only printable characters`, {
      hint:
        'Remove line breaks, tabs and invisible characters. ' +
        'If a backup has such a name, recover its folder with --recursive and --file.',
    });
  }
  requirePlainPath(path);
  return path.split('/').filter(Boolean).join('/');
}

/** What is at a relative name in a folder. */
export function inFolder({ namespace, mount, engine, name: folder }: KvPath, name: string): KvPath {
  return { namespace, mount, engine, name: folder === '' ? name : `${folder}/${name}` };
}

const listSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) });

/** The names in a response to LIST; those that end in a slash are folders. */
export function keysIn(response: unknown): readonly string[] {
  return listSchema.safeParse(response).data?.data.keys ?? [];
}

/** The flag that writes to a location. @param namespace the user's, which it is relative to */
export function toFlag(namespace: string, location: KvPath): string {
  return `--to=${shellWord(pathOf(location).slice(namespace.length))}`;
}
