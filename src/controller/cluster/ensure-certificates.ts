import { Failure } from '../../base/failure.ts';
import { controllerReference, matches, nameTaken } from '../../kube/apply.ts';
import { Secret } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { certificateOf, labelsOf, MANAGED_BY } from '../../model/names.ts';
import { certificateHosts } from '../manifests/access.ts';
import {
  coveredHosts,
  issueCertificate,
  makeAuthority,
  whyRenew,
  type KeyPair,
} from '../manifests/certificates.ts';
import { readsFolders } from '../manifests/stateful-set.ts';
import type { ClusterContext } from '../model/context.ts';
import { pairIn } from '../model/secrets.ts';
import type { Certificates } from './certificate-expiry.ts';
import { adoptSecret, createSecret } from './kept-secrets.ts';

/**
 * Creates or renews the members' certificate and its CA. With `spec.tls.mode` External it only reads them.
 * @throws {Failure} `config` for a Secret that is missing, incomplete or belongs to something else
 */
export function ensureCertificates(ctx: ClusterContext): Promise<Certificates> {
  return ctx.spec.tls.mode === 'External' ? readExternal(ctx) : ensureCertificate(ctx);
}

async function ensureCertificate(ctx: ClusterContext): Promise<Certificates> {
  const { cluster, names, signal } = ctx;
  const { client } = ctx.operator;
  const now = ctx.operator.now();
  const authority = await ensureAuthority(ctx);
  const hosts = certificateHosts(names, ctx.spec);
  const ref = { namespace: names.namespace, name: names.certificate };
  const there = await ctx.secrets.get(ref.name);
  if (there !== undefined) {
    const pair = pairIn(there) ?? { certificate: '', key: '' };
    // Removing names would restart the members. Those started by an older operator keep the names until their next restart.
    const accepted = readsFolders(ctx.sets.active) ? [...hosts, ...coveredHosts(pair)] : hosts;
    if (whyRenew(pair, authority, accepted, now) === undefined) {
      await adoptOrphan(ctx, there);
      return { certificate: pair.certificate, ca: authority.certificate };
    }
  }
  if (there !== undefined && !matches(there.metadata.labels, MANAGED_BY)) {
    throw nameTaken(Secret, ref, 'Remove it, or name it in spec.tls.secretRef with mode External.');
  }
  const pair = await issueCertificate(authority, hosts, now);
  const secret: KubeManifest<Secret> = {
    metadata: {
      ...ref,
      labels: labelsOf(names.cluster, 'server'),
      ownerReferences: [controllerReference(cluster)],
    },
    type: 'kubernetes.io/tls',
    data: encode({ 'tls.crt': pair.certificate, 'tls.key': pair.key, 'ca.crt': authority.certificate }),
  };
  ctx.secrets.learn(await client.apply(Secret, secret, signal));
  return { certificate: pair.certificate, ca: authority.certificate };
}

/** The certificate of a cluster that was deleted with `--cascade=orphan` would otherwise outlive the next one too. */
async function adoptOrphan(
  { operator, cluster, names, secrets, signal }: ClusterContext,
  { metadata }: Stored<Secret>,
): Promise<void> {
  const { uid, labels, ownerReferences = [] } = metadata;
  if (ownerReferences.length > 0 || !matches(labels, labelsOf(names.cluster, 'server'))) return;
  const patch = { metadata: { uid, ownerReferences: [controllerReference(cluster)] } };
  secrets.learn(await operator.client.patch(Secret, metadata, patch, signal));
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
    hint: 'Restore your copy of the CA. Or delete the Secret: the operator then creates a new CA, and clients need its ca.crt.',
  });
}

async function readExternal({ secrets, names, spec }: ClusterContext): Promise<Certificates> {
  const name = certificateOf(names, spec);
  const secret = await secrets.get(name);
  const hint = 'It needs tls.crt, tls.key and ca.crt.';
  if (secret === undefined) {
    throw new Failure('config', `spec.tls.secretRef: Secret ${name} does not exist`, { hint });
  }
  const [pair, ca] = [pairIn(secret), textIn(secret, 'ca.crt')];
  if (pair !== undefined && ca !== undefined) return { certificate: pair.certificate, ca };
  const missing = ['tls.crt', 'tls.key'].find((key) => textIn(secret, key) === undefined) ?? 'ca.crt';
  const isEmpty = secret.data?.[missing] !== undefined;
  throw new Failure(
    'config',
    `spec.tls.secretRef: ${missing} in Secret ${name} is ${isEmpty ? 'empty' : 'missing'}`,
    { hint },
  );
}

function encode(values: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
}
