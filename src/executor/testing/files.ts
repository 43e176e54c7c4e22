import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from '@jest/globals';

/** A folder that is deleted after the tests of a file. `write` makes a new file in it, and returns its path. */
export function temporaryFiles(): {
  readonly folder: string;
  readonly write: (content: string | Buffer) => string;
} {
  const folder = mkdtempSync(join(tmpdir(), 'files-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  let files = 0;
  const write = (content: string | Buffer): string => {
    const path = join(folder, `file-${(files += 1)}`);
    writeFileSync(path, content);
    return path;
  };
  return { folder, write };
}
