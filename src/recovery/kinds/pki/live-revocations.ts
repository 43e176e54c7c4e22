/** What a live PKI engine has revoked. A recovery never undoes that. */
import { X509Certificate } from 'node:crypto';
import { firstNames } from '../../../base/first-names.ts';
import { Refused } from '../../../openbao/refusal.ts';
import { writeAndCheck } from '../../live/checked-write.ts';
import type { ItemTarget } from '../kind.ts';
import { listLive, requestLive } from '../requests.ts';
import { issuerWith, liveIssuers, requireIssuer } from './live-ca.ts';
import { certificateSchema, type Crl, parseCrl, serialOf } from './x509.ts';

/** The CRL of an issuer; undefined while it has had none. */
export async function crlOf(target: ItemTarget, issuerId: string): Promise<Crl | undefined> {
  const response = await requestLive(target, 'GET', `issuer/${issuerId}/crl`).catch((error: unknown) => {
    if (error instanceof Refused && error.httpStatus === 500) return undefined;
    throw error;
  });
  const pem = response?.['crl'];
  return typeof pem === 'string' && pem !== '' ? parseCrl(pem) : undefined;
}

/** The serial numbers on all CRLs of the engine. This needs no right of the token. */
export async function serialsOnCrls(target: ItemTarget): Promise<Set<string>> {
  let serials = new Set<string>();
  for (const id of await listLive(target, 'issuers'))
    serials = serials.union((await crlOf(target, id))?.serials ?? new Set());
  return serials;
}

/** Whether the engine has a revocation for a serial number. */
export async function isRevoked(target: ItemTarget, serial: string): Promise<boolean> {
  return Number((await requestLive(target, 'GET', `cert/${serial}`))?.['revocation_time']) > 0;
}

/** Whether the engine has revoked this very certificate. That outlasts the deletion of an issuer. */
export async function hasRevoked(target: ItemTarget, certificate: string): Promise<boolean> {
  const entry = await requestLive(target, 'GET', `cert/${serialOf(new X509Certificate(certificate))}`);
  return (
    Number(entry?.['revocation_time']) > 0 && certificateSchema.safeParse(entry?.['certificate']).data === certificate
  );
}

/** Marks an issuer as revoked. A server leaves its own issuers off its CRLs until then. */
export async function revokeIssuer(target: ItemTarget, certificate: string): Promise<void> {
  const { issuer_id: id } = requireIssuer(await liveIssuers(target), certificate);
  await writeAndCheck(target.live, {
    path: `${target.namespace}${target.mount}issuer/${id}/revoke`,
    send: async () => {
      // An issuer without a key gets on its parent's CRL only if the engine lists its certificate as issued. This
      // request is refused, but does that.
      await requestLive(target, 'POST', 'revoke', { certificate }).catch((error: unknown) => {
        if (!(error instanceof Refused && error.httpStatus === 400)) throw error;
      });
      await requestLive(target, 'POST', `issuer/${id}/revoke`, {});
    },
    findDifference: async () => ((await isRevokedIssuer(target, certificate)) ? undefined : 'it is not revoked'),
  });
}

/** Whether the engine has an issuer with this certificate, and that is marked as revoked. */
export async function isRevokedIssuer(target: ItemTarget, certificate: string): Promise<boolean> {
  return issuerWith(await liveIssuers(target), certificate)?.revoked === true;
}

/** For {@link ItemKind.guard}: each serial number that is on a CRL before the writes is on one afterwards. */
export async function guardCrls(target: ItemTarget): Promise<() => Promise<void>> {
  const before = await serialsOnCrls(target);
  const findDifference = async (): Promise<string | undefined> => {
    const lost: string[] = [];
    // A tidy may have removed one that has expired.
    for (const serial of before.difference(await serialsOnCrls(target)))
      if (await isRevoked(target, serial)) lost.push(serial);
    return lost.length === 0 ? undefined : `no CRL has the revoked ${firstNames(lost, 3)} any more`;
  };
  const hint = 'Check that config/crl has not disabled the CRLs, and that their issuer has the usage crl-signing.';
  return async () => {
    if (before.size === 0) return;
    const path = target.namespace + target.mount;
    await writeAndCheck(target.live, { path, send: () => Promise.resolve(), findDifference, hint });
  };
}
