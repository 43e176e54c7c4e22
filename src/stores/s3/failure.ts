import { asFailure, Failure, messageOf } from '../../base/failure.ts';
import { networkProblem } from '../../base/network.ts';
import { byPlace, field, joinWords, words } from '../../base/words.ts';
import {
  accessDenied,
  type Denial,
  type Dialect,
  type ErrorResponse,
  lacksRoom,
  type Meaning,
  MEANINGS,
  type RequestSubject,
} from '../common/failure.ts';
import { CLOCK, CREDENTIALS } from '../common/wording.ts';
import { ObjectProtected, UploadLost } from '../failures.ts';

/** The parts of an SDK error that are used here. */
interface SdkError {
  readonly name?: string;
  readonly Region?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
  readonly $response?: { readonly headers?: Record<string, string>; readonly body?: unknown };
}

const COMPARE_KEYS = joinWords([
  'Compare it with the one that the store issued. ',
  words`Quotes in ${CREDENTIALS}${byPlace({ kubernetes: ', and base64 under stringData,' })} become part of it.`,
]);

const PATH_STYLE = field('target.usePathStyle');
const WITHOUT_PATH_STYLE = byPlace({
  kubernetes: 'With usePathStyle false',
  machine: words`Without ${PATH_STYLE}`,
});

const EXPIRED: Meaning = {
  code: 'store-login',
  description: 'the temporary credentials have expired',
  hint: 'Renew accessKeyId, secretAccessKey and sessionToken together.',
};
const BAD_TOKEN: Meaning = {
  code: 'store-login',
  description: 'the sessionToken is not valid',
  hint: 'Temporary credentials are three values that belong together: accessKeyId, secretAccessKey, sessionToken.',
};

/** What S3 and its relatives call their errors. */
const NAMES: Dialect['names'] = {
  NoSuchBucket: {
    ...MEANINGS.bucketMissing,
    hint: joinWords([
      words`Create it, or correct ${field('target.bucket')}. ${WITHOUT_PATH_STYLE} the bucket is part of the host `,
      'name. Some stores also say this to credentials that may only write.',
    ]),
  },
  InvalidBucketName: MEANINGS.badName,
  InvalidAccessKeyId: {
    code: 'store-login',
    description: 'the store does not know this accessKeyId',
    hint: COMPARE_KEYS,
  },
  SignatureDoesNotMatch: {
    code: 'store-login',
    description: 'the secretAccessKey does not belong to the accessKeyId',
    hint: COMPARE_KEYS,
  },
  ExpiredToken: EXPIRED,
  TokenRefreshRequired: EXPIRED,
  InvalidToken: BAD_TOKEN,
  InvalidTokenId: BAD_TOKEN,
  RequestTimeTooSkewed: {
    code: 'store-login',
    description: 'the clocks of this machine and of the store differ too much',
    hint: words`Synchronize ${CLOCK} (NTP).`,
  },
  PreconditionFailed: MEANINGS.objectExists,
  NoSuchKey: MEANINGS.objectMissing,
  // The response to HEAD, which has no body.
  NotFound: MEANINGS.objectMissing,
  NoSuchUpload: UploadLost,
  // Cloudflare R2.
  ObjectLockedByBucketPolicy: ObjectProtected,
  InvalidObjectState: {
    code: 'object-archived',
    description: 'the object is in an archive tier',
    hint: "Restore it from there first, in the store's console or with the request RestoreObject.",
  },
  InvalidStorageClass: {
    code: 'config',
    description: words`the store does not know the storage class in ${field('target.storageClass')}`,
  },
  'KMS.NotFoundException': {
    code: 'config',
    description: words`the KMS key in ${field('target.kmsKey')} does not exist in this region`,
  },
  WebPage: MEANINGS.webPage,
  BadDigest: MEANINGS.damaged,
  XAmzContentChecksumMismatch: MEANINGS.damaged,
};

/**
 * Errors that are retried. `OperationAborted` and `ConditionalRequestConflict` mean that another write of the key is in
 * progress.
 */
