import { run } from '../run.ts';

/**
 * Copies a program on an image's PATH into a folder. Its place depends on the version, and newer images do not run as
 * root.
 */
export async function copyProgramFrom(image: string, program: string, folder: string): Promise<void> {
  const options = ['--rm', '--pull=never', '--network=none', '--user=0', `--volume=${folder}:/out`];
  await run('docker', ['run', ...options, '--entrypoint=sh', image, '-c', 'cp "$(command -v "$0")" /out/', program]);
}
