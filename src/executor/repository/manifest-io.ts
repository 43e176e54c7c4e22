/** Reads and writes manifests, and checks the start of a snapshot against its manifest. */
import * as z from 'zod';
import { ArchiveVerifier } from '../../archive/archive.ts';
import { about } from '../../archive/backup-names.ts';
import { isSameBackup, manifestKey } from '../../archive/keys.ts';
import { type BackupManifest, MANIFEST_VERSION, manifestSchema } from '../../archive/manifest.ts';
import { Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { words } from '../../base/words.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { readObjectText, type TextReader } from './small-objects.ts';
import { convertManifest } from './version-1.ts';

/** The timeout for writing a manifest. The write ignores a stop signal, since its snapshot is already stored. */
const WRITE_TIMEOUT_MS = 20_000;

const versionSchema = z.object({ version: z.int() }).catch({ version: 0 });

/**
 * A manifest from its text, in the present version.
 * @param name the name of the manifest, for messages
 * @throws {Failure} `not-a-backup` if it is not one, or has an unknown version
 */
export function parseManifest(text: string, name = 'manifest'): BackupManifest {
  const value = parseJson(text);
  const { version } = versionSchema.parse(value);
  if (version > MANIFEST_VERSION) {
    const problem = `has version ${version}, but this program only knows versions up to ${MANIFEST_VERSION}`;
    throw new Failure('not-a-backup', about(name, problem), {
      hint: 'It was written by a newer version of this program. Use that one, or a later one.',
    });
  }
  const { data, error } = manifestSchema.safeParse(version === 1 ? convertManifest(value) : value);
  if (data) return data;
  const [issue] = error.issues;
  const problem = issue?.path.length ? `${issue.path.join('.')}: ${issue.message}` : 'it is no JSON object';
  throw new Failure('not-a-backup', about(name, `is not a backup manifest: ${problem}`));
}

/**
 * Reads the manifest of a backup, or returns undefined if there is none. The `key` of the result is always the given
 * one, even if the backup was copied from another prefix, so that no read or deletion reaches the original.
 * @throws {Failure} `not-a-backup` if the object is no valid manifest, or describes another snapshot
 */
export async function readManifest(
  read: TextReader,
  key: string,
  signal: AbortSignal,
): Promise<BackupManifest | undefined> {
  const name = manifestKey(key);
  let text: string;
  try {
    text = await read(name, signal);
  } catch (error) {
    if (error instanceof Failure && error.code === 'object-missing') return undefined;
    throw error;
  }
  const manifest = parseManifest(text, name);
  if (!isSameBackup(manifest.key, key)) {
    throw new Failure('not-a-backup', about(name, `describes ${manifest.key} instead of the object next to it`));
  }
  return { ...manifest, key };
}

/** Returns the error for a snapshot that has no manifest. */
export function missingManifest(key: string): Failure {
  return new Failure('not-a-backup', about(key, 'has no manifest, so it is not a verified backup'), {
    hint:
      'The run may have been interrupted before writing it. ' +
      'To verify and use it anyway, give its name and add --without-manifest.',
  });
}

/** Formats a manifest as it is stored. */
export function formatManifest(manifest: BackupManifest): string {
  return `${JSON.stringify(manifest, undefined, 2)}\n`;
}

/**
 * Writes the manifest of a stored snapshot, which makes the snapshot a backup.
 *
 * Another run may have found the snapshot without a manifest, and written one in the meantime. That counts as success
 * if the other manifest describes the same bytes.
 */
export async function writeManifest(store: ObjectStore, manifest: BackupManifest): Promise<void> {
  const signal = AbortSignal.timeout(WRITE_TIMEOUT_MS);
  try {
    await store.putNew(manifestKey(manifest.key), Buffer.from(formatManifest(manifest)), signal);
  } catch (error) {
    const exists = error instanceof Failure && error.code === 'object-exists';
    const written = exists
      ? await readManifest((key) => readObjectText(store, key, signal), manifest.key, signal)
      : undefined;
    if (written?.sha256 === manifest.sha256) return;
    throw manifestFailure(manifest.key, error);
  }
}

function manifestFailure(key: string, cause: unknown): Failure {
  const failure = cause instanceof Failure ? cause : new Failure('store-unreachable', 'the store does not respond');
  return failure.with({
    message: words`${key} is stored, but its manifest could not be written: ${failure.words}`,
    cause,
    hint: 'It is not a backup yet. The next successful run verifies it and writes the manifest.',
  });
}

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

/** Reads the text of `meta.json`, the first file in a snapshot. Reading stops at the next file, after about 1 MiB. */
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
