/**
 * Why the reader does not read a snapshot. No message has a value, a key, or a name from inside the snapshot's entries.
 */
import type { VerifiedArchive } from '../archive/archive.ts';
import { invalidSnapshot } from '../archive/invalid-snapshot.ts';
import { Failure } from '../base/failure.ts';

/**
 * A snapshot has something that the reader does not understand, and that a server may. It never means that a secret is
 * not there.
 */
export class UnknownLayout extends Failure {
  /** @param description follows the words "the snapshot" */
  constructor(description: string) {
    super('rehearsal-failed', `the snapshot ${description}`);
  }
}

/** None of the given keys opens a snapshot that is whole. */
export class WrongKey extends Failure {
  /** Names the snapshot, which may be one of a pair. */
  readonly key: string;
  /** The verified snapshot, which has the IDs of the seal keys that it needs. */
  readonly archive: VerifiedArchive;

  constructor(key: string, archive: VerifiedArchive) {
    super('rehearsal-failed', 'the seal key does not decrypt the root key of the backup');
    this.key = key;
    this.archive = archive;
  }
}

/**
 * The failure for contents that no server writes, although their checksums match. `description` follows the words "the
 * snapshot".
 */
export function malformedSnapshot(description: string): Failure {
  return invalidSnapshot(
    description,
    'No server has written it like this. Use another backup, or add --sandbox to see what a server makes of it.',
  );
}
