import { Failure } from '../../base/failure.ts';
import { controllerReference, matches, ownerCheck } from '../../kube/apply.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { certificateOf, labelsOf } from '../../model/names.ts';
import { certificateSecretIn } from '../../model/server-pod.ts';
import { certificateHosts } from '../manifests/access.ts';
import { issueCertificate, type KeyPair, makeAuthority } from '../manifests/certificates.ts';
import type { ClusterContext } from '../model/context.ts';
import { pairIn } from '../model/secrets.ts';
import { findCertificateProblem } from './certificate-problem.ts';
import { adoptSecret, createSecret } from './kept-secrets.ts';
import { goodCertificateIn, isOwnCertificate } from './own-certificate.ts';
import { writeSecret } from './write-secret.ts';

/**
 * Creates or renews the members' certificate and its CA. With `spec.tls.mode` External it only checks them.
 * @returns the certificate in PEM form
 * @throws {Failure} `config` for a Secret that is missing, incomplete, belongs to something else, or must not reach the
 * members
 */
export async function ensureCertificates(ctx: ClusterContext): Promise<string> {
  if (ctx.spec.tls.mode !== 'External') return ensureCertificate(ctx);
  const { certificate, ca } = await readExternal(ctx);
  await refuseProblem(ctx);
  await passOnAuthority(ctx, ca);
  return certificate;
}

async function refuseProblem(ctx: ClusterContext): Promise<void> {
  const problem = await findCertificateProblem(ctx);
  if (problem?.isRefused === true) throw new Failure('config', problem.message, { hint: problem.fix });
}

async function ensureCertificate(ctx: ClusterContext): Promise<string> {
  const { operator, cluster, names } = ctx;
  const authority = await ensureAuthority(ctx);
  await refuseProblem(ctx);
  const there = await ctx.secrets.get(names.certificate);
  const good = there && goodCertificateIn(ctx, there, authority);
  if (there !== undefined && good !== undefined) {
    // The Secret has another CA after a time with mode External.
    const hasAuthority = textIn(there, 'ca.crt')?.includes(authority.certificate.trim()) === true;
    await adoptOrphan(ctx, hasAuthority ? there : await writeAuthority(ctx, there, authority.certificate));
    return good;
  }
  const pair = await issueCertificate(authority, certificateHosts(names, ctx.spec), operator.now());
  await confirmCluster(ctx);
  await writeSecret(ctx, there, {
    metadata: {
      namespace: names.namespace,
      name: names.certificate,
      labels: labelsOf(names.cluster, 'server'),
      ownerReferences: [controllerReference(cluster)],
    },
    type: 'kubernetes.io/tls',
    data: encode({ 'tls.crt': pair.certificate, 'tls.key': pair.key, 'ca.crt': authority.certificate }),
  });
  return pair.certificate;
}

/**
 * Copies the CA of the user's Secret into the operator's Secret, once no member mounts the operator's any more. Clients
 * take the CA from the operator's Secret.
 */
async function passOnAuthority(ctx: ClusterContext, ca: string): Promise<void> {
  const { operator, names, sets, spec, secrets } = ctx;
  const name = names.certificate;
  if (certificateOf(names, spec) === name) return;
  const members = operator.pods
    .list(names.namespace)
    .filter(({ metadata }) => matches(metadata.labels, labelsOf(names.cluster, 'server')));
  const pods = [sets.active?.spec?.template, ...members];
  if (pods.some((pod) => certificateSecretIn(pod) === name)) return;
  const secret = await secrets.get(name);
  if (secret !== undefined && textIn(secret, 'ca.crt') !== ca) await writeAuthority(ctx, secret, ca);
}

/** Replaces the CA in the operator's Secret, unless that is not its own, or has changed since it was read. */
async function writeAuthority(ctx: ClusterContext, secret: Stored<Secret>, ca: string): Promise<Stored<Secret>> {
  const { operator, secrets, signal } = ctx;
  if (!isOwnCertificate(ctx, secret) || secret.immutable === true) return secret;
  const { resourceVersion } = secret.metadata;
  const patch = { metadata: { resourceVersion }, data: encode({ 'ca.crt': ca }) };
  return secrets.learn(await operator.client.patch(Secret, secret.metadata, patch, signal));
}

/**
 * Makes the cluster the owner of a certificate's Secret that has none. The certificate of a cluster that was deleted
 * with `--cascade=orphan` would otherwise outlive the next one too.
 */
async function adoptOrphan(ctx: ClusterContext, { metadata }: Stored<Secret>): Promise<void> {
  const { operator, cluster, names, secrets, signal } = ctx;
  const { uid, labels, ownerReferences = [] } = metadata;
  if (ownerReferences.length > 0 || !matches(labels, labelsOf(names.cluster, 'server'))) return;
  await confirmCluster(ctx);
  const patch = { metadata: { uid, ownerReferences: [controllerReference(cluster)] } };
  secrets.learn(await operator.client.patch(Secret, metadata, patch, signal));
}

/**
 * Verifies that the cluster may still own objects. Call it after the Secret was read: the Secret may lack its owner
 * because this cluster is being deleted.
 */
function confirmCluster({ operator, cluster, signal }: ClusterContext): Promise<void> {
  return ownerCheck(operator.client, OpenBaoClusters)(cluster, signal);
}

async function ensureAuthority(ctx: ClusterContext): Promise<KeyPair> {
  const { names } = ctx;
  const now = ctx.operator.now();
  const ref = { namespace: names.namespace, name: names.authority };
  const there = await adoptSecret(ctx, ref);
  if (there !== undefined) return authorityIn(there);
  const made = await makeAuthority(`${names.namespace}/${names.cluster}`, now);
  const secret = await createSecret(ctx, {
    metadata: ref,
    type: 'kubernetes.io/tls',
    data: encode({ 'tls.crt': made.certificate, 'tls.key': made.key }),
  });
  return authorityIn(secret);
}

function authorityIn(secret: Stored<Secret>): KeyPair {
  const pair = pairIn(secret);
  if (pair !== undefined) return pair;
  const message = `Secret ${secret.metadata.name}: tls.crt or tls.key is missing or empty`;
  throw new Failure('config', message, {
    hint:
      'Restore your copy of the CA. ' +
      'Or delete the Secret: the operator then creates a new CA, and clients need its ca.crt.',
  });
}

async function readExternal({ secrets, names, spec }: ClusterContext): Promise<{ certificate: string; ca: string }> {
  const name = certificateOf(names, spec);
  const secret = await secrets.get(name);
  const hint = 'It needs tls.crt, tls.key and ca.crt.';
  if (secret === undefined) {
    throw new Failure('config', `spec.tls.secretRef: Secret ${name} does not exist`, { hint });
  }
  const pair = pairIn(secret);
  const ca = textIn(secret, 'ca.crt');
  if (pair !== undefined && ca !== undefined) return { certificate: pair.certificate, ca };
  const missing = ['tls.crt', 'tls.key'].find((key) => textIn(secret, key) === undefined) ?? 'ca.crt';
  const isEmpty = secret.data?.[missing] !== undefined;
  throw new Failure('config', `spec.tls.secretRef: ${missing} in Secret ${name} is ${isEmpty ? 'empty' : 'missing'}`, {
    hint,
  });
}

function encode(values: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]));
}
