/**
 * Packs the programs with their Node, one archive for each platform.
 *
 * `node scripts/release/archives.ts [PLATFORM]` builds one into `archives/`, without the rest of a release, and prints
 * its path.
 */
import { cp, mkdir, mkdtempDisposable, readdir, rename, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { create, type WriteEntry } from 'tar';
import packageJson from '../../package.json' with { type: 'json' };
import { bundle, type BundledPackage } from '../bundle.ts';
import { copyNode } from '../pinned-node.ts';
import { choosePlatform, hostPlatform, type Platform, PLATFORMS } from '../platform.ts';
import { step } from '../progress.ts';
import { script } from '../script.ts';
import { fileDigests } from './candidate.ts';
import { readRepositoryUrl } from './checkout.ts';
import { KREW_FILE, krewManifest, type PluginArchive } from './krew.ts';
import { licensesOf } from './licenses.ts';

const ROOT = join(import.meta.dirname, '../..');
const { name, version } = packageJson;

/** The one folder in an archive, and its file name without `.tar.gz`. */
export const archiveName = (platform: Platform): string => `${name}-${version}-${platform}`;

/** How to pack archives. */
export interface ArchiveOptions {
  /** The level of gzip. 1 takes a third of the time. */
  readonly compression?: number;
}

/**
 * Writes the archives of the bundles in `dist/` into a folder, and the manifest for krew.
 * @param packages those in the bundles
 */
export async function packArchives(
  folder: string,
  packages: readonly BundledPackage[],
  { compression }: ArchiveOptions = {},
): Promise<void> {
  const licenses = await licensesOf(packages);
  const archives: PluginArchive[] = [];
  for (const platform of PLATFORMS) {
    const file = await packArchive(folder, platform, licenses, compression);
    const { [file]: digest = '' } = await fileDigests(folder, [file]);
    archives.push({
      platform,
      file,
      sha256: digest.replace('sha256:', ''),
      bin: `${archiveName(platform)}/bin/kubectl-openbao`,
    });
  }
  const manifest = krewManifest(version, archives, await readRepositoryUrl(process.env));
  await writeFile(join(folder, KREW_FILE), manifest);
}

/** Writes one archive into a folder, and returns its file name. */
async function packArchive(folder: string, platform: Platform, licenses: string, compression = 6): Promise<string> {
  const top = archiveName(platform);
  const file = `${top}.tar.gz`;
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'archive-'));
  await collect(platform, join(scratch.path, top), licenses);
  await step(`Pack ${file}`, () => pack(scratch.path, resolve(folder, file), compression));
  return file;
}

/** Packs the contents of a folder. The tar of macOS has other options than GNU's, and adds files of its own. */
async function pack(cwd: string, file: string, level: number): Promise<void> {
  const paths = (await readdir(cwd, { recursive: true })).sort();
  // Unpacked by root, the files belong to root and can be run by all, whatever the builder's umask was.
  const onWriteEntry = (entry: WriteEntry): void => {
    entry.mode = (entry.mode ?? 0) & 0o100 ? 0o755 : 0o644;
    // Folders would get 1970, of which GNU's tar warns.
    entry.mtime ??= new Date();
  };
  await create({ file, cwd, gzip: { level }, noDirRecurse: true, strict: true, portable: true, onWriteEntry }, paths);
}

/** Fills the folder of one archive. It has no links, since krew refuses them. */
async function collect(platform: Platform, top: string, licenses: string): Promise<void> {
  const lib = join(top, 'lib');
  const isNative = platform === hostPlatform();
  // The executor's sandbox needs Linux.
  const programs = ['kubectl-openbao', ...(platform.startsWith('linux-') ? ['backup-executor'] : [])];
  await mkdir(lib, { recursive: true });
  await copyNode(platform, ['bin/node', 'LICENSE'], lib);
  await rename(join(lib, 'LICENSE'), join(top, 'LICENSE-node'));
  await cp(join(ROOT, 'LICENSE'), join(top, 'LICENSE'));
  await writeFile(join(top, 'LICENSE-packages'), licenses);
  await cp(join(ROOT, 'dist/chunks'), join(lib, 'chunks'), {
    recursive: true,
    // Bytecode fits only the Node that has compiled it.
    filter: (path) => isNative || !basename(path).startsWith('bytecode-'),
  });
  for (const program of programs) await cp(join(ROOT, `dist/${program}.mjs`), join(lib, `${program}.mjs`));
  for (const command of [...programs, 'kubectl_complete-openbao']) {
    await cp(join(ROOT, 'scripts/package/standalone.sh'), join(top, 'bin', command));
  }
}

if (import.meta.main) {
  await script(async () => {
    const platform = choosePlatform(process.argv[2] ?? '');
    // Every bundling empties dist/, and release/ may hold a candidate.
    const folder = join(ROOT, 'archives');
    const licenses = await licensesOf(await step('Bundle the programs', () => bundle()));
    await mkdir(folder, { recursive: true });
    process.stdout.write(`${join(folder, await packArchive(folder, platform, licenses))}\n`);
  });
}
