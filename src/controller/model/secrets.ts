import type { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { servedCaSecretOf } from '../../model/names.ts';
import { previousKeyId, sealKeyIn, type SealKeys, sealKeysOf } from '../../seal-keys/keys.ts';
import type { Rotation } from '../../seal-keys/rotation.ts';
import { keysOfBackups } from '../../seal-keys/state.ts';
import type { ReadContext } from './context.ts';

/** What the other steps need from a cluster's Secrets. */
export interface ClusterSecrets {
  /** ID of the static seal key; empty for other seals. */
  readonly unsealKeyId: string;
  /** ID of the retired key that members get too, during a rotation. */
  readonly previousKeyId?: string | undefined;
  /** The current or last rotation of the static key. */
  readonly rotation?: Rotation | undefined;
  /** The Secret from which members read their keys, if it is not the usual one. */
  readonly keySecret?: string | undefined;
  /**
   * IDs of the static keys that the data needs; empty if that is unknown, undefined without data or with another seal.
   */
  readonly dataKeyIds?: readonly string[] | undefined;
  /** Certificate of the members in PEM form. */
  readonly certificate: string;
  readonly certificateDigest: string;
  /**
   * Names of the variables that members get from `unseal.credentialsSecretRef`; undefined while that Secret is missing.
   */
  readonly sealVariables?: readonly string[] | undefined;
}

type SecretSource = Pick<ReadContext, 'secrets' | 'names' | 'spec'>;

/** CA of the servers in PEM form; empty if its Secret is missing, undefined if the public CAs are trusted. */
export async function readCa({
  secrets,
  cluster,
  spec,
}: Pick<ReadContext, 'secrets' | 'cluster' | 'spec'>): Promise<string | undefined> {
  const name = servedCaSecretOf(cluster, spec);
  if (name === undefined) return undefined;
  const secret = await secrets.get(name);
  return (secret && textIn(secret, 'ca.crt')) ?? '';
}

/** See {@link ClusterSecrets.sealVariables}. */
export async function readSealVariables({ secrets, spec }: SecretSource): Promise<string[] | undefined> {
  const { credentialsSecretRef: ref } = spec.unseal;
  if (ref === undefined) return [];
  const secret = await secrets.get(ref.name);
  return secret && Object.keys(secret.data ?? {});
}

/** The Secret of the static seal; undefined if it is missing, the seal has another type, or others run the servers. */
export async function readSealSecret({ secrets, names, spec }: SecretSource): Promise<Stored<Secret> | undefined> {
  return spec.external === undefined && spec.unseal.type === 'static' ? secrets.get(names.unsealKey) : undefined;
}

/** The static seal key; undefined if it is missing, or the seal has another type. */
export async function readSealKey(ctx: SecretSource): Promise<Buffer | undefined> {
  const secret = await readSealSecret(ctx);
  return secret && sealKeyIn(secret);
}

/** ID of the retired key that members get too; undefined outside of a rotation. */
export async function readPreviousKeyId(ctx: SecretSource): Promise<string | undefined> {
  const secret = await readSealSecret(ctx);
  return secret && previousKeyId(ctx.spec, secret);
}

/** IDs of the static keys that members have or can get; undefined if the seal has another type. */
export async function readSealKeyIds(ctx: SecretSource): Promise<readonly string[] | undefined> {
  const keys = await readSealKeys(ctx);
  if (keys.state === 'elsewhere') return undefined;
  return keys.state === 'present' ? keys.ids : [];
}

/** The seal keys that a restore would have. */
export async function readSealKeys(ctx: SecretSource & Partial<Pick<ReadContext, 'cluster'>>): Promise<SealKeys> {
  return sealKeysOf(ctx.spec, await readSealSecret(ctx), keysOfBackups(ctx));
}

/** The certificate and key in a Secret; undefined where one of them is missing or empty. */
export function pairIn(secret: Stored<Secret>): { certificate: string; key: string } | undefined {
  const certificate = textIn(secret, 'tls.crt');
  const key = textIn(secret, 'tls.key');
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}
