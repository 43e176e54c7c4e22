import { createHash, createPublicKey, type KeyObject, privateDecrypt, publicEncrypt } from 'node:crypto';
import * as z from 'zod';
import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { Failure, type FailureCode, FAILURES } from '../base/failure.ts';
import type { Secret } from '../kube/kinds.ts';
import { isOwnedBy, type Ref, type Stored } from '../kube/object.ts';
import { textIn } from '../kube/secret-value.ts';

/**
 * The annotation of an OpenBaoCluster that requests an emergency login. The chart's admission policy has this name too.
 */
export const EMERGENCY_REQUEST = 'openbao.org/emergency-login';

/** Condition for whether OpenBao has the emergency login. A cluster is healthy without it. */
export const EMERGENCY_LOGIN = 'EmergencyLoginReady';

/** The policy of an emergency token. */
export const EMERGENCY_POLICY = 'openbao-operator-emergency';

/** Lifetime of an emergency token in minutes. */
export const EMERGENCY_MINUTES = 30;

/** Milliseconds by which the clocks of plugin and operator may differ, and so the time for which a request is valid. */
export const REQUEST_LIFE_MS = 5 * 60_000;

/** Size of the requester's RSA key. RSA-OAEP then takes a token of up to 190 bytes. */
export const KEY_BITS = 2_048;

/** A request for an emergency login. Nothing in it is secret. */
export interface EmergencyRequest {
  /** The UID of the cluster, so that a copy of its manifest requests nothing. */
  readonly uid: string;
  readonly time: Date;
  /** The token is encrypted for this key, whose private half exists only in the plugin's memory. */
  readonly publicKey: KeyObject;
  /** The Kubernetes user; empty if the plugin could not find out. */
  readonly user: string;
}

/** The value of {@link EMERGENCY_REQUEST}. The admission policy expects the user after the first space. */
export function encodeRequest({ uid, time, publicKey, user }: EmergencyRequest): string {
  const key = publicKey.export({ type: 'spki', format: 'der' }).toString('base64url');
  return `${uid},${time.toISOString()},${key} ${user}`;
}

/** The reverse of {@link encodeRequest}; undefined for anything else. */
export function decodeRequest(text: string): EmergencyRequest | undefined {
  const [, uid = '', written = '', key = '', user = ''] = /^([^ ,]+),([^ ,]+),([\w-]+) (.*)$/.exec(text) ?? [];
  const time = new Date(written);
  const publicKey = rsaKeyIn(key);
  return publicKey === undefined || Number.isNaN(time.getTime()) ? undefined : { uid, time, publicKey, user };
}

function rsaKeyIn(text: string): KeyObject | undefined {
  try {
    const key = createPublicKey({ key: Buffer.from(text, 'base64url'), type: 'spki', format: 'der' });
    const isUsable = key.asymmetricKeyType === 'rsa' && key.asymmetricKeyDetails?.modulusLength === KEY_BITS;
    return isUsable ? key : undefined;
  } catch {
    return undefined;
  }
}

/** The Secret in which the operator responds. */
export function responseRef({ metadata: { namespace, name } }: Stored<OpenBaoCluster>): Ref {
  return { namespace, name: `${name}-emergency-response` };
}

/** @throws {Failure} `config` if the Secret of {@link responseRef} exists, and is not the operator's */
export function requireOwnResponse(cluster: Stored<OpenBaoCluster>, secret: Stored<Secret> | undefined): void {
  if (secret === undefined || isOwnedBy(cluster, secret)) return;
  throw new Failure(
    'config',
    `Secret ${secret.metadata.name}: it does not belong to this cluster, and the emergency login needs its name`,
    {
      hint: 'Copy it to another name if you need it, and delete it.',
    },
  );
}

/** @throws {Failure} `config` if the spec allows no emergency login */
export function refuseEmergencyLogin(cluster: Stored<OpenBaoCluster>): void {
  const { name } = cluster.metadata;
  if ((cluster.spec as Partial<ClusterSpec> | undefined)?.emergencyLogin !== false) return;
  throw new Failure('config', `spec.emergencyLogin: the emergency login of ${name} is switched off`, {
    hint:
      'Switching it on takes the token of an administrator. ' +
      'For other ways to your secrets, see the manual under "Locked out".',
  });
}

const responseSchema = z.union([
  z.object({ encryptedToken: z.string() }),
  z.object({
    code: z.enum(Object.keys(FAILURES) as FailureCode[]).catch('internal'),
    message: z.string(),
    hint: z.string().optional(),
  }),
]);

/** A token, or the failure that prevents one. */
export type EmergencyResponse = z.output<typeof responseSchema>;

const idOf = (request: string): string => createHash('sha256').update(request).digest('hex');

/** The content of the Secret that responds to a request. */
export function encodeResponse(request: string, response: EmergencyResponse): Record<string, string> {
  return { request: idOf(request), response: JSON.stringify(response) };
}

/** The response to a request; undefined if the Secret has none, or that to another request. */
export function responseIn(secret: Stored<Secret> | undefined, request: string): EmergencyResponse | undefined {
  if (secret === undefined || textIn(secret, 'request') !== idOf(request)) return undefined;
  try {
    return responseSchema.parse(JSON.parse(textIn(secret, 'response') ?? ''));
  } catch {
    return undefined;
  }
}

const OAEP = { oaepHash: 'sha256' } as const;

/** Encrypts a token for the requester: other readers of the Secret are not named in the event. */
export function encryptToken(token: string, key: KeyObject): string {
  return publicEncrypt({ key, ...OAEP }, Buffer.from(token)).toString('base64');
}

/** The reverse of {@link encryptToken}, with the private key. */
export function decryptToken(encrypted: string, key: KeyObject): string {
  return privateDecrypt({ key, ...OAEP }, Buffer.from(encrypted, 'base64')).toString();
}
