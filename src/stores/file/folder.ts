import { randomBytes } from 'node:crypto';
import type { Dirent } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Failure } from '../../base/failure.ts';
import { folderOf } from '../../base/paths.ts';
import { byPlace, field, joinWords, words } from '../../base/words.ts';
import { FULL, type Meaning, MEANINGS, storeFailure } from '../common/failure.ts';
import { hintOnOwner } from './owner.ts';

/** `.name.random.partial`, next to the object that it will become. */
const PARTIAL = /^\.(.+)\.[0-9a-f]{16}\.partial$/i;
/** Folders at the top of a volume that cannot be read, or that contain older copies of everything else. */
const OF_THE_VOLUME = new Set(['lost+found', '.snapshot']);

/** Whether a part of a path leads to no file or folder of its own. */
const isNoName = (name: string): boolean => ['', '.', '..'].includes(name);

/** A file below the folder. */
export interface FileEntry {
  /** The key of the object; for a partial file, the key that it would have got. */
  readonly key: string;
  readonly path: string;
  readonly partial: boolean;
}

/** The folder that serves as a bucket: maps keys to paths, and lists them. */
export class Folder {
  readonly root: string;

  /** @param root an absolute path */
  constructor(root: string) {
    this.root = root;
  }

  /**
   * The path of an object.
   * @throws {Failure} `config` for keys that would lead out of the folder, or to no file of their own
   */
  pathOf(key: string): string {
    const names = key.split('/');
    const bad = names.some((name) => isNoName(name) || PARTIAL.test(name));
    if (bad || key.includes('\0')) {
      throw new Failure('config', `"${key}": cannot be the name of a file in ${this.root}`);
    }
    return join(this.root, ...names);
  }

  /** A new temporary path for an object that is being written, in the same folder. */
  partialPathOf(key: string): string {
    const path = this.pathOf(key);
    return join(dirname(path), `.${basename(path)}.${randomBytes(8).toString('hex')}.partial`);
  }

  /** Fails with `bucket-missing` if the folder does not exist: a volume may not be mounted. */
  async requireFolder(): Promise<void> {
    const found = await stat(this.root).catch((error: unknown) => {
      if (codeOf(error) === 'ENOENT') return undefined;
      throw fileFailure(error, this.root);
    });
    if (found?.isDirectory()) return;
    if (found !== undefined) {
      throw new Failure('bucket-missing', `${this.root}: is a file, not a folder`, {
        hint: words`Set ${field('target.bucket')} to the folder for the backups.`,
      });
    }
    throw new Failure('bucket-missing', `${this.root}: there is no such folder`, {
      hint:
        'Create it, or mount the volume there. ' +
        'It is not created automatically, so that backups never end up on the wrong disk.',
    });
  }

  /**
   * All files whose key begins with `prefix`, in the order in which object stores list them: by the bytes of the keys.
   */
  async *entries(prefix: string): AsyncGenerator<FileEntry> {
    await this.requireFolder();
    // By the path that writes use, and not by the names above it: a share may ignore case, or spell an accent in
    // another way.
    const parent = folderOf(prefix);
    if (!parent.split('/').slice(0, -1).some(isNoName)) yield* this.#below(parent, prefix);
  }

  async *#below(parent: string, prefix: string): AsyncGenerator<FileEntry> {
    const folder = join(this.root, parent);
    const found = (await readFolder(folder, { root: this.root, isOptional: !prefix.startsWith(parent) }))
      .filter((entry) => !(parent === '' && OF_THE_VOLUME.has(entry.name)))
      .map((entry) => describe(entry, parent))
      .filter(({ key }) => key.startsWith(prefix))
      .sort((one, other) => Buffer.compare(one.order, other.order));
    for (const { key, name, partial, isFolder } of found) {
      if (isFolder) yield* this.#below(key, prefix);
      else yield { key, path: join(folder, name), partial };
    }
  }
}

/**
 * The folders and files in a folder. A link counts if it leads to a file, which its key then opens; one to a folder
 * could lead in a circle.
 * @param options `isOptional` for a subfolder, such as the recycle bin of a NAS: one that may not be read must not hide
 * the backups beside it
 */
async function readFolder(
  folder: string,
  { root, isOptional }: { readonly root: string; readonly isOptional: boolean },
): Promise<Dirent[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch((error: unknown) => {
    const empty = ['ENOENT', 'ENOTDIR', ...(isOptional ? ['EACCES', 'EPERM'] : [])];
    if (empty.includes(codeOf(error) ?? '')) return [];
    throw fileFailure(error, folder, root);
  });
  const found: Dirent[] = [];
  for (const entry of entries) {
    const target = entry.isSymbolicLink() ? await stat(join(folder, entry.name)).catch(() => undefined) : entry;
    if (entry.isDirectory() || target?.isFile() === true) found.push(entry);
  }
  return found;
}

function describe(
  entry: Dirent,
  parent: string,
): { name: string; key: string; order: Buffer; partial: boolean; isFolder: boolean } {
  const { name } = entry;
  const isFolder = entry.isDirectory();
  const wanted = isFolder ? undefined : PARTIAL.exec(name)?.[1];
  // With its slash, a folder is sorted like the keys in it.
  const key = `${parent}${wanted ?? name}${isFolder ? '/' : ''}`;
  return { name, key, order: Buffer.from(key), partial: wanted !== undefined, isFolder };
}

const FORBIDDEN: Meaning = {
  code: 'store-forbidden',
  description: 'permission denied',
  hint: joinWords([
    'Give the folder to the user or group that the process runs ',
    words`as${byPlace({ kubernetes: ' (fsGroup of the pod)' })}.`,
  ]),
};

/** What the errors of the operating system mean. */
const MEANING_OF: Readonly<Record<string, Meaning>> = {
  EEXIST: MEANINGS.objectExists,
  ENOENT: MEANINGS.objectMissing,
  EISDIR: { code: 'object-missing', description: 'is a folder' },
  ENOTDIR: { code: 'store-failed', description: 'a part of the path is a file, not a folder' },
  ENAMETOOLONG: { code: 'config', description: 'the name is too long for this file system' },
  ENOSPC: { ...FULL, code: 'store-failed', description: 'the disk is full' },
  EDQUOT: { ...FULL, code: 'store-failed', description: 'the disk quota is exceeded' },
  EACCES: FORBIDDEN,
  EPERM: FORBIDDEN,
  EROFS: {
    code: 'store-forbidden',
    description: 'the file system is read-only',
    hint: 'Mount it writable. In a systemd unit with ProtectSystem=strict, add the folder to ReadWritePaths=.',
  },
  ESTALE: { code: 'store-unreachable', description: 'the file server no longer knows this mount' },
  EIO: { code: 'store-failed', description: 'the disk reports an error' },
};

/** The code of an error of the operating system; undefined for any other error. */
export function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException | undefined)?.code;
}

/**
 * An error of the file system as a failure that names the path, the cause and the fix.
 * @param root the bucket, where the owner of something in it may be the cause
 */
export function fileFailure(error: unknown, path: string, root = path): Failure {
  const known = MEANING_OF[codeOf(error) ?? ''];
  const hint = known === FORBIDDEN ? hintOnOwner(path, root) : undefined;
  const meaning = hint === undefined ? known : { ...FORBIDDEN, hint };
  const dialect = { responseIn: () => undefined, names: {}, special: () => meaning };
  return storeFailure(error, dialect, { location: path, subject: path });
}
