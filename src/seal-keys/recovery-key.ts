import { createECDH, createPrivateKey, hkdfSync, type KeyObject } from 'node:crypto';

/** The label with which the recovery key is derived. It never changes: backups contain the public half of the key. */
const PURPOSE = 'openbao-operator-recovery v1';
/** Order of the curve P-256. */
const ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

/**
 * The key of the recovery login. It is made from the seal key, which users back up for the day when all else is
 * lost, and reveals nothing about it.
 */
export function recoveryKey(sealKey: Buffer): KeyObject {
  const bytes = Buffer.from(hkdfSync('sha256', sealKey, '', PURPOSE, 48));
  const secret = (BigInt(`0x${bytes.toString('hex')}`) % (ORDER - 1n)) + 1n;
  const d = Buffer.from(secret.toString(16).padStart(64, '0'), 'hex');
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(d);
  const point = curve.getPublicKey();
  const x = point.subarray(1, 33);
  const y = point.subarray(33);
  const encode = (part: Buffer): string => part.toString('base64url');
  return createPrivateKey({
    key: { kty: 'EC', crv: 'P-256', d: encode(d), x: encode(x), y: encode(y) },
    format: 'jwk',
  });
}
