import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../run.ts';

/** Programs of conda-forge that run without their package's dependencies. */
export interface CondaPrograms {
  /** As `name=version`. */
  readonly packages: readonly string[];
  readonly programs: readonly string[];
}

/** Copies programs of conda-forge into a folder, and leaves nothing else on the machine. */
export async function fetchFromConda(
  { packages, programs }: CondaPrograms,
  folder: string,
  at: (text: string) => void,
): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), 'conda-'));
  try {
    const prefix = join(root, 'prefix');
    const options = ['--yes', '--quiet', '--no-deps', '--override-channels', '--channel=conda-forge'];
    at(`conda-forge: ${packages.join(' ')}`);
    await run('micromamba', ['create', ...options, `--prefix=${prefix}`, ...packages], {
      env: { MAMBA_ROOT_PREFIX: root, CONDA_PKGS_DIRS: join(root, 'pkgs') },
    });
    for (const program of programs) await copyFile(join(prefix, 'bin', program), join(folder, program));
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}
