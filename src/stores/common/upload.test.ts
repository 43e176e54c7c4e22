import { describe, expect, test } from '@jest/globals';
import { Failure } from '../../base/failure.ts';
import { PartUpload, type UploadSteps } from './upload.ts';

const options = { key: 'one.snap', partSize: 4, concurrency: 2, maxParts: 10, timeout: 1_000 };
const signal = new AbortController().signal;

/** An upload that writes down its steps. */
function uploadWith(steps: Partial<UploadSteps<string>> = {}): {
  upload: PartUpload<string>;
  done: string[];
} {
  const done: string[] = [];
  const note = (step: string): Promise<string> => {
    done.push(step);
    return Promise.resolve(step);
  };
  const all: UploadSteps<string> = {
    send: async ({ body }) => {
      await note(body.toString());
    },
    complete: () => note('complete'),
    verify: () => note('verify'),
    remove: async () => {
      await note('remove');
    },
    ...steps,
  };
  return { upload: new PartUpload(all, { ...options, signal }), done };
}

const unproven = (): Promise<never> => Promise.reject(new Failure('store-unproven', 'other bytes'));

describe('PartUpload', () => {
  test('sends all parts before it makes the object visible, and then verifies it', async () => {
    const { upload, done } = uploadWith();
    await upload.write(Buffer.from('abcdef'));
    expect(await upload.commit()).toEqual({ key: 'one.snap', bytes: 6, parts: 2, provenBy: 'verify' });
    expect(done).toEqual(['abcd', 'ef', 'complete', 'verify']);
    expect(await upload.abort()).toBeUndefined();
    expect(done).not.toContain('remove');
  });

  test('removes an object that cannot be verified', async () => {
    const { upload, done } = uploadWith({ verify: unproven });
    await expect(upload.commit()).rejects.toMatchObject({ code: 'store-unproven', hint: undefined });
    expect(done.at(-1)).toBe('remove');
  });

  test('reports that such an object could not be removed', async () => {
    const remove = (): Promise<never> => Promise.reject(new Error('access denied'));
    await expect(uploadWith({ verify: unproven, remove }).upload.commit()).rejects.toMatchObject({
      code: 'store-unproven',
      hint: 'Delete the object: it could not be removed (access denied).',
    });
  });

  test('waits for parts that are being sent before it removes the upload', async () => {
    const { upload, done } = uploadWith({
      send: (_part, aborted) =>
        new Promise((_resolve, reject) => {
          aborted.addEventListener('abort', () => {
            done.push('part ended');
            reject(aborted.reason as Error);
          });
        }),
    });
    await upload.write(Buffer.from('abcdef'));
    expect(await upload.abort()).toBeUndefined();
    expect(done).toEqual(['part ended', 'remove']);
    await expect(upload.write(Buffer.from('more'))).rejects.toThrow('the upload was aborted');
  });
});
