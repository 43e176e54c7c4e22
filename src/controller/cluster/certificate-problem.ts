/** Whether the Secret that the spec names may reach the members. */
import type { X509Certificate } from 'node:crypto';
import { isOlder } from '../../base/version.ts';
import { nameTaken } from '../../kube/apply.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { isSameRelease, versionOf } from '../../model/image-version.ts';
import { certificateOf, memberHost, memberNames } from '../../model/names.ts';
import { certificateIn, certificateSecretIn, imageIn } from '../../model/server-pod.ts';
import { checkName } from '../../openbao/tls.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { certificatesIn, isPair, issuersOf, type KeyPair } from '../manifests/certificates.ts';
import type { ReadContext } from '../model/context.ts';
import { pairIn } from '../model/secrets.ts';
import { wantedImage } from '../model/settings.ts';
import { goodCertificateIn, isOwnCertificate } from './own-certificate.ts';
import { nextSetNames } from './upgrade/second-set.ts';

/** Why members cannot work with a Secret. */
export interface CertificateProblem {
  /** Reason of the condition `CertificatesValid`. */
  readonly reason: 'NamesMissing' | 'NotTrusted' | 'NotUsable' | 'SecretTaken';
  readonly message: string;
  readonly fix: string;
  /**
   * Whether members must stay as they are. Otherwise they have this problem already, and to stop would only keep
   * renewals from them.
   */
  readonly isRefused: boolean;
}

/** Checks the Secret that the spec names. One that is missing or incomplete is left to `ensureCertificates`. */
export async function findCertificateProblem(ctx: ReadContext): Promise<CertificateProblem | undefined> {
  const secret = await ctx.secrets.get(certificateOf(ctx.names, ctx.spec));
  if (secret === undefined) return undefined;
  if (ctx.spec.tls.mode !== 'External') return secretTaken(ctx, secret);
  const pair = pairIn(secret);
  const ca = textIn(secret, 'ca.crt');
  if (pair === undefined || ca === undefined) return undefined;
  const { name } = secret.metadata;
  const chain = certificatesIn(pair.certificate);
  const given = { name, pair, isNew: !isRolledOut(ctx, name, pair) };
  if (chain[0] === undefined) return unreadable(ctx, given);
  return wrongKey(given) ?? namesMissing(ctx, given, chain[0]) ?? notTrusted(ctx, given, chain, ca);
}

/** The user's Secret. */
interface Given {
  readonly name: string;
  readonly pair: KeyPair;
  /** Whether the operator has not given it to the members yet. */
  readonly isNew: boolean;
}

function isRolledOut({ sets: { active } }: ReadContext, name: string, { certificate }: KeyPair): boolean {
  return certificateSecretIn(active?.spec?.template) === name && certificateIn(active)?.[0] === digestOf(certificate);
}

/** Whether members would get a problem that they do not have yet. */
function isWorse({ cluster }: ReadContext, { isNew }: Given, reason: CertificateProblem['reason']): boolean {
  return isNew && cluster.status?.certificate?.problem !== reason;
}

async function secretTaken(ctx: ReadContext, secret: Stored<Secret>): Promise<CertificateProblem | undefined> {
  if (isOwnCertificate(ctx, secret)) return undefined;
  const authoritySecret = await ctx.secrets.get(ctx.names.authority);
  const authority = authoritySecret && pairIn(authoritySecret);
  if (authority !== undefined && goodCertificateIn(ctx, secret, authority) !== undefined) return undefined;
  const { name } = secret.metadata;
  const fix =
    'If an Ingress or cert-manager writes it, give that another Secret. ' +
    `Then delete ${name}, and the operator issues a certificate. ` +
    'If it is meant for the members, name it in spec.tls.secretRef with mode External.';
  const isMounted = certificateSecretIn(ctx.sets.active?.spec?.template) === name;
  const message = isMounted
    ? `Secret ${name} is for the certificate of the members, and something other than the operator has written it`
    : nameTaken(Secret, secret.metadata, fix).message;
  return { reason: 'SecretTaken', message, fix, isRefused: true };
}

