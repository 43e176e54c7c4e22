import { compactDecrypt, CompactEncrypt, exportJWK, generateKeyPair, importJWK } from 'jose';
import { type Found, foundSchema } from '../../api/recovered-folder.ts';
import { Failure } from '../../base/failure.ts';
import { parseExactJson } from '../../base/json.ts';

const HEADER = { alg: 'ECDH-ES', enc: 'A256GCM' } as const;
const CURVE = 'X25519';

/** The key pair of one run of the plugin. It is never stored, so a recorded envelope cannot be opened later. */
export interface OneTimeKey {
  /** The X25519 public key, in base64url. */
  readonly publicKey: string;
  /** @throws {Failure} `config` for an envelope that is missing, was changed, or is for another key */
  readonly decrypt: (envelope: unknown) => Promise<Found>;
}

/** Generates a {@link OneTimeKey}. */
export async function createOneTimeKey(): Promise<OneTimeKey> {
  const { publicKey, privateKey } = await generateKeyPair(HEADER.alg, { crv: CURVE });
  const { x = '' } = await exportJWK(publicKey);
  const decrypt = async (envelope: unknown): Promise<Found> => {
    try {
      const { plaintext } = await compactDecrypt(String(envelope), privateKey, {
        keyManagementAlgorithms: [HEADER.alg],
        contentEncryptionAlgorithms: [HEADER.enc],
      });
      return foundSchema.parse(parseExactJson(Buffer.from(plaintext).toString()));
    } catch (error) {
      throw new Failure('config', 'the response of the backup executor cannot be read', {
        hint: 'Use the same version of the plugin and the executor.',
        cause: error,
      });
    }
  };
  return { publicKey: x, decrypt };
}

/**
 * Returns a function that encrypts a result as a compact JWE.
 * @param publicKey of a {@link OneTimeKey}
 * @throws {Failure} `config` if it is not a key
 */
export async function encryptorFor(publicKey: string): Promise<(result: Found) => Promise<string>> {
  const key = await importJWK({ kty: 'OKP', crv: CURVE, x: publicKey }, HEADER.alg).catch((error: unknown) => {
    throw new Failure('config', '--for: is not a key of kubectl openbao recover', { cause: error });
  });
  return (result) =>
    new CompactEncrypt(Uint8Array.from(Buffer.from(JSON.stringify(result)))).setProtectedHeader(HEADER).encrypt(key);
}
