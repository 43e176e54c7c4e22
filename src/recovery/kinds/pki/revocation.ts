import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { Failure } from '../../../base/failure.ts';
import type { ItemKind, ItemTarget } from '../kind.ts';
import { requestLive } from '../requests.ts';
import { liveIssuers } from './live-ca.ts';
import { isRevoked, isRevokedIssuer, revokeIssuer } from './live-revocations.ts';
import { PART_OF_CA } from './part-of-ca.ts';
import { withoutRebuilds } from './rebuilds.ts';
import { requireIntact } from './stored-ca.ts';
import { findRevocations, storedRevocations } from './stored-revocations.ts';
import { storedSetting } from './stored-settings.ts';
import { isSignedBy } from './x509.ts';

const schema = z.object({
  certificate: z.string(),
  /**
   * Until when the certificate has to be on a CRL, in milliseconds since 1970. Absent if the engine revokes expired
   * certificates too.
   */
  until: z.number().optional(),
  /** Whether the backup has the issuer that signed it. */
  hasSigner: z.boolean(),
  /** Present if it is an issuer of the backup. */
  issuer: z.object({ isRevoked: z.boolean() }).optional(),
});

/** The most revocations that are written with a rebuild of the CRL after each. */
const FEW = 20;

/** The revoked certificates of an engine, by serial number. */
export const revocation: ItemKind<z.output<typeof schema>> = {
  ...PART_OF_CA,
  noun: ['revocation', 'revocations'],
  folder: 'cert/',
  listedAt: 'certs/revoked/',
  schema,
  expires: true,
  limitsOf: () => "The revocations have today's time, not their original one.",
  list: async ({ storage }) =>
    new Map(Array.from((await findRevocations(storage)).keys(), (serial) => [serial, { revoked: true }])),
  read: async ({ storage }, serial) => {
    const { certificate, expires, signers, issuer } = requireIntact((await storedRevocations(storage)).get(serial));
    const keepsExpired = (await storedSetting(storage, 'crl'))?.['allow_expired_cert_revocation'] === true;
    return {
      certificate,
      until: keepsExpired ? undefined : expires,
      hasSigner: signers.length > 0,
      issuer: issuer && { isRevoked: issuer.isRevoked },
    };
  },
  compare: async (target, { name, content: { certificate, until = Infinity, hasSigner, issuer } }) => {
    if (issuer?.isRevoked) return { state: (await isRevokedIssuer(target, certificate)) ? 'same' : 'missing' };
    if (await isRevoked(target, name)) return { state: 'same' };
    // A server does not revoke an expired certificate, and no client accepts one.
    if (until < Date.now()) return { state: 'kept' };
    if (hasSigner || issuer !== undefined || (await hasLiveSigner(target, certificate))) return { state: 'missing' };
    return {
      state: 'kept',
      details: ['Its issuer was deleted before the backup, so there is no CRL for it.'],
    };
  },
  around: (target, count, writeAll) =>
    count > FEW ? withoutRebuilds(target, { needsDelta: false }, writeAll) : writeAll(),
  write: async (target, { name, content: { certificate, until, issuer } }) => {
    if (issuer !== undefined) return revokeIssuer(target, certificate);
    const response = await requestLive(target, 'POST', 'revoke', { certificate });
    // For an expired certificate, the response has only a warning.
    if (response !== undefined || until !== undefined) return;
    throw new Failure('config', `the certificate ${name} has expired, and the engine does not revoke it`, {
      hint: 'The backup has allow_expired_cert_revocation in config/crl. To get that setting back, add --overwrite.',
    });
  },
};

async function hasLiveSigner(target: ItemTarget, certificate: string): Promise<boolean> {
  const parsed = new X509Certificate(certificate);
  return (await liveIssuers(target)).some((issuer) => isSignedBy(parsed, new X509Certificate(issuer.certificate)));
}
