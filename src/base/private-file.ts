import { writeNewFile } from './new-file.ts';

/**
 * Writes secret values as JSON to a new file that only its owner may read.
 * @throws {Failure} `config` if the file exists, or cannot be written
 */
export function writePrivateFile(path: string, value: unknown): void {
  writeNewFile(path, `${JSON.stringify(value, undefined, 2)}\n`);
}
