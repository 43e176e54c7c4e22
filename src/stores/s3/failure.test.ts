import { expect, test } from '@jest/globals';
import type { Failure } from '../../base/failure.ts';
import { type RequestSubject, storeFailure } from '../common/failure.ts';
import { s3Dialect } from './failure.ts';

const about = { permission: 's3:GetObject', subject: 's3://b/one.snap', location: 's3://b' };
const explain = (error: Error, subject: RequestSubject = about): Failure =>
  storeFailure(error, s3Dialect('us-east-1'), subject);

/** An error response as the SDK reports it. The store's clock is far behind ours, which is not the cause. */
function sdkError(httpStatusCode: number, name: string, message = ''): Error {
  const $response = { headers: { date: 'Fri, 18 Dec 2015 02:00:00 GMT' } };
  return Object.assign(new Error(message), { name, $metadata: { httpStatusCode }, $response });
}

const NO_KEY =
  'User: arn:aws:iam::1:user/a is not authorized to perform: kms:Decrypt on resource: arn:aws:kms:eu-west-1:1:key/k ' +
  'because no identity-based policy allows the kms:Decrypt action';

const denied = (right: string, policy: string): Error =>
  sdkError(
    403,
    'AccessDenied',
    `User: arn:aws:iam::1:user/a is not authorized to perform: ${right} on resource: ` +
      `"arn:aws:s3:::b/one.snap" with an explicit deny in a ${policy}`,
  );

test.each([
  [sdkError(404, 'NoSuchKey'), 'object-missing', 'there is no such object'],
  [sdkError(403, 'InvalidObjectState'), 'object-archived', 'the object is in an archive tier'],
  [sdkError(403, 'AccessDenied', 'Access Denied'), 'store-forbidden', 'access denied (s3:GetObject)'],
  [sdkError(403, 'Unknown', 'UnknownError'), 'store-forbidden', 'access denied (s3:GetObject)'],
  [sdkError(403, 'AccessDenied', NO_KEY), 'store-forbidden', 'access denied (kms:Decrypt)'],
  [
    denied('s3:PutObject', 'resource-based policy'),
    'store-forbidden',
    'the bucket policy denies access (s3:PutObject)',
  ],
  [
    denied('s3:GetObject', 'service control policy'),
    'store-forbidden',
    'a service control policy denies access (s3:GetObject)',
  ],
  [sdkError(403, 'QuotaExceeded', 'full'), 'store-forbidden', 'responded with status 403: QuotaExceeded: full'],
])('%s is explained', (error, code, description) => {
  const failure = explain(error);
  expect(failure.code).toBe(code);
  expect(failure.message).toBe(`s3://b/one.snap: ${description}`);
});

test.each([denied('s3:PutObject', 'resource-based policy'), sdkError(403, 'AccessDenied', 'Access Denied')])(
  'a refused write names the encryption that policies can require: %s',
  (error) => {
    const { hint } = explain(error, { ...about, permission: 's3:PutObject' });
    expect(hint).toContain('set target.serverSideEncryption or target.kmsKey');
  },
);

const listing = {
  permission: 's3:ListBucket',
  subject: 's3://backups',
  location: 's3://backups at http://minio.test:9000',
};
const unresolved = (hostname: string): Error =>
  Object.assign(new Error(`getaddrinfo ENOTFOUND ${hostname}`), { code: 'ENOTFOUND', hostname });

test('distinguishes unsupported virtual-hosted addressing from a wrong endpoint', () => {
  expect(explain(unresolved('backups.minio.test'), listing)).toMatchObject({
    code: 'store-unreachable',
    message: 's3://backups: the host name backups.minio.test does not resolve',
    hint: expect.stringContaining('usePathStyle: true'),
  });
  expect(explain(unresolved('minio.test'), listing)).toMatchObject({
    message: 's3://backups at http://minio.test:9000: the host name does not resolve (minio.test)',
  });
});

test('does not blame the bucket in a host name for a DNS timeout', () => {
  const silent = Object.assign(unresolved('backups.minio.test'), { code: 'EAI_AGAIN' });
  expect(explain(silent, listing)).toMatchObject({
    message: expect.stringContaining('the name server does not respond'),
    hint: 'Check that egress to DNS is allowed.',
  });
});

test('blames the endpoint if the store treats a list as a request for an object', () => {
  expect(explain(sdkError(404, 'NoSuchKey'), listing)).toMatchObject({
    code: 'config',
    hint: expect.stringContaining('Remove the bucket from target.endpoint'),
  });
});

test('blames a bucket name with capitals for a 400 without a message', () => {
  const ofHead = { ...listing, permission: 's3:GetObject', subject: 's3://OpenBao/a.snap' };
  expect(explain(sdkError(400, 'Unknown'), ofHead)).toMatchObject({
    code: 'config',
    message: 's3://OpenBao/a.snap: target.bucket is not a valid bucket name',
  });
  expect(explain(sdkError(400, 'Unknown'), { ...ofHead, subject: listing.subject }).code).toBe('store-failed');
});
