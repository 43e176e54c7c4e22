import type { VerifiedArchive } from '../../archive/archive.ts';
import { Failure } from '../../base/failure.ts';
import type { SandboxInput } from '../../sandbox/sandbox.ts';

/**
 * Fails if a static seal lacks the key that signed the checksums of a backup. After a change of keys a sandbox opens
 * the backup with the earlier key alone, since it skips that signature. A real server refuses it.
 * @throws {Failure} `rehearsal-failed`
 */
export function requireChecksumKey(
  { sealKeyId, rootKeyId = sealKeyId }: Pick<VerifiedArchive, 'sealKeyId' | 'rootKeyId'>,
  { seal, env }: Pick<SandboxInput, 'seal' | 'env'>,
): void {
  if (seal?.type !== 'static' || sealKeyId === undefined || sealKeyId === rootKeyId) return;
  const ids = [seal.options.current_key_id, seal.options.previous_key_id].map(String);
  // An ID may also come from a variable or a file.
  const isInFile = ids.some((id) => id.startsWith('file://'));
  if (isInFile || [...ids, ...Object.values(env)].includes(sealKeyId)) return;
  throw new Failure(
    'rehearsal-failed',
    `its checksums are signed with seal key ${sealKeyId}, which the seal lacks: ` +
      'a server with this seal would refuse the backup',
    { hint: 'Give the seal that the servers had when the backup was made, with both of its seal keys.' },
  );
}
