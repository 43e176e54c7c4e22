/** The Secret in which the operator keeps the certificate that it has issued. */
import { matches } from '../../kube/apply.ts';
import type { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { MANAGED_BY } from '../../model/names.ts';
import { certificateHosts } from '../manifests/access.ts';
import { certificatesIn, isIssuedByOperator, type KeyPair, whyRenew } from '../manifests/certificates.ts';
import type { ReadContext } from '../model/context.ts';
import { pairIn } from '../model/secrets.ts';

/**
 * Whether the operator may write the Secret of the members' certificate. Labels are not enough: cert-manager and
 * `kubectl apply` replace the data, and keep them.
 */
export function isOwnCertificate({ cluster }: ReadContext, secret: Stored<Secret>): boolean {
  const { labels, ownerReferences = [] } = secret.metadata;
  const [leaf] = certificatesIn(textIn(secret, 'tls.crt') ?? '');
  return (
    matches(labels, MANAGED_BY) &&
    ownerReferences.every(({ kind, controller }) => controller !== true || kind === cluster.kind) &&
    (leaf === undefined || isIssuedByOperator(leaf))
  );
}

/** The certificate in the operator's Secret, in PEM form; undefined if members need a new one. */
export function goodCertificateIn(
  { operator, names, spec }: ReadContext,
  secret: Stored<Secret>,
  authority: KeyPair,
): string | undefined {
  const pair = pairIn(secret);
  if (pair === undefined) return undefined;
  const hosts = certificateHosts(names, spec);
  return whyRenew(pair, authority, hosts, operator.now()) === undefined ? pair.certificate : undefined;
}
