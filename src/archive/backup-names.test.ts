import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { field, render, words } from '../base/words.ts';
import { about, nameOf, objectProblem, withKey } from './backup-names.ts';
import { shortId } from './short-id.ts';
import { aManifest } from './testing/manifest.ts';

const { key } = aManifest();

test('a backup is named by its ID, and a file by its path', () => {
  expect([nameOf(key), nameOf('./saved.snap')]).toEqual([shortId(key), './saved.snap']);
});

test('a failure names its backup once, and keeps the settings in it', () => {
  const failure = new Failure('store-forbidden', words`check ${field('spec.backup.target.bucket')}`);
  const named = withKey(key, withKey(key, failure).with({ hint: 'Try again.' }));
  const reader = { place: 'machine', nameOf: () => '--bucket' } as const;
  expect(render(named.words, reader)).toBe(`${key}: check --bucket`);
  expect(render(objectProblem(named, key), reader)).toBe('check --bucket');
});

test('a failure of a manifest keeps the name of that object', () => {
  const failure = new Failure('not-a-backup', about(`${key}.json`, 'is invalid'));
  expect(String(objectProblem(withKey(key, failure), key))).toBe(`${key}.json: is invalid`);
});
