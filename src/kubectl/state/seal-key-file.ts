import { readFileSync } from 'node:fs';
import { isSealKey, parseSealKeyFile, type SealKeyFile } from '../../seal-keys/key-file.ts';
import { Failure } from '../../base/failure.ts';
import { isFileContent } from '../../base/named-file.ts';

/**
 * Reads the key file at a path.
 * @throws {Failure} `config` if it is unreadable, damaged, or something else
 */
export function readSealKeyFile(path: string): SealKeyFile {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const { code = 'error' } = error as NodeJS.ErrnoException;
    // Neither the message nor a cause may repeat a key that was given in place of a path.
    const isKey = isFileContent(path) || (path.length > 32 && isSealKey(Buffer.from(path)));
    throw new Failure('config', `cannot read ${isKey ? 'the file' : path} (${code})`, {
      hint: `Name the file that kubectl openbao seal-key save wrote${isKey ? ': its path, not its content' : ''}.`,
    });
  }
  return parseSealKeyFile(bytes, path);
}
