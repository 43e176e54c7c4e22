/** The revoked certificates of a PKI engine in a backup. */
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import type { MountStorage } from '../../../archive/opened-backup.ts';
import { oncePer } from '../once-per.ts';
import { readEntry, storedCa, type StoredIssuer } from './stored-ca.ts';
import { isSignedBy, parseCertificate, serialOf } from './x509.ts';

/** A revoked certificate. */
export interface StoredRevocation {
  readonly certificate: string;
  /** In milliseconds since 1970. */
  readonly expires: number;
  /** The issuers of the backup whose CRL has it. */
  readonly signers: readonly StoredIssuer[];
  /**
   * The issuer of the backup that has this certificate, if any. It is not marked as revoked if it was imported
   * afterwards.
   */
  readonly issuer: StoredIssuer | undefined;
}

const REVOKED = 'revoked/';
const entrySchema = z.object({ certificate_bytes: z.base64() });

/** By serial number, the key of each revocation's entry, or the revoked issuer. It decrypts no revocation. */
export async function findRevocations(storage: MountStorage): Promise<Map<string, string | StoredIssuer>> {
  const entries = storage.keys.filter((key) => key.startsWith(REVOKED));
  const issuers = [...(await storedCa(storage)).byId.values()].filter(({ isRevoked }) => isRevoked);
  return new Map<string, string | StoredIssuer>([
    ...entries.map((key) => [key.slice(REVOKED.length).replaceAll('-', ':'), key] as const),
    ...issuers.map((issuer) => [serialOf(new X509Certificate(issuer.certificate)), issuer] as const),
  ]);
}

/** Reads all revocations, by serial number. One that is damaged is undefined. */
export const storedRevocations = oncePer(async (storage: MountStorage) => {
  const issuers = [...(await storedCa(storage)).byId.values()].map(
    (issuer) => [issuer, new X509Certificate(issuer.certificate)] as const,
  );
  const describe = (parsed: X509Certificate): StoredRevocation => {
    const certificate = parsed.toString();
    const [issuer] = issuers.find(([each]) => each.certificate === certificate) ?? [];
    // No CRL has a root, and a server leaves out its own issuers unless they are marked.
    const isOnCrl = !isSignedBy(parsed, parsed) && issuer?.isRevoked !== false;
    return {
      certificate,
      expires: parsed.validToDate.getTime(),
      signers: issuers.filter(([, signer]) => isOnCrl && isSignedBy(parsed, signer)).map(([signer]) => signer),
      issuer,
    };
  };
  const revocations = new Map<string, StoredRevocation | undefined>();
  for (const [serial, where] of await findRevocations(storage)) {
    const parsed = parseCertificate(typeof where === 'string' ? await readDer(storage, where) : where.certificate);
    revocations.set(serial, parsed && describe(parsed));
  }
  return revocations;
});

async function readDer(storage: MountStorage, key: string): Promise<Buffer> {
  return Buffer.from((await readEntry(storage, key, entrySchema))?.certificate_bytes ?? '', 'base64');
}
