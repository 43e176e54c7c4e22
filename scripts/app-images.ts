/** Builds the images of our own programs from this checkout: `node scripts/app-images.ts`. */
import { cp, mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { IMAGES, NATIVE_ARCHITECTURE } from '../emulators/images.ts';
import packageJson from '../package.json' with { type: 'json' };
import { bundle } from './bundle.ts';
import { digestFiles } from './digest.ts';
import { ensureEngine } from './engine.ts';
import { ensureImages } from './images.ts';
import { step } from './progress.ts';
import { ProgramFailure, run } from './run.ts';
import { script } from './script.ts';

const ROOT = join(import.meta.dirname, '..');

/** The version of a release or a candidate that is tested in place of this checkout. */
const RELEASE = process.env.RELEASE_VERSION || undefined;

/** Our own images, by the targets of the Dockerfile. */
export type AppImages = Readonly<Record<'openbao-operator' | 'backup-executor', string>>;

/** The images of this checkout. */
export const APP_IMAGES = appImages(`v${RELEASE ?? packageJson.version}`);

/** Our own images with a tag. Without `localhost`, a node would pull whatever somebody publishes under that name. */
export function appImages(tag: string): AppImages {
  return {
    'openbao-operator': `localhost/openbao/openbao-operator:${tag}`,
    'backup-executor': `localhost/openbao/backup-executor:${tag}`,
  };
}

/** The files that our images are built from. */
const SOURCES = '{Dockerfile,LICENSE,package.json,package-lock.json,scripts/bundle.ts,scripts/bundle/*.ts,src/**/*.ts}';
const SOURCE_LABEL = 'openbao-operator.source';

/** Builds both images, unless they exist and match the source. Those of a release have to be on the engine. */
export async function buildAppImages(): Promise<void> {
  if (RELEASE !== undefined) return requireReleaseImages();
  if (await matchSource(await sourceDigest())) return;
  await buildFromCheckout(APP_IMAGES, NATIVE_ARCHITECTURE);
  // Remove the untagged images of earlier builds.
  await run('docker', ['image', 'prune', '--force', `--filter=label=${SOURCE_LABEL}`]);
}

/** A short digest of the files that the images are built from. */
export function sourceDigest(): Promise<string> {
  return digestFiles(ROOT, SOURCES);
}

/** Builds both images from the files of this checkout, for Linux on a processor, whatever this machine is. */
export async function buildFromCheckout(
  images: AppImages,
  architecture: Architecture,
  signal?: AbortSignal,
): Promise<void> {
  const origin = {
    version: packageJson.version,
    revision: await readRevision(),
    source: await sourceDigest(),
  };
  await using context = await mkdtempDisposable(join(tmpdir(), 'images-'));
  for (const file of ['Dockerfile', 'LICENSE']) await cp(join(ROOT, file), join(context.path, file));
  await step('Bundle the programs', () => bundle(join(context.path, 'dist'), `linux-${architecture}`));
  signal?.throwIfAborted();
  await buildImages(context.path, images, origin, architecture);
}

/** The labels of an image. */
interface Origin {
  readonly version: string;
  /** The commit. */
  readonly revision: string;
  /** Digest of the source files. */
  readonly source?: string;
}

/** The base for each processor, by Docker's names for these. */
const BASES = { amd64: 'debianAmd64', arm64: 'debianArm64' } as const;

/** A processor that released images are for. */
export type Architecture = keyof typeof BASES;

/** All processors that released images are for. */
export const ARCHITECTURES = Object.keys(BASES) as readonly Architecture[];

/**
 * Builds both images by the Dockerfile of a folder, whose `dist/` has the programs.
 * @param architecture may differ from this machine's. The Dockerfile only copies, so nothing made for it runs here.
 */
export async function buildImages(
  folder: string,
  images: AppImages,
  origin: Origin,
  architecture: Architecture = NATIVE_ARCHITECTURE,
): Promise<void> {
  const base = BASES[architecture];
  await ensureImages([base]);
  const { version, revision, source } = origin;
  const values = { BASE: IMAGES[base], VERSION: version, REVISION: revision };
  const args = Object.entries(values).map(([name, value]) => `--build-arg=${name}=${value}`);
  args.push('--force-rm', `--platform=linux/${architecture}`);
  if (source !== undefined) args.push(`--label=${SOURCE_LABEL}=${source}`);
  for (const [target, name] of Object.entries(images)) {
    await step(`Build ${name}`, (at) =>
      run('docker', ['build', `--target=${target}`, `--tag=${name}`, ...args, folder], {
        // Without BuildKit, which is a package of its own and would ask the registry for the base.
        env: { DOCKER_BUILDKIT: '0' },
        onLine: at,
      }),
    );
  }
}

/** Our images that the engine lacks. */
async function missingImages(images: AppImages): Promise<string[]> {
  await ensureEngine();
  const names = Object.values(images);
  const ids = await Promise.all(names.map((name) => run('docker', ['images', '--quiet', name])));
  return names.filter((_name, index) => ids[index] === '');
}

/** Throws unless the engine has the release's images. They are never pulled: on Docker Hub these names are not ours. */
async function requireReleaseImages(): Promise<void> {
  const missing = await missingImages(APP_IMAGES);
  if (missing.length === 0) return;
  throw new Error(
    `The engine lacks ${missing.join(' and ')}. Build a candidate with \`make release\`, ` +
      'or pull the images of that version from your registry and give them these names with `docker tag`.',
  );
}

async function matchSource(source: string): Promise<boolean> {
  await ensureEngine();
  const format = `--format={{index .Config.Labels "${SOURCE_LABEL}"}}`;
  try {
    const labels = await run('docker', ['image', 'inspect', format, ...Object.values(APP_IMAGES)]);
    return labels.split('\n').every((label) => label === source);
  } catch (error) {
    if (error instanceof ProgramFailure) return false;
    throw error;
  }
}

/** The commit that is checked out; empty where there is no repository, as in an archive of the source. */
export async function readRevision(): Promise<string> {
  try {
    return await run('git', ['-C', ROOT, 'rev-parse', 'HEAD']);
  } catch (error) {
    if (error instanceof ProgramFailure) return '';
    throw error;
  }
}

if (import.meta.main) await script(buildAppImages);
