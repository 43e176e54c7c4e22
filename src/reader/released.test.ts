import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readBackup } from './read-backup.ts';
import { BACKUP_TIME, EVERYTHING, historyOf, lent, pathOf, secretsIn } from './testing/reading.ts';

const RELEASED = join(import.meta.dirname, '../../integration/released');
const releases = globSync('*/seal-key.txt', { cwd: RELEASED }).map((path) => path.slice(0, path.indexOf('/')));

/** What the backups of a release contain. */
interface Contents {
  /** The numbers in `secret/greeting`, where they are not those of the backups. */
  readonly greetings: readonly number[];
  /** The field of that secret. */
  readonly field: string;
  /** The type of an auth method. */
  readonly method: string;
  /** The number of the last backup that has it. */
  readonly methodUpTo: number;
  /** The name of a policy, and a path in it. */
  readonly policy: readonly [name: string, path: string];
}

const USUAL: Contents = {
  greetings: [],
  field: 'value',
  method: 'userpass',
  methodUpTo: Infinity,
  policy: ['reader', 'secret/'],
};
const DIFFERENCES: Readonly<Record<string, Partial<Contents>>> = {
  f4e0ad1: { greetings: [1, 2, 3, 4, 5, 7, 8, 9] },
  '79596cbd': { method: 'approle' },
  '9e7e7688': { greetings: [1, 2, 2, 3, 4], field: 'text', policy: ['default', 'cubbyhole/'] },
  '14096868': { methodUpTo: 1, policy: ['default', 'cubbyhole/'] },
};

test.each(releases.sort())('every secret in every backup of release %s is read', async (release) => {
  const text = readFileSync(join(RELEASED, release, 'seal-key.txt'), 'utf8');
  const sealKey = Buffer.from(text, text.includes('=') ? 'base64' : 'hex');
  const { greetings, field, method, methodUpTo, policy } = { ...USUAL, ...DIFFERENCES[release] };
  const [policyName, policyPath] = policy;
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
        [field]: `number ${greetings[index] ?? index + 1}`,
      });
      expect(readFileSync(`${key}.json`, 'utf8')).toContain(`"${backup.clusterId}"`);
      expect((await backup.policies('', 'acl')).get(policyName)).toContain(policyPath);
      const methods = new Map(await backup.mounts('', 'auth'));
      expect(methods.get(`${method}/`)?.type).toBe(index < methodUpTo ? method : undefined);
    }
  }
});
