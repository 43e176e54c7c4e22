import { gzipSync } from 'node:zlib';
import { TAR_BLOCK, tarHeader } from '../../snapshot/tar-header.ts';

/** Packs text files into a tar.gz, below one folder. */
export function archiveOf(folder: string, files: Readonly<Record<string, string>>): Buffer {
  const entries = Object.entries(files).flatMap(([name, text]) => {
    const size = Buffer.byteLength(text);
    const padded = Buffer.alloc(Math.ceil(size / TAR_BLOCK) * TAR_BLOCK);
    padded.write(text);
    return [tarHeader(`${folder}/${name}`, size), padded];
  });
  return gzipSync(Buffer.concat([...entries, Buffer.alloc(2 * TAR_BLOCK)]));
}
