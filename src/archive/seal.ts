import { bytesField } from './protobuf.ts';

/** Field numbers in `BlobInfo` and `KeyInfo` of go-kms-wrapping. */
const KEY_INFO = 5;
const KEY_ID = 3;

/** Matches a key ID that is safe to show. Key IDs go into manifests, reports and terminals. */
const PRINTABLE_ID = /^\P{Cc}{1,1024}$/u;

/**
 * The ID of the key that a seal used, read from its output. Only the server has the key, so only it can verify the
 * seal.
 * @returns undefined if the seal names no key
 */
export function sealKeyId(sealed: Buffer): string | undefined {
  const id = bytesField(bytesField(sealed, KEY_INFO), KEY_ID).toString('utf8');
  return PRINTABLE_ID.test(id) ? id : undefined;
}
