import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type AppImages, appImages, buildImages, missingImages } from '../app-images.ts';
import { writeCaBundle } from '../bundle.ts';
import { step } from '../progress.ts';
import { run } from '../run.ts';
import type { Release } from './earlier-releases.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The files of a release, in a folder that lasts as long as this. */
export class ReleasedSource implements AsyncDisposable {
  readonly folder: string;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Takes the files of a release from the history of this clone: all, or those below some paths. */
  static async of({ version, commit }: Release, ...paths: readonly string[]): Promise<ReleasedSource> {
    const source = new ReleasedSource(await mkdtemp(join(tmpdir(), `release-${version}-`)));
    const archive = join(source.folder, 'source.tar');
    try {
      await run('git', ['-C', ROOT, 'archive', `--output=${archive}`, commit, ...paths]);
      await run('tar', ['-xf', archive, `--directory=${source.folder}`]);
    } catch (cause) {
      await source[Symbol.asyncDispose]();
      const message =
        `the release ${version} (${commit}) cannot be read from the history of this clone: ` +
        'get all of it with `git fetch --unshallow`';
      throw new Error(message, { cause });
    }
    return source;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.folder, { recursive: true });
  }
}

/** Builds the images of a release, unless the engine has them. */
export async function ensureReleasedImages(release: Release): Promise<AppImages> {
  const { version, commit } = release;
  const images = appImages(`v${version}-${commit}`);
  if ((await missingImages(images)).length === 0) return images;
  await using source = await ReleasedSource.of(release);
  const { folder } = source;
  await step(`Bundle the programs of ${version}`, async (at) => {
    await installPackages(folder, at);
    await run(process.execPath, ['scripts/bundle.ts'], { cwd: folder, onLine: at });
  });
  await replaceCaBundle(folder);
  await buildImages(folder, images, { version, revision: commit });
  return images;
}

/**
 * Gives a Dockerfile of 0.1.0 the CA certificates of today's images. It would copy them from Debian's slim image, which
 * has none.
 */
async function replaceCaBundle(folder: string): Promise<void> {
  const path = join(folder, 'Dockerfile');
  const dockerfile = await readFile(path, 'utf8');
  const fromBase = 'COPY --from=debian /etc/ssl/certs/ca-certificates.crt';
  if (!dockerfile.includes(fromBase)) return;
  await writeCaBundle(join(folder, 'dist'));
  await writeFile(path, dockerfile.replace(fromBase, 'COPY dist/ca-certificates.crt'));
}

/** Gives a folder the packages of its lock file: those that are installed here, if bundles get the same of both. */
async function installPackages(folder: string, at: (text: string) => void): Promise<void> {
  if ((await bundledPackages(folder)) === (await bundledPackages(ROOT))) {
    await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  } else {
    await run('npm', ['ci', '--prefer-offline'], { cwd: folder, onLine: at });
  }
}

/** Names and versions of the packages that are no mere tools. */
async function bundledPackages(folder: string): Promise<string> {
  const lock = JSON.parse(await readFile(join(folder, 'package-lock.json'), 'utf8')) as {
    readonly packages: Readonly<Record<string, { readonly version: string; readonly dev?: boolean }>>;
  };
  const bundled = Object.entries(lock.packages).filter(([path, { dev }]) => path !== '' && dev !== true);
  return bundled.map(([path, { version }]) => `${path}@${version}`).join('\n');
}
