import { RestError } from '@azure/storage-blob';
import { Failure } from '../../base/failure.ts';
import { field, joinWords, words } from '../../base/words.ts';
import { type Dialect, type ErrorResponse, type Meaning, MEANINGS } from '../common/failure.ts';
import { CREDENTIALS, IDENTITY_HOLDER } from '../common/wording.ts';
import { ObjectProtected, UploadLost } from '../failures.ts';

const ARCHIVED: Meaning = {
  code: 'object-archived',
  description: 'the object is in the archive tier',
  hint: "Rehydrate it first, which takes hours: set the blob's access tier to Hot.",
};
const NO_CONTAINER: Meaning = {
  code: 'bucket-missing',
  description: 'there is no such container',
  hint: words`Create it, or correct ${field('target.bucket')} or ${field('target.azure.container')}.`,
};

/** How Azure reports errors, and what it calls them. */
export const AZURE: Dialect = {
  responseIn,
  names: {
    AuthenticationFailed: {
      code: 'store-login',
      description: 'credentials refused',
      hint: joinWords([
        words`Check that the accountKey belongs to ${field('target.azure.storageAccount')} and was not rotated, `,
        'and that a sasToken has not expired.',
      ]),
    },
    InvalidAuthenticationInfo: {
      code: 'store-login',
      description: 'the token was refused: it has expired or is for another service',
      hint: 'Check the clock, and the federated credential of the identity.',
    },
    KeyBasedAuthenticationNotPermitted: {
      code: 'store-login',
      description: 'the storage account does not allow access keys',
      hint: words`Remove ${CREDENTIALS}, and give ${IDENTITY_HOLDER} an identity.`,
    },
    AuthorizationPermissionMismatch: {
      code: 'store-forbidden',
      description: 'the credentials are valid but lack a permission',
      hint:
        'Assign the role that check --policy prints for this folder, ' +
        'or Storage Blob Data Contributor for the whole container.',
    },
    AuthorizationFailure: {
      code: 'store-forbidden',
      description: 'the storage account does not allow requests from this network',
      hint: "Check the account's firewall and private endpoints.",
    },
    ContainerNotFound: NO_CONTAINER,
    ContainerBeingDeleted: NO_CONTAINER,
    InvalidResourceName: MEANINGS.badName,
    BlobNotFound: MEANINGS.objectMissing,
    BlobArchived: ARCHIVED,
    BlobBeingRehydrated: ARCHIVED,
    BlobAlreadyExists: MEANINGS.objectExists,
    ConditionNotMet: MEANINGS.objectExists,
    UnauthorizedBlobOverwrite: MEANINGS.objectExists,
    BlobImmutableDueToPolicy: ObjectProtected,
    BlobImmutableDueToLegalHold: ObjectProtected,
    InvalidBlockList: UploadLost,
    Md5Mismatch: MEANINGS.damaged,
    Crc64Mismatch: MEANINGS.damaged,
  },
  retryableNames: new Set(['Md5Mismatch', 'Crc64Mismatch']),
};

function responseIn(error: unknown): ErrorResponse | undefined {
  if (!(error instanceof RestError) || error.statusCode === undefined) return undefined;
  const { statusCode: status, message, response } = error;
  return {
    status,
    name: nameOf(error),
    message: message.split('\n', 1)[0] ?? '',
    body: response?.bodyAsText ?? undefined,
    date: response?.headers.get('date'),
  };
}

/** The service's name for an error, such as `BlobNotFound`. */
function nameOf({ message, response, code }: RestError): string | undefined {
  // Azurite calls a wrong key by the name that Azure uses for its firewall.
  if (/failed to authenticate/i.test(message)) return 'AuthenticationFailed';
  return response?.headers.get('x-ms-error-code') ?? code;
}

/** Whether the service refused a request only because the credentials lack the permission. */
export function lacksPermission(error: unknown): boolean {
  return responseOf(error)?.name === 'AuthorizationPermissionMismatch';
}

/** Whether the service refused a request for any reason that has to do with the credentials. */
export function isRefused(error: unknown): boolean {
  return responseOf(error)?.status === 403;
}

/** Whether the service refused to write because there is an object with this key. */
export function isBlobExisting(error: unknown): boolean {
  return AZURE.names[responseOf(error)?.name ?? ''] === MEANINGS.objectExists;
}

/** The response that an error, or the failure made of it, is about. */
function responseOf(error: unknown): ErrorResponse | undefined {
  return responseIn(error instanceof Failure ? error.cause : error);
}
