import { createFsFromVolume, type IFs, Volume } from 'memfs';

/** The file system of one machine or container. */
export type Files = IFs;

/** A file system with these files, by their absolute paths. */
export function filesWith(contents: Readonly<Record<string, string | Buffer>> = {}): Files {
  const volume = Volume.fromJSON({ '/tmp': null, '/dev/null': '', ...contents }, '/');
  return createFsFromVolume(volume);
}

/** The content of a file; undefined if there is none. */
export function contentOf(files: Files, path: string): Buffer | undefined {
  return files.existsSync(path) ? files.readFileSync(path) : undefined;
}
