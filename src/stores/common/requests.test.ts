import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { contextFor } from '../testing/context.ts';
import type { Dialect } from './failure.ts';
import { Requests } from './requests.ts';

const dialect: Dialect = {
  responseIn: (error) => {
    const { status, message } = error as { status: number; message: string };
    return { status, message };
  },
  names: { 404: { code: 'object-missing', description: 'there is no such object' } },
};
const requests = new Requests({
  uri: 'x://bucket',
  location: 'x://bucket at http://x',
  dialect,
  transport: contextFor().transport,
});
const purpose = { key: 'one.snap', signal: new AbortController().signal };
const refuse = (status: number): Promise<never> => Promise.reject(Object.assign(new Error('words'), { status }));

test('a request that is refused is not sent again, and its failure names the object', async () => {
  let sent = 0;
  const send = (): Promise<never> => refuse((sent += 1) && 403);
  await expect(requests.run(purpose, send)).rejects.toMatchObject({
    code: 'store-forbidden',
    message: 'x://bucket/one.snap: responded with status 403: words',
  });
  expect(sent).toBe(1);
});

test('a missing object is undefined where that is no failure', async () => {
  await expect(requests.run(purpose, () => refuse(404))).rejects.toMatchObject({ code: 'object-missing' });
  await expect(requests.runUnlessMissing(purpose, () => refuse(404))).resolves.toBeUndefined();
});

test('a request that ignores its signal is not waited for after an abort', async () => {
  const controller = new AbortController();
  const pending = requests.run({ signal: controller.signal }, () => new Promise<never>(() => undefined));
  controller.abort(new Error('interrupted by the test'));
  await expect(pending).rejects.toThrow('interrupted by the test');
});

test('an object without a size is not requested again for ever', async () => {
  const openAt = () => Promise.resolve(Readable.from([Buffer.from('{}')]));
  const chunks = requests.resume(await openAt(), { ...purpose, bytes: NaN, openAt });
  await expect(Array.fromAsync(chunks)).rejects.toMatchObject({ code: 'store-failed' });
});

test('closing ends the retries of a request that nobody waits for', async () => {
  const transport = contextFor().transport;
  const own = new Requests({ uri: 'x://bucket', location: 'x://bucket at http://x', dialect, transport });
  let sent = 0;
  const pending = own.run(purpose, () => refuse((sent += 1) && 503));
  own.close();
  await expect(pending).rejects.toThrow('the connection was closed');
  expect(sent).toBe(1);
});
