import { readFileSync } from 'node:fs';
import { mkdtempDisposable, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NATIVE_ARCHITECTURE } from '../../emulators/images.ts';
import { type AppImages, appImages, type Architecture, ARCHITECTURES, buildImages } from '../app-images.ts';
import { pushImage } from '../images/registry.ts';
import { copyNode } from '../pinned-node.ts';
import { step } from '../progress.ts';
import { run } from '../run.ts';
import { ensureTool } from '../tools.ts';
import type { Candidate } from './candidate.ts';

const ROOT = join(import.meta.dirname, '../..');

/**
 * The files that the images need besides `dist/`, with their contents. They are read at the start, before the tree is
 * checked: an edit during publishing must not reach the images.
 */
const BUILD_FILES = ['Dockerfile', 'LICENSE'].map((name) => [name, readFileSync(join(ROOT, name))] as const);

/**
 * Pushes the images of a candidate, and the same programs for the other processor: one name leads each machine to its
 * own.
 * @returns the images as `registry/name@sha256:…`
 */
export async function pushImages(candidate: Candidate, registry: string): Promise<AppImages> {
  const crane = await ensureTool('crane');
  const tag = `v${candidate.version}`;
  const other = NATIVE_ARCHITECTURE === 'amd64' ? 'arm64' : 'amd64';
  // Before the first push, so that a failed build leaves the registry as it was.
  const ported = await port(candidate, other);
  try {
    await pushAs(candidate.imageIds, registry, `${tag}-${NATIVE_ARCHITECTURE}`);
    await pushAs(ported, registry, `${tag}-${other}`);
  } finally {
    await run('docker', ['rmi', ...Object.values(ported)]);
  }
  const pushIndex = async (target: keyof AppImages): Promise<string> => {
    const name = `${registry}/${target}:${tag}`;
    const parts = ARCHITECTURES.map((architecture) => `--manifest=${name}-${architecture}`);
    const digest = await step(`Push ${name}`, async () => {
      await run(crane, ['index', 'append', ...parts, `--tag=${name}`]);
      return run(crane, ['digest', name]);
    });
    return `${registry}/${target}@${digest}`;
  };
  return {
    'openbao-operator': await pushIndex('openbao-operator'),
    'backup-executor': await pushIndex('backup-executor'),
  };
}

/** Builds the images of a candidate for another processor, of the bundles that are inside of them. */
async function port({ version, commit, imageIds }: Candidate, architecture: Architecture): Promise<AppImages> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'images-'));
  for (const [name, content] of BUILD_FILES) await writeFile(join(scratch.path, name), content);
  const dist = join(scratch.path, 'dist');
  // Both images have the same /app.
  const container = await run('docker', ['create', imageIds['backup-executor']]);
  try {
    await run('docker', ['cp', `${container}:/app`, dist]);
  } finally {
    await run('docker', ['rm', container]);
  }
  // Machine code: the Dockerfile takes it from the base of the other processor.
  await rm(join(dist, 'setpriv'));
  await copyNode(`linux-${architecture}`, ['bin/node'], dist);
  const images = appImages(`v${version}-${architecture}`);
  await buildImages(scratch.path, images, { version, revision: commit }, architecture);
  return images;
}

async function pushAs(images: AppImages, registry: string, tag: string): Promise<void> {
  for (const [target, image] of Object.entries(images)) {
    const name = `${registry}/${target}:${tag}`;
    await run('docker', ['tag', image, name]);
    try {
      await step(`Push ${name}`, (at) => pushImage(name, at));
    } finally {
      await run('docker', ['rmi', name]);
    }
  }
}
