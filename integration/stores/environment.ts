import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from '@jest/globals';

/** Restores the environment after each test of a file, and removes its temporary files. */
export function freshEnvironment(): void {
  let before = process.env;
  beforeEach(() => {
    before = { ...process.env };
  });
  afterEach(async () => {
    process.env = before;
    await Promise.all(folders.splice(0).map((folder) => rm(folder, { recursive: true })));
  });
}

/** The temporary folders of the test that is running. */
const folders: string[] = [];

/** Writes a file that is there until the test has ended, and gives its path. */
export async function temporaryFile(name: string, content: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'openbao-operator-'));
  folders.push(folder);
  const path = join(folder, name);
  await writeFile(path, content);
  return path;
}
