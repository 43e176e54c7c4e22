import { expect, test } from '@jest/globals';
import { Bucket } from './bucket.ts';

const DAY = 86_400_000;
const SMALL = Buffer.from('x');
const LARGE = Buffer.alloc(100);

function clockAt(time: number): { time: number; now(): number } {
  return {
    time,
    now() {
      return this.time;
    },
  };
}

const listed = (bucket: Bucket): string[] => bucket.listing('').map(({ key }) => key);

test.each([false, true])('a listing shows each change only after its lag; versions: %s', (isVersioned) => {
  const clock = clockAt(0);
  const bucket = new Bucket(clock, { isVersioned });
  bucket.listingLag = 1_000;
  bucket.put('old', SMALL);
  clock.time = 5_000;
  bucket.delete('old');
  bucket.put('new', SMALL);
  clock.time = 5_999;
  expect(listed(bucket)).toEqual(['old']);
  expect([bucket.get('old'), bucket.get('new')?.body]).toEqual([undefined, SMALL]);
  clock.time = 6_000;
  expect(listed(bucket)).toEqual(['new']);
});

test('a lifecycle rule deletes the objects that are old and large enough', () => {
  const bucket = new Bucket(clockAt(7 * DAY));
  bucket.put('old', LARGE, new Date(0));
  bucket.put('small', SMALL, new Date(0));
  bucket.put('young', LARGE, new Date(1));
  bucket.expire({ days: 7, minBytes: LARGE.length });
  expect(listed(bucket)).toEqual(['small', 'young']);
  bucket.expire({ days: 7 });
  expect(listed(bucket)).toEqual(['young']);
});

test('a lifecycle rule hides a locked object, and keeps its version', () => {
  const bucket = new Bucket(clockAt(7 * DAY), { lockDays: 30 });
  bucket.put('old', LARGE, new Date(0));
  bucket.expire({ days: 7 });
  expect(listed(bucket)).toEqual([]);
  expect(bucket.histories('').get('old')).toMatchObject([{ body: LARGE }, { body: undefined }]);
});

test('a copy has the time of its arrival, and a manifest arrives before its snapshot', () => {
  const clock = clockAt(DAY);
  const from = new Bucket(clock, { isVersioned: true });
  const to = new Bucket(clock);
  from.put('a.snap', LARGE, new Date(1_000));
  from.put('a.snap.json', SMALL, new Date(2_000));
  from.put('deleted', SMALL);
  from.delete('deleted');
  from.copyTo(to);
  expect(to.objects()).toMatchObject([
    { key: 'a.snap', body: LARGE, modified: new Date(DAY - 10) },
    { key: 'a.snap.json', body: SMALL, modified: new Date(DAY - 20) },
  ]);
});
