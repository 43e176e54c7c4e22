import { beforeEach, expect, test } from '@jest/globals';
import { FakeGcsServer } from './fake-gcs.ts';
import { send } from './http.ts';
import { shared } from './shared.ts';

const server = shared(() => FakeGcsServer.start());
let bucket = '';
let session = '';

beforeEach(async () => {
  bucket = await server().newBucket();
  const path = `/upload/storage/v1/b/${bucket}/o?uploadType=resumable&name=key&ifGenerationMatch=0`;
  const { headers } = await server().request('POST', path, {});
  session = headers.location ?? '';
});

/** Sends a chunk, or a status query if it is empty. Returns the status and the stored range. */
async function put(range: string, body = ''): Promise<[status: number, range: string | undefined]> {
  const response = await send(session, { method: 'PUT', headers: { 'content-range': range }, body });
  return [response.status, response.headers.range];
}

async function stored(): Promise<string | undefined> {
  const { status, body } = await server().request('GET', `/storage/v1/b/${bucket}/o/key?alt=media`);
  return status === 200 ? body.toString() : undefined;
}

test('a status query does not make a truncated object visible', async () => {
  expect(await put('bytes */*')).toEqual([308, undefined]);
  expect(await put('bytes 0-4/*', 'hello')).toEqual([308, 'bytes=0-4']);
  expect(await put('bytes */*')).toEqual([308, 'bytes=0-4']);
  expect(await put('bytes */11')).toEqual([308, 'bytes=0-4']);
  expect(await stored()).toBeUndefined();
});

test('a chunk that is sent again is stored once', async () => {
  await put('bytes 0-4/*', 'hello');
  expect(await put('bytes 0-4/*', 'hello')).toEqual([308, 'bytes=0-4']);
  expect((await put('bytes 3-10/11', 'lo world'))[0]).toBe(200);
  expect(await stored()).toBe('hello world');
});

test('the final response is repeated for a client that missed it', async () => {
  expect((await put('bytes 0-4/5', 'hello'))[0]).toBe(200);
  expect((await put('bytes */*'))[0]).toBe(200);
});

test('a chunk that leaves a gap is refused', async () => {
  expect((await put('bytes 5-9/10', 'world'))[0]).toBe(400);
});

test('an object that is there is not replaced', async () => {
  const other = session;
  const path = `/upload/storage/v1/b/${bucket}/o?uploadType=resumable&name=key&ifGenerationMatch=0`;
  session = (await server().request('POST', path, {})).headers.location ?? '';
  expect((await put('bytes 0-4/5', 'first'))[0]).toBe(200);
  session = other;
  expect((await put('bytes 0-5/6', 'second'))[0]).toBe(412);
  expect(await stored()).toBe('first');
});
