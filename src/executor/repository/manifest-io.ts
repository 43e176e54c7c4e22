import { Failure } from '../../base/failure.ts';
import { isSameBackup, manifestKey } from '../../snapshot/keys.ts';
import { parseManifest, type BackupManifest } from '../../snapshot/manifest.ts';
import type { ObjectStore } from '../../stores/store.ts';

/** A manifest is about 1 kB; a larger object is something else. */
const MAX_MANIFEST = 64 * 1024;
/** Milliseconds that writing one may take. It is written even if the run was told to stop: the object is there. */
const WRITE_TIME = 20_000;

/**
 * The manifest of a backup, or undefined when there is none. Its `key` is always the given one, even if the backup was copied
 * from another prefix: whatever reads or deletes it must not reach the original.
 * @throws {Failure} `not-a-backup` when it cannot be read as one, or belongs to another object
 */
export async function readManifest(
  store: ObjectStore,
  key: string,
  signal: AbortSignal,
): Promise<BackupManifest | undefined> {
  const name = manifestKey(key);
  let text: string;
  try {
    text = await readSmall(store, name, signal);
  } catch (error) {
    if (error instanceof Failure && error.code === 'object-missing') return undefined;
    throw error;
  }
  const manifest = parseManifest(text, name);
  if (!isSameBackup(manifest.key, key)) {
    throw new Failure('not-a-backup', `${name}: describes ${manifest.key} instead of the object next to it`);
  }
  return { ...manifest, key };
}

/** The error for a snapshot that has no manifest. */
export function missingManifest(key: string): Failure {
  return new Failure('not-a-backup', `${key}: has no manifest, so it is not a verified backup`, {
    hint: 'The run may have been interrupted before writing it. To verify and use it anyway, name its key and add --without-manifest.',
  });
}

/** The text of a manifest, or of another small object next to a backup. */
export async function readSmall(store: ObjectStore, key: string, signal: AbortSignal): Promise<string> {
  const { bytes, chunks } = await store.read(key, signal);
  const parts: Buffer[] = [];
  if (bytes <= MAX_MANIFEST) for await (const chunk of chunks) parts.push(Buffer.from(chunk));
  else throw new Failure('not-a-backup', `${key}: is too large for a manifest (${bytes} bytes)`);
  return Buffer.concat(parts).toString('utf8');
}

/**
 * Makes a stored snapshot a backup.
 *
 * Another run may have found the object without a manifest and written one in the meantime: that is as good, if it
 * describes the same bytes.
 */
export async function writeManifest(store: ObjectStore, manifest: BackupManifest): Promise<void> {
  const signal = AbortSignal.timeout(WRITE_TIME);
  const text = `${JSON.stringify(manifest, undefined, 2)}\n`;
  try {
    await store.putNew(manifestKey(manifest.key), Buffer.from(text), signal);
  } catch (error) {
    const isThere = error instanceof Failure && error.code === 'object-exists';
    const written = isThere ? await readManifest(store, manifest.key, signal) : undefined;
    if (written?.sha256 === manifest.sha256) return;
    throw manifestFailure(manifest.key, error);
  }
}

function manifestFailure(key: string, cause: unknown): Failure {
  const { code, message } =
    cause instanceof Failure ? cause : new Failure('store-unreachable', 'the store does not respond');
  return new Failure(code, `${key} is stored, but its manifest could not be written: ${message}`, {
    cause,
    hint: 'It is not a backup yet. The next successful run verifies it and writes the manifest.',
  });
}
