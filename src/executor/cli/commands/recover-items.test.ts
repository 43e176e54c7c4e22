import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { Namespace } from '../../../reader/testing/namespace.ts';
import { Storage } from '../../../reader/testing/storage.ts';
import { createOneTimeKey } from '../../../recovery/common/envelope.ts';
import { execute } from '../../testing/command-line.ts';
import { temporaryFiles } from '../../testing/files.ts';

const { folder, write } = temporaryFiles();
const ESCAPE = 'clear\u001b[2J';

const storage = Storage.create('items');
const root = Namespace.initialize(storage);
root.policy('app', '# the app');
root.policy(ESCAPE, '# odd');
root.child('team').policy('web', '# the web');
root.kv2('secret/').put('policies/acl/db', [{ data: { a: '1' } }]);
root.mount('auth', 'userpass/', 'userpass');
const totp = `logical/${root.mount('mounts', 'totp/', 'totp').uuid}/`;
storage.put(`${totp}key/a`, '{}');

const seal = () =>
  `--seal-file=${write(`seal "static" { current_key_id = "k1", current_key = "${storage.sealKey.toString('hex')}" }`)}`;
const recover = (...args: string[]) => execute(['recover', ...args, `--backup=${write(storage.snapshot())}`, seal()]);

describe('recover', () => {
  test('passes over a name with a control character, shows it escaped, and fails', async () => {
    const file = `${folder}/all.json`;
    const { code, stderr } = await recover('sys/policies/acl/', '--recursive', `--file=${file}`);

    expect(code).toBe(15);
    expect(stderr).toContain('1 policy that cannot come back');
    expect(stderr).toContain('clear%1B[2J');
    expect(stderr).not.toContain('\u001b');
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({
      'policies/acl/app': { policy: '# the app' },
      'policies/acl/default': expect.anything(),
    });
  });

  test.each([
    ['sys/policies/acl', 2, 'is a folder'],
    ['sys/policies/acl/app --recursive', 2, 'is one policy, not a folder'],
    ['sys/policies/acl/app --secret-version=1', 2, '--secret-version: works only for a KV secret'],
    ['sys/policies/acl/web', 25, 'is not in'],
    ['sys/quotas/rate-limit/a', 2, 'Only these can be recovered there: policies (sys/policies/acl/)'],
    ['identity/entity/name/a', 2, 'is part of the identities'],
    ['auth/userpass/users/a', 2, 'is part of an auth method of type userpass'],
    ['totp/keys/a', 2, 'Nothing of it can be recovered'],
  ])('refuses %s', async (line, code, text) => {
    const file = `${folder}/refused.json`;
    expect(await recover(...line.split(' '), `--file=${file}`)).toMatchObject({
      code,
      stderr: expect.stringContaining(text),
    });
    expect(existsSync(file)).toBe(false);
  });

  test.each(['--yes', '--overwrite'])(
    'still refuses %s for a KV secret whose path could be that of a policy',
    async (flag) => {
      expect(await recover('secret/policies/acl/db', flag)).toMatchObject({
        code: 2,
        stderr: expect.stringContaining(`${flag}: works only with`),
      });
    },
  );

  test('sends an item only encrypted', async () => {
    const key = await createOneTimeKey();
    const { stdout } = await recover('team/sys/policy/web', `--for=${key.publicKey}`, '-ojson');
    const found = await key.decrypt((JSON.parse(stdout) as { envelope: string }).envelope);

    expect(stdout).not.toContain('the web');
    expect(found).toMatchObject({
      items: { path: 'team/sys/policies/acl/web', items: [{ content: { policy: '# the web' } }] },
    });
  });
});

describe('compare', () => {
  async function differenceAfter(change: (later: Storage) => void): Promise<string> {
    const later = storage.clone();
    change(later);
    return (await execute(['compare', write(storage.snapshot()), write(later.snapshot()), seal()])).stdout;
  }

  test.each([
    ['changed', (later: Storage) => later.put(`${totp}key/a`, '{"a":1}')],
    ['added', (later: Storage) => later.put(`${totp}key/b`, '{}')],
    ['removed', (later: Storage) => void later.entries.delete(`${totp}key/a`)],
  ])('names another engine in which an entry was %s', async (_what, change) => {
    const output = await differenceAfter(change);
    expect(output).toContain('data of other engines\n  ~ totp/');
    expect(output).not.toContain('No difference');
  });

  test.each([
    ['the same value is written again', (later: Storage) => later.put(`${totp}key/a`, '{}')],
    ['an entry does not last', (later: Storage) => later.put(`${totp}wal/1`, '{}')],
  ])('sees no difference if %s', async (_what, change) => {
    expect(await differenceAfter(change)).toContain('No difference');
  });

  test('says so if an entry of another engine is damaged', async () => {
    const output = await differenceAfter((later) => {
      later.put(`${totp}key/a`, '{}');
      later.entries.get(`${totp}key/a`)?.fill(0, 18, 22);
    });
    expect(output).toContain('Not compared: totp/');
  });
});
