import * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { ArchiveVerifier } from '../../archive/archive.ts';
import type { BackupManifest } from '../../archive/manifest.ts';

const metaSchema = z.object({ Index: z.int(), Term: z.int() });

/**
 * Reads the start of a snapshot, and compares its Raft position with that of its manifest.
 * @throws {Failure} `not-a-backup`, `snapshot-unproven`
 */
export async function requireStart(chunks: AsyncIterable<Buffer>, { raft }: BackupManifest): Promise<void> {
  const { data } = metaSchema.safeParse(parseJson(await readMeta(chunks)));
  if (data?.Index === raft.index && data.Term === raft.term) return;
  throw new Failure('not-a-backup', 'the snapshot does not begin with the Raft index of its manifest');
}

/** The text of `meta.json`, which OpenBao writes first. Reading stops at the next file, after about 1 MiB. */
async function readMeta(chunks: AsyncIterable<Buffer>): Promise<string> {
  const files: string[] = [];
  let meta = '';
  const verifier = new ArchiveVerifier({
    begin: (name) => files.push(name),
    data: (bytes) => {
      if (files.at(-1) === 'meta.json') meta += bytes.toString('latin1');
    },
    end: () => undefined,
  });
  try {
    for await (const chunk of chunks) {
      await verifier.write(chunk);
      if (files.length > 1) return meta;
    }
    await verifier.end();
    return meta;
  } finally {
    verifier.destroy();
  }
}
