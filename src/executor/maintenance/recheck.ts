import * as z from 'zod';
import { asFailure, Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { ArchiveVerifier } from '../../snapshot/archive.ts';
import { requireDescribed, type BackupManifest } from '../../snapshot/manifest.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { verifyObject } from '../operations/upload-snapshot.ts';
import { isFaultOfObject } from '../repository/object-faults.ts';

const metaSchema = z.object({ Index: z.int(), Term: z.int() });

/**
 * Checks a stored backup against its manifest.
 * @param depth `full` reads all of it; `start` reads only the Raft position
 * @returns why it failed, or undefined if it passed
 * @throws {Failure} if the store itself fails
 */
export async function recheck(
  store: ObjectStore,
  manifest: BackupManifest,
  { depth, signal }: { readonly depth: 'full' | 'start'; readonly signal: AbortSignal },
): Promise<Failure | undefined> {
  const { key } = manifest;
  try {
    if (depth === 'full') requireDescribed(manifest, await verifyObject(store, key, { signal }));
    else await requireStart((await store.read(key, signal)).chunks, manifest);
    return undefined;
  } catch (error) {
    if (!(await isFaultOfObject(error, { store, key, signal }))) throw error;
    return asFailure(error);
  }
}

async function requireStart(chunks: AsyncIterable<Buffer>, { raft }: BackupManifest): Promise<void> {
  const { data } = metaSchema.safeParse(parseJson(await readMeta(chunks)));
  if (data?.Index === raft.index && data.Term === raft.term) return;
  throw new Failure('not-a-backup', 'the snapshot does not begin with the Raft index of its manifest');
}

/** The text of `meta.json`, which OpenBao writes first. Reading stops at the next file, after about 1 MiB. */
async function readMeta(chunks: AsyncIterable<Buffer>): Promise<string> {
  const files: string[] = [];
  let meta = '';
  const proof = new ArchiveVerifier({
    begin: (name) => files.push(name),
    data: (bytes) => {
      if (files.at(-1) === 'meta.json') meta += bytes.toString('latin1');
    },
    end: () => undefined,
  });
  try {
    for await (const chunk of chunks) {
      await proof.write(chunk);
      if (files.length > 1) return meta;
    }
    await proof.end();
    return meta;
  } finally {
    proof.destroy();
  }
}
