import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readBackup } from './read-backup.ts';
import { BACKUP_TIME, EVERYTHING, historyOf, lent, pathOf, secretsIn } from './testing/reading.ts';

const RELEASED = join(import.meta.dirname, '../../integration/released');
const releases = globSync('*/seal-key.txt', { cwd: RELEASED }).map((path) => path.slice(0, path.indexOf('/')));
/** The numbers in `secret/greeting`, where they are not those of the backups. */
const GREETINGS: Readonly<Record<string, readonly number[]>> = { f4e0ad1: [1, 2, 3, 4, 5, 7, 8, 9] };
/** The auth method of a release's backups, where it is not userpass. */
const AUTH_METHODS: Readonly<Record<string, string>> = { '79596cbd': 'approle' };

test.each(releases.sort())('every secret in every backup of release %s is read', async (release) => {
  const text = readFileSync(join(RELEASED, release, 'seal-key.txt'), 'utf8');
  const sealKey = Buffer.from(text, text.includes('=') ? 'base64' : 'hex');
  const method = AUTH_METHODS[release] ?? 'userpass';
  for (const folder of globSync(join(RELEASED, release, '{store,copy}'))) {
    const files = globSync(join(folder, '**/*.snap')).sort();
    expect(files.length).toBeGreaterThanOrEqual(4);
    for (const [index, key] of files.entries()) {
      const input = {
        key,
        chunks: lent([readFileSync(key)]),
        keys: { sealKeys: [sealKey] },
        time: BACKUP_TIME,
      };

      const { backup } = await readBackup(input, EVERYTHING);

      const latest = new Map<string, unknown>();
      for (const secret of await secretsIn(backup))
        latest.set(pathOf(secret), Object.values((await historyOf(backup, secret)) ?? {}).at(-1));
      expect([...latest.values()]).not.toContain(undefined);
      expect(latest.get('secret/greeting')).toEqual({
        value: `number ${GREETINGS[release]?.[index] ?? index + 1}`,
      });
      expect(readFileSync(`${key}.json`, 'utf8')).toContain(`"${backup.clusterId}"`);
      expect((await backup.policies('', 'acl')).get('reader')).toContain('secret/');
      expect(new Map(await backup.mounts('', 'auth')).get(`${method}/`)?.type).toBe(method);
    }
  }
});
