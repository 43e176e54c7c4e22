import { describe, expect, test } from '@jest/globals';
import { isRetryable, storeFailure } from '../common/failure.ts';
import { GcsErrorResponse, GOOGLE_CLOUD } from './failure.ts';

const location = 'gs://backups';
const subject = 'gs://backups/ns/cluster/one.snap';
const now = Date.parse('2026-12-18T02:00:00Z');
const date = 'Fri, 18 Dec 2026 02:00:03 GMT';

describe('a refusal', () => {
  test.each([
    {
      when: 'the bucket is missing',
      refusal: new GcsErrorResponse(404, 'The specified bucket does not exist.'),
      code: 'bucket-missing',
      description: `${subject}: there is no such bucket`,
      hint: 'target.bucket',
    },
    {
      when: 'a right is missing',
      refusal: new GcsErrorResponse(
        403,
        'backup@p.iam.gserviceaccount.com does not have storage.objects.create access to the ' +
          'Google Cloud Storage object.',
      ),
      code: 'store-forbidden',
      description: `${subject}: access denied (storage.objects.create)`,
      hint: 'roles/storage.objectCreator',
    },
    {
      when: 'a retention policy protects the object',
      refusal: new GcsErrorResponse(
        403,
        "Object 'backups/ns/cluster/one.snap' is subject to bucket's retention policy or object retention and " +
          'cannot be deleted or overwritten until 2027-01-01T00:00:00Z',
      ),
      code: 'store-forbidden',
      description: `${subject} is protected from deletion`,
      hint: 'policy',
    },
    {
      when: 'the key was deleted',
      refusal: new GcsErrorResponse(401, 'Invalid Credentials', { date }),
      code: 'store-login',
      description: `${subject}: credentials refused`,
      hint: 'credentials.json',
    },
    {
      when: 'the clock is wrong',
      refusal: new GcsErrorResponse(401, 'Invalid Credentials', {
        date: 'Fri, 18 Dec 2026 01:00:00 GMT',
      }),
      code: 'store-login',
      description: `${subject}: credentials refused: the clock of this machine is 1 h 00 min ahead of the store's`,
      hint: 'NTP',
    },
    {
      when: 'the object exists',
      refusal: new GcsErrorResponse(412, 'At least one of the pre-conditions you specified did not hold.'),
      code: 'object-exists',
      description: `${subject}: an object with this key already exists; it was left unchanged`,
      hint: '',
    },
    {
      when: 'the bytes were damaged on the way',
      refusal: new GcsErrorResponse(400, 'Provided CRC32C "AAAAAA==" doesn\'t match calculated CRC32C "4waSgw==".'),
      code: 'store-unproven',
      description: `${subject}: the bytes were damaged on the way to the store (Provided CRC32C`,
      hint: '',
    },
    {
      when: 'readers pay and no project is named',
      refusal: new GcsErrorResponse(400, 'Bucket is a requester pays bucket but no user project provided.'),
      code: 'config',
      description: 'requester pays',
      hint: 'target.gcs.project',
    },
  ])('gives a fix when $when', ({ refusal, code, description, hint }) => {
    const failure = storeFailure(refusal, GOOGLE_CLOUD, { location, subject }, now);
    expect(failure.code).toBe(code);
    expect(failure.message).toContain(description);
    expect(failure.hint ?? '').toContain(hint);
  });
});

test.each([
  'backup@data-retention.iam.gserviceaccount.com',
  'backup@acme-storage.iam.gserviceaccount.com',
  'hold@storage.objects.example.com',
])('a missing permission is not misread because of the account %s', (account) => {
  const refusal = new GcsErrorResponse(403, `${account} does not have storage.objects.delete access to the object.`);
  expect(storeFailure(refusal, GOOGLE_CLOUD, { location, subject })).toMatchObject({
    message: `${subject}: access denied (storage.objects.delete)`,
    hint: expect.stringContaining('Grant storage.objects.delete on the bucket'),
  });
});

test.each([
  [403, "Object 'b/storage.objects.x' is under active Temporary hold and cannot be deleted.", 'is protected'],
  [403, "Object 'b/one.snap' is under active Event-Based hold and cannot be deleted.", 'is protected'],
  [403, "The billing account of project 'on-hold-retention' is closed.", 'billing account'],
  [403, "Access to 'b/retention policy/one.snap' is blocked.", 'is blocked'],
  [400, "Invalid bucket name: 'hashicorp_'", 'responded with status 400'],
  [404, 'No such object: b/requester pays/one.snap', 'there is no such object'],
])('words in names do not decide the meaning: %i %s', (status, message, meaning) => {
  const about = { location, subject, permission: 'storage.objects.delete' };
  expect(storeFailure(new GcsErrorResponse(status, message), GOOGLE_CLOUD, about).message).toContain(meaning);
});

test('distinguishes a missing object from a missing bucket', () => {
  const codeOf = (message: string, permission: string): string =>
    storeFailure(new GcsErrorResponse(404, message), GOOGLE_CLOUD, { location, subject, permission }).code;
  expect(codeOf('No such object: backups/one.snap', 'storage.objects.get')).toBe('object-missing');
  expect(codeOf('The specified bucket does not exist.', 'storage.objects.get')).toBe('bucket-missing');
  expect(codeOf('Not Found', 'storage.objects.create')).toBe('bucket-missing');
});

test('only transient errors are retried', () => {
  const broken = Object.assign(new Error('read'), { code: 'ECONNRESET' });
  const isPassing = (error: Error): boolean => isRetryable(error, GOOGLE_CLOUD);
  expect([new GcsErrorResponse(503, ''), new GcsErrorResponse(429, ''), broken].every(isPassing)).toBe(true);
  expect([new GcsErrorResponse(403, ''), new GcsErrorResponse(412, ''), new Error('anything')].some(isPassing)).toBe(
    false,
  );
});
