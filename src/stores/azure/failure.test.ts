import { RestError } from '@azure/storage-blob';
import { expect, test } from '@jest/globals';
import type { Failure } from '../../base/failure.ts';
import { storeFailure } from '../common/failure.ts';
import { AZURE } from './failure.ts';

const now = Date.parse('2026-12-18T02:00:00Z');

/** A response of the service as the storage client reports it. */
function restError(statusCode: number, code: string, date = 'Fri, 18 Dec 2026 02:00:03 GMT'): RestError {
  const headers = new Map([
    ['x-ms-error-code', code],
    ['date', date],
  ]);
  const response = { status: statusCode, headers, bodyAsText: '<?xml version="1.0"?><Error/>' };
  return new RestError(code, { statusCode, code, response: response as never });
}

const about = { location: 'azure://b at https://a.test', subject: 'azure://b/a/one.snap' };
const explain = (error: RestError): Failure => storeFailure(error, AZURE, about, now);

test.each([
  [restError(404, 'ContainerNotFound'), 'bucket-missing', 'azure://b/a/one.snap: there is no such container'],
  [restError(404, 'BlobNotFound'), 'object-missing', 'azure://b/a/one.snap: there is no such object'],
  [restError(409, 'BlobArchived'), 'object-archived', 'azure://b/a/one.snap: the object is in the archive tier'],
  [
    restError(409, 'BlobAlreadyExists'),
    'object-exists',
    'azure://b/a/one.snap: an object with this key already exists',
  ],
  [restError(403, 'AuthenticationFailed'), 'store-login', 'azure://b/a/one.snap: credentials refused'],
  [restError(403, 'AuthorizationPermissionMismatch'), 'store-forbidden', 'lack a permission'],
  [restError(403, 'AuthorizationFailure'), 'store-forbidden', 'does not allow requests from this network'],
  [restError(401, 'InvalidAuthenticationInfo'), 'store-login', 'the token'],
  [restError(409, 'BlobImmutableDueToPolicy'), 'store-forbidden', 'a/one.snap is protected from deletion'],
  [restError(409, 'BlobImmutableDueToLegalHold'), 'store-forbidden', 'a/one.snap is protected from deletion'],
  [restError(400, 'Crc64Mismatch'), 'store-unproven', 'the bytes were damaged on the way'],
  // It has nothing to do with the condition that there is no such object yet.
  [restError(412, 'LeaseIdMissing'), 'store-failed', 'responded with status 412: LeaseIdMissing'],
  [restError(409, 'SomethingNew'), 'store-failed', 'responded with status 409: SomethingNew'],
  [
    restError(403, 'AuthenticationFailed', 'Fri, 18 Dec 2026 03:00:00 GMT'),
    'store-login',
    'the clock of this machine is 1 h 00 min behind',
  ],
])('%s is explained', (error, code, description) => {
  const failure = explain(error);
  expect(failure.code).toBe(code);
  expect(failure.message).toContain(description);
});

test('a refused login mentions that a signature may have expired', () => {
  const { hint } = explain(restError(403, 'AuthenticationFailed'));
  expect(hint).toContain('a sasToken has not expired');
});