/**
 * The problem of a new `tls.crt` that is not a certificate. Without members there is nothing to protect, and OpenBao
 * says best why it does not start.
 */
function unreadable({ sets }: ReadContext, { name, isNew }: Given): CertificateProblem | undefined {
  if (!isNew || certificateIn(sets.active) === undefined) return undefined;
  const message = `spec.tls.secretRef: tls.crt in Secret ${name} is not a certificate in PEM form`;
  return { reason: 'NotUsable', message, fix: 'Put the certificate there.', isRefused: true };
}

function wrongKey({ name, pair, isNew }: Given): CertificateProblem | undefined {
  if (isPair(pair)) return undefined;
  const message = `spec.tls.secretRef: tls.key in Secret ${name} does not belong to tls.crt`;
  const fix = 'Put a matching pair there, with a key in PEM form that is not encrypted.';
  return { reason: 'NotUsable', message, fix, isRefused: isNew };
}

function notTrusted(
  ctx: ReadContext,
  given: Given,
  chain: readonly X509Certificate[],
  ca: string,
): CertificateProblem | undefined {
  if (issuersOf(chain, certificatesIn(ca)).length > 0) return undefined;
  return {
    reason: 'NotTrusted',
    message: `spec.tls.secretRef: ca.crt in Secret ${given.name} has no CA that has signed tls.crt`,
    fix: 'Put the CA into ca.crt, and intermediate CAs into tls.crt: members, backups and the operator trust no other.',
    isRefused: isWorse(ctx, given, 'NotTrusted'),
  };
}

/**
 * The problem of a certificate that lacks the names of members. Only members that exist or are due count: a certificate
 * that lists each of them works without the wildcard.
 */
function namesMissing(ctx: ReadContext, given: Given, leaf: X509Certificate): CertificateProblem | undefined {
  const { names, sets } = ctx;
  const present = [sets.active, sets.other].flatMap((set) =>
    set === undefined ? [] : memberNames(set.metadata.name, set.spec?.replicas),
  );
  const all = [...new Set([...present, ...dueMembers(ctx)])];
  const isGrowing = all.length > Math.max(present.length, 1);
  const missing = all.map((member) => memberHost(names, member)).filter((host) => !covers(leaf, host, isGrowing));
  if (missing.length === 0) return undefined;
  return {
    reason: 'NamesMissing',
    message: `spec.tls.secretRef: the certificate in Secret ${given.name} lacks the names ${missing.join(', ')}`,
    fix:
      `Issue it also for ${memberHost(names, '*')}: members, backups and the operator connect by these names. ` +
      'A public CA does not sign them: give its certificate to an Ingress instead.',
    isRefused: isGrowing || isWorse(ctx, given, 'NamesMissing'),
  };
}

/**
 * Whether a certificate is valid for a host. A member that joins verifies the others with Go, which takes neither a
 * common name nor a wildcard like `bao-*`.
 */
function covers(leaf: X509Certificate, host: string, isJoined: boolean): boolean {
  return isJoined
    ? leaf.checkHost(host, { subject: 'never', partialWildcards: false }) !== undefined
    : checkName(host, leaf.toLegacyObject()) === undefined;
}

function dueMembers(ctx: ReadContext): string[] {
  const sets = isNewSetDue(ctx) ? [ctx.names, nextSetNames(ctx)] : [ctx.names];
  return sets.flatMap(({ members }) => memberNames(members, ctx.spec.replicas));
}

/**
 * Whether a new set of members is due. A blue/green upgrade does not begin for a downgrade, after a rollback, or while
 * all members are down.
 */
function isNewSetDue({ operator, cluster, sets, spec }: ReadContext): boolean {
  const imageBefore = imageIn(sets.active);
  const wanted = wantedImage(spec, operator.settings);
  if (spec.upgrade.strategy !== 'BlueGreen' || imageBefore === undefined || isSameRelease(imageBefore, wanted))
    return false;
  const { version, upgrade, readyReplicas } = cluster.status ?? {};
  const isRolledBack = upgrade?.failure?.generation === cluster.metadata.generation;
  return readyReplicas !== 0 && !isRolledBack && !isOlder(versionOf(wanted), version);
}
