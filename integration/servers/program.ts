import { run } from '../../scripts/run.ts';
import { SERVER_IMAGES, type ServerProgram } from './openbao.ts';

/** Copies a server's program out of its image. Its folder there depends on the version, and newer images do not run as root. */
export async function copyProgram(program: ServerProgram, folder: string): Promise<void> {
  const options = ['--rm', '--pull=never', '--network=none', '--user=0', `--volume=${folder}:/out`];
  const copy = `cp "$(command -v ${program})" /out/`;
  await run('docker', ['run', ...options, '--entrypoint=sh', SERVER_IMAGES[program], '-c', copy]);
}
