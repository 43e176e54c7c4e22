import { copyProgramFrom } from '../../scripts/images/copy-program.ts';
import { SERVER_IMAGES, type ServerProgram } from './openbao.ts';

/** Copies a server's program out of its image. */
export function copyProgram(program: ServerProgram, folder: string): Promise<void> {
  return copyProgramFrom(SERVER_IMAGES[program], program, folder);
}
