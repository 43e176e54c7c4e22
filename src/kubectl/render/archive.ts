import { gzipSync } from 'node:zlib';
import { TAR_BLOCK, tarFile } from '../../archive/tar-header.ts';

/** Packs text files into a tar.gz, below one folder. */
export function archiveOf(folder: string, files: Readonly<Record<string, string>>): Buffer {
  const entries = Object.entries(files).flatMap(([name, text]) =>
    tarFile(`${folder}/${name}`, Buffer.from(text)),
  );
  return gzipSync(Buffer.concat([...entries, Buffer.alloc(2 * TAR_BLOCK)]));
}
