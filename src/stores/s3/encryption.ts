import type { Target } from '../../api/target.ts';
import { Failure } from '../../base/failure.ts';
import { field, joinWords, words } from '../../base/words.ts';

/** Server-side encryption as the SDK names it, in requests and in responses. */
export interface Encryption {
  readonly ServerSideEncryption?: string | undefined;
  readonly SSEKMSKeyId?: string | undefined;
}

/** The encryption that a target requests; empty if it leaves that to the bucket. */
export function encryptionOf({ serverSideEncryption, kmsKey }: Target): Encryption {
  const ServerSideEncryption = serverSideEncryption ?? (kmsKey === undefined ? undefined : 'aws:kms');
  return {
    ...(ServerSideEncryption !== undefined && { ServerSideEncryption }),
    ...(kmsKey !== undefined && { SSEKMSKeyId: kmsKey }),
  };
}

/** The failure for an object that the store does not report as encrypted in the requested way; undefined if it does. */
export function encryptionFailure(uri: string, requested: Encryption, reported: Encryption): Failure | undefined {
  const { ServerSideEncryption: kind, SSEKMSKeyId: key } = requested;
  if (kind === undefined) return undefined;
  if (reported.ServerSideEncryption === kind && mayBeSameKey(key, reported.SSEKMSKeyId)) return undefined;
  const setting = field(key === undefined ? 'target.serverSideEncryption' : 'target.kmsKey');
  const found = `requested ${describeEncryption(requested)}, but it reports ${describeEncryption(reported)}`;
  return new Failure('config', words`${setting}: the store did not apply it to ${uri}: ${found}`, {
    hint: joinWords([
      words`Set up that encryption in the store, or remove ${setting}. `,
      'OpenBao encrypts the secrets in a snapshot either way.',
    ]),
  });
}

function describeEncryption({ ServerSideEncryption, SSEKMSKeyId }: Encryption): string {
  return `${ServerSideEncryption ?? 'no encryption'}${SSEKMSKeyId ? ` with key ${SSEKMSKeyId}` : ''}`;
}

/**
 * Whether a reported key may be the requested one. Stores report a key by its ARN. Only the key service can resolve an
 * alias, so any key passes for an alias.
 */
function mayBeSameKey(requested: string | undefined, reported: string | undefined): boolean {
  if (requested === undefined || !reported || /(^|:)alias\//.test(requested)) return true;
  const idOf = (key: string): string | undefined => key.split(/[:/]/).at(-1);
  return idOf(requested) === idOf(reported);
}
