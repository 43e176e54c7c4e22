import { randomBytes } from 'node:crypto';
import { Failure } from '../../base/failure.ts';
import { controllerReference, matches, nameTaken } from '../../kube/apply.ts';
import { isRefusal } from '../../kube/failure.ts';
import { Secret } from '../../kube/kinds.ts';
import type { KubeManifest, Ref, Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { digestOf, keyIn } from '../../model/seal-keys.ts';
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
import { certificateOf, KEPT, labelsOf, MANAGED_BY, selectorOf } from '../../model/names.ts';
import type { ClusterSecrets } from '../model/secrets.ts';
import { UNSEAL_KEY_FILE } from '../../model/server-pod.ts';
import { hasData, lostKeyFailure, requireSealKey } from './seal-key.ts';

/** Makes sure that the cluster has its unseal key and its certificates. */
export async function ensureSecrets(ctx: ClusterContext): Promise<ClusterSecrets> {
  const key = ctx.spec.unseal.type === 'static' ? await ensureUnsealKey(ctx) : { unsealKeyId: '' };
  const { certificate, ca } =
    ctx.spec.tls.mode === 'External' ? await readExternal(ctx) : await ensureCertificate(ctx);
  return { ca, ...key, certificate, certificateDigest: digestOf(certificate) };
}

/**
 * The key that unseals every member, and without which no backup can be read. It is made once and never again: a
 * cluster that has data and lost its key must get the old one back.
 */
async function ensureUnsealKey(
  ctx: ClusterContext,
): Promise<Pick<ClusterSecrets, 'unsealKeyId' | 'dataKeyIds'>> {
  const { names } = ctx;
  const ref = { namespace: names.namespace, name: names.unsealKey };
  let secret = await adoptSecret(ctx, ref);
  const isInitialized = hasData(ctx);
  if (secret === undefined && isInitialized) throw lostKeyFailure(ctx);
  secret ??= await createSecret(ctx, {
    metadata: ref,
    immutable: true,
    data: { [UNSEAL_KEY_FILE]: randomBytes(32).toString('base64') },
  });
  const key = keyIn(secret);
  if (key === undefined) {
    throw new Failure('config', `Secret ${names.unsealKey}: ${UNSEAL_KEY_FILE} is missing or empty`, {
      hint: isInitialized
        ? 'Delete the Secret, and create it again from your copy of the key.'
        : 'Delete the Secret to let the operator create a key, or create it again with your own.',
    });
  }
  const unsealKeyId = digestOf(key);
  const dataKeyIds = isInitialized ? await requireSealKey(ctx, secret, unsealKeyId) : undefined;
  return { unsealKeyId, dataKeyIds };
}

/**
 * A Secret without which the volumes are worth nothing, if it is there. As they do, it stays when the cluster goes, or goes
 * with it, whatever was wanted when it was made. One that was copied from another cluster would go with that one.
 */
async function adoptSecret(ctx: ClusterContext, ref: Ref): Promise<Stored<Secret> | undefined> {
  const { client } = ctx.operator;
  const secret = await ctx.secrets.get(ref.name);
  if (secret === undefined) return undefined;
  const { labels, annotations, ownerReferences: owners = [] } = secret.metadata;
  const wanted = ownershipOf(ctx);
  // A copy names another cluster, and no operator that is known where `sed` made it.
  const isMade = matches(labels, {
    ...selectorOf(ctx.names.cluster, 'server'),
    'app.kubernetes.io/instance': undefined,
  });
  const isElsewhere = owners.some(({ kind }) => kind !== ctx.cluster.kind);
  if (!isMade || isElsewhere || matches({ labels, annotations, ownerReferences: owners }, wanted))
    return secret;
  return ctx.secrets.learn(await client.patch(Secret, ref, { metadata: wanted }, ctx.signal));
}

/** Creates such a Secret, or takes the one that came to be in the meantime. */
async function createSecret(ctx: ClusterContext, secret: KubeManifest<Secret>): Promise<Stored<Secret>> {
  const { client } = ctx.operator;
  try {
    const metadata = { ...secret.metadata, ...ownershipOf(ctx) };
    return ctx.secrets.learn(await client.create(Secret, { ...secret, metadata }, ctx.signal));
  } catch (error) {
    if (!isRefusal(error, 'AlreadyExists')) throw error;
    await ctx.secrets.reload(secret.metadata.name);
    const there = await adoptSecret(ctx, secret.metadata);
    if (there === undefined) throw error;
    return there;
  }
}

/** Whose such a Secret is, and whether it goes with its cluster. */
function ownershipOf({ cluster, names, spec }: ClusterContext) {
  return {
    labels: labelsOf(names.cluster, 'server'),
    annotations: KEPT,
    ownerReferences: spec.deletionPolicy === 'Delete' ? [controllerReference(cluster)] : [],
  };
}

async function ensureCertificate(ctx: ClusterContext): Promise<{ certificate: string; ca: string }> {
  const { cluster, names, signal } = ctx;
  const { client } = ctx.operator;
  const now = ctx.operator.now();
  const authority = await ensureAuthority(ctx);
  const hosts = certificateHosts(names, ctx.spec);
  const ref = { namespace: names.namespace, name: names.certificate };
  const there = await ctx.secrets.get(ref.name);
  if (there !== undefined) {
    const pair = pairIn(there) ?? { certificate: '', key: '' };
    // To take names out restarts the members. Those that an older operator has started keep them until they restart in any case.
    const accepted = readsFolders(ctx.sets.active) ? [...hosts, ...coveredHosts(pair)] : hosts;
    if (whyRenew(pair, authority, accepted, now) === undefined)
      return { certificate: pair.certificate, ca: authority.certificate };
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

/** The certificate and key in a Secret; undefined where one of them is missing or empty. */
export function pairIn(secret: Stored<Secret>): KeyPair | undefined {
  const [certificate, key] = [textIn(secret, 'tls.crt'), textIn(secret, 'tls.key')];
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}

async function readExternal({
  secrets,
  names,
  spec,
}: ClusterContext): Promise<{ certificate: string; ca: string }> {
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