const RETRYABLE: ReadonlySet<string> = new Set([
  'RequestTimeout',
  'SlowDown',
  'ConditionalRequestConflict',
  'OperationAborted',
  'BadDigest',
  'XAmzContentChecksumMismatch',
]);

/**
 * How the AWS SDK reports errors.
 * @param region the region that requests are signed for
 * @param seen what the client has seen of the store so far
 */
export function s3Dialect(region: string, seen: { readonly hasWritten: boolean } = { hasWritten: false }): Dialect {
  return {
    responseIn,
    names: NAMES,
    retryableNames: RETRYABLE,
    special: (error, about) =>
      (seen.hasWritten ? disguisedRefusal(error, about) : undefined) ??
      misnamedBucket(error, about) ??
      wrongRegion(error as SdkError, region) ??
      refusal(error, about),
  };
}

function responseIn(error: unknown): ErrorResponse | undefined {
  const { name, $metadata, $response } = error as SdkError;
  const status = $metadata?.httpStatusCode;
  if (status === undefined) return undefined;
  const body = typeof $response?.body === 'string' ? $response.body : undefined;
  return { status, name, message: messageOf(error), body };
}

/** The HTTP status of the response that an error, or the failure made of it, is about; undefined if there was none. */
export function s3StatusOf(error: unknown): number | undefined {
  return errorIn(error).$metadata?.httpStatusCode;
}

/**
 * Ignores a denied access, and throws other errors again. It is for `catch` after a request that credentials with only
 * `s3:PutObject` may not send.
 */
export function ignoreAccessDenied(error: unknown): undefined {
  if (s3StatusOf(error) !== 403 && asFailure(error).code !== 'store-forbidden') throw error;
  return undefined;
}

/** Names the storage class as the likely cause of a refused upload: Ceph only responds with `InvalidArgument`. */
export function blameStorageClass(error: unknown, storageClass: string | undefined): unknown {
  if (storageClass === undefined || errorIn(error).name !== 'InvalidArgument') return error;
  const message = joinWords([
    words`${field('target.storageClass')}: `,
    words`the store refused an upload with class ${storageClass} (${messageOf(error)})`,
  ]);
  return new Failure('config', message, {
    hint: joinWords([
      'Use a class that the store has, or remove it. ',
      words`If the class exists, check ${field('target.tags')} and the encryption.`,
    ]),
    cause: errorIn(error),
  });
}

/** Whether a store refused a request because of a header that it does not know. */
export function isUnknownFeature(error: unknown): boolean {
  const { name } = errorIn(error);
  return s3StatusOf(error) === 501 || name === 'InvalidArgument' || name === 'InvalidRequest';
}

function errorIn(error: unknown): SdkError {
  return (error instanceof Failure ? error.cause : error) ?? {};
}

function wrongRegion({ Region, $response }: SdkError, region: string): Meaning | undefined {
  const right = Region ?? $response?.headers?.['x-amz-bucket-region'];
  if (right === undefined || right === '' || right === region) return undefined;
  return {
    code: 'config',
    description: `the bucket is in region ${right}, not in ${region}`,
    hint: joinWords([
      words`Set ${field('target.region')}, or region in ${CREDENTIALS}, to ${right}. `,
      'AWS_REGION and profiles do not set it.',
    ]),
  };
}

/** A hint for a refused write: a policy may require encryption. */
const ENCRYPTION = joinWords([
  'If a policy requires encryption, ',
  words`set ${field('target.serverSideEncryption')} or ${field('target.kmsKey')} accordingly.`,
]);

/**
 * The meaning of a denied access; undefined for any other error. AWS names the missing permission, which can be one for
 * the key of an encrypted bucket, or the kind of policy that denies the request. A response to HEAD names nothing.
 */
function refusal(error: unknown, { permission: requested = '' }: RequestSubject): Meaning | undefined {
  const { name = '' } = error as SdkError;
  if (s3StatusOf(error) !== 403 || !['AccessDenied', 'Unknown'].includes(name)) return undefined;
  const message = messageOf(error);
  if (lacksRoom({ status: 403, message })) return undefined;
  const permission = /not authorized to perform: (\S+)/.exec(message)?.[1] ?? requested;
  const denied = deniedByPolicy(message, permission) ?? deniedWith(message, permission);
  return permission === 's3:PutObject' ? { ...denied, hint: words`${denied.hint} ${ENCRYPTION}` } : denied;
}

