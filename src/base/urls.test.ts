import { expect, test } from '@jest/globals';
import { urlProblem, withoutPassword } from './urls.ts';

test.each([
  ['https://minio:9000', undefined],
  ['HTTP://minio.example.com/', undefined],
  ['minio:9000', 'is not a URL that begins with https:// or http://'],
  ['s3://backups', 'is not a URL that begins with https:// or http://'],
  ['http://minio:99999', 'has the port 99999, and the last one is 65535'],
  ['http://mi nio:9000', 'is not a valid URL'],
])('%s: %s', (text, problem) => {
  expect(urlProblem(text)).toBe(problem);
});

test.each([
  ['https://bao:8200', 'https://bao:8200'],
  ['https://me:secret@bao:8200', 'https://bao:8200'],
  ['"https://me:se/cr@t@bao:8200/v1" is wrong', '"https://bao:8200/v1" is wrong'],
])('%s is shown as %s', (text, shown) => {
  expect(withoutPassword(text)).toBe(shown);
});
