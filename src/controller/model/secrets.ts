import { createHash } from 'node:crypto';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import type { ClusterContext } from './context.ts';
import { caSecretOf } from '../../model/names.ts';
import { UNSEAL_KEY_FILE } from '../../model/server-pod.ts';

/** What the other parts need to know of a cluster's Secrets. */
export interface ClusterSecrets {
  /** CA of the members in PEM form. */
  readonly ca: string;
  /** Names the static unseal key; empty for other seals. */
  readonly unsealKeyId: string;
  /** IDs of the static keys that the data needs; empty if that is unknown, undefined without data or with another seal. */
  readonly dataKeyIds?: readonly string[] | undefined;
  /** Certificate of the members in PEM form. */
  readonly certificate: string;
  /** Changes with it. */
  readonly certificateDigest: string;
}

/** A short name for a text, which changes with it. */
export function digestOf(text: string | Buffer): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 8);
}

/** Which cluster's Secrets are meant. */
type Place = Pick<ClusterContext, 'operator' | 'names' | 'spec' | 'signal'>;

/**
 * CA of the servers as pods get it, in PEM form; empty while there is none, and undefined where the public ones are to be
 * trusted.
 */
export async function readCa({ operator, names, spec, signal }: Place): Promise<string | undefined> {
  const name = caSecretOf(names, spec);
  if (name === undefined) return undefined;
  const secret = await operator.client.get(Secret, { namespace: names.namespace, name }, signal);
  return (secret && textIn(secret, 'ca.crt')) ?? '';
}

/** The static key in its Secret; undefined where that has none. */
export function keyIn(secret: Stored<Secret>): Buffer | undefined {
  if (textIn(secret, UNSEAL_KEY_FILE) === undefined) return undefined;
  return Buffer.from(secret.data?.[UNSEAL_KEY_FILE] ?? '', 'base64');
}

/** The static key that the members have; undefined where another seal keeps it elsewhere, or while there is none. */
export async function readSealKey({ operator, names, spec, signal }: Place): Promise<Buffer | undefined> {
  if (spec.unseal.type !== 'static') return undefined;
  const ref = { namespace: names.namespace, name: names.unsealKey };
  const secret = await operator.client.get(Secret, ref, signal);
  return secret && keyIn(secret);
}

/** The ids of the static keys that the members have; undefined where another seal keeps them elsewhere. */
export async function readSealKeyIds(ctx: ClusterContext): Promise<readonly string[] | undefined> {
  if (ctx.spec.unseal.type !== 'static') return undefined;
  const key = await readSealKey(ctx);
  return sealKeyIds(ctx.spec, key && digestOf(key));
}

/** The ids of the static keys that servers get with a key from the Secret: the present one, and one that it replaces. */
export function sealKeyIds({ unseal }: ClusterSpec, fromSecret: string | undefined): string[] {
  // As in the configuration of the servers, where the options of the user come last.
  const { current_key_id: current = fromSecret, previous_key_id: previous } = unseal.config ?? {};
  return [current, previous].filter((id) => typeof id === 'string');
}