/**
 * The meaning of a denied access that has another status than 403. After a write the bucket exists and the key is
 * valid, so a store that says otherwise refuses a permission: Oracle hides a bucket behind 404, and gateways use 401 or
 * 405.
 */
function disguisedRefusal(error: unknown, { permission = '' }: RequestSubject): Meaning | undefined {
  const response = responseIn(error);
  if (response === undefined || permission === 's3:PutObject' || !isRefusal(response, permission)) return undefined;
  const denied = accessDenied(permission);
  return {
    ...denied,
    description: `${denied.description}, with status ${response.status}: ${response.message}`,
  };
}

function isRefusal({ status, name }: ErrorResponse, permission: string): boolean {
  if (status === 404) return name === 'NoSuchBucket' || permission.startsWith('s3:ListBucket');
  // A version that is a delete marker cannot be read.
  return status === 401 || (status === 405 && permission !== 's3:GetObjectVersion');
}

/** Messages that add nothing to our description. */
const PLAIN_DENIAL = /^(Access ?Denied\.?|UnknownError|)$|not authorized to perform/i;

/**
 * A denied access, with the store's message if that adds anything. Some stores give the same name to other causes, as
 * Backblaze does to a cap on downloads.
 */
function deniedWith(message: string, permission: string): Denial {
  const denied = accessDenied(permission);
  if (PLAIN_DENIAL.test(message)) return denied;
  return {
    ...denied,
    description: `${denied.description}: ${message}`,
    hint: `Unless that names another cause, allow ${permission} there.`,
  };
}

function deniedByPolicy(message: string, permission: string): Denial | undefined {
  const policy = /explicit deny in (an? [\w -]+)/.exec(message)?.[1]?.trim();
  if (policy === undefined) return undefined;
  const isBucket = policy === 'a resource-based policy' && permission.startsWith('s3:');
  return {
    code: 'store-forbidden',
    description: `${isBucket ? 'the bucket policy' : policy} denies access (${permission})`,
    hint: 'Change the policy: granting more permissions does not override its "Effect": "Deny".',
  };
}

/**
 * What AWS allows in the names of new buckets. Old ones, and those of other stores, can have capitals and underscores.
 */
const USUAL_NAME = /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;

/** Whether a request went to another address than the bucket's, because of how the target names the bucket. */
function misnamedBucket(error: unknown, about: RequestSubject): Meaning | undefined {
  const bucket = about.subject.split('/')[2] ?? '';
  const unresolved = bucketInHost(error, bucket, about.location);
  if (unresolved) return unresolved;
  const { name } = error as SdkError;
  if (name === 'NoSuchKey' && about.permission === 's3:ListBucket') {
    return {
      code: 'config',
      description: 'the store looked for an object instead of listing the bucket',
      hint: words`Remove the bucket from ${field('target.endpoint')}, which seems to contain it (${about.location}).`,
    };
  }
  // The response to HEAD has no message.
  if (name === 'Unknown' && s3StatusOf(error) === 400 && !USUAL_NAME.test(bucket)) {
    return { ...MEANINGS.badName, hint: 'Most stores accept lowercase letters, digits, dots and hyphens.' };
  }
  return undefined;
}

function bucketInHost(error: unknown, bucket: string, location: string): Meaning | undefined {
  const { host, retryable } = networkProblem(error) ?? {};
  // AWS has buckets in host names that resolve. A DNS timeout does not mean that the name is wrong.
  if (retryable || !host?.startsWith(`${bucket}.`) || !location.includes(' at ')) return undefined;
  return {
    code: 'store-unreachable',
    description: `the host name ${host} does not resolve`,
    hint: joinWords([
      words`Set ${byPlace({ kubernetes: 'usePathStyle: true', machine: PATH_STYLE })}. `,
      'Without it, the bucket is part of the host name.',
    ]),
  };
}
