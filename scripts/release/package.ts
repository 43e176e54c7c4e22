import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import { run } from '../run.ts';

const ROOT = join(import.meta.dirname, '../..');
const FILES = [
  'dist/backup-executor.mjs',
  'dist/kubectl-openbao.mjs',
  'dist/chunks',
  'scripts/package/launch.sh',
  'LICENSE',
];

/**
 * Packs `backup-executor` and the kubectl plugin for `npm install --global`, from the bundles in `dist/`. They contain
 * the packages of the lock file, so npm adds only Node.
 * @returns the path of the archive
 */
export async function packPrograms(folder: string): Promise<string> {
  const { name, version, description, license, type, bin, optionalDependencies } = packageJson;
  const scratch = await mkdtemp(join(tmpdir(), 'package-'));
  try {
    for (const file of FILES) await cp(join(ROOT, file), join(scratch, file), { recursive: true });
    const manifest = { name, version, description, license, type, bin, optionalDependencies };
    await writeFile(join(scratch, 'package.json'), JSON.stringify(manifest, undefined, 2));
    const archive = join(folder, `${name}-programs-${version}.tgz`);
    await cp(join(scratch, await run('npm', ['pack', '--silent'], { cwd: scratch })), archive);
    return archive;
  } finally {
    await rm(scratch, { recursive: true });
  }
}
