import { describe, expect, test } from '@jest/globals';
import { UnreadableEntry } from '../archive/opened-backup.ts';
import { readPair } from './read-pair.ts';
import { Namespace } from './testing/namespace.ts';
import { inputOf, opened } from './testing/reading.ts';
import { Storage } from './testing/storage.ts';

/** A cluster with a PKI engine, an SSH engine and an AppRole in the namespace `team/`. */
function cluster() {
  const storage = Storage.create('other mounts');
  const team = Namespace.initialize(storage).child('team');
  const folderOf = (table: 'mounts' | 'auth', type: string) =>
    `${team.prefix}${table === 'auth' ? 'auth' : 'logical'}/${team.mount(table, `${type}/`, type).uuid}/`;
  const pki = folderOf('mounts', 'pki');
  const ssh = folderOf('mounts', 'ssh');
  const approle = folderOf('auth', 'approle');
  for (const key of ['certs/01', 'config/issuers', 'crls/1', 'crls/config', 'revoked/02', 'role/wéb', 'wal/1'])
    storage.put(pki + key, `of ${key}`);
  for (const key of ['otp/1', 'roles/a', 'roles/b', 'salt']) storage.put(ssh + key, `of ${key}`);
  for (const key of ['role/ci', 'role_id/1', 'secret_id/1/2']) storage.put(approle + key, `of ${key}`);
  return { storage, pki, ssh };
}

describe('the storage of a mount that is not KV', () => {
  test('has the entries of an engine that last', async () => {
    const backup = await opened(cluster().storage, { kind: 'secret', path: 'team/pki/roles/web' });
    const stored = await backup.storage('team/', 'mounts', 'pki/');

    expect(stored.keys).toEqual(['config/issuers', 'crls/config', 'revoked/02', 'role/wéb']);
    expect(String(await stored.read('role/wéb'))).toBe('of role/wéb');
    expect(await stored.read('certs/01')).toBeUndefined();
  });

  test('has only the roles of an auth method, although they come before the keyring', async () => {
    const backup = await opened(cluster().storage, { kind: 'folder', path: 'team/auth/approle' });
    const stored = await backup.storage('team/', 'auth', 'approle/');

    expect(stored.keys).toEqual(['role/ci']);
    expect(String(await stored.read('role/ci'))).toBe('of role/ci');
  });

  test.each([
    ['mounts', 'ssh/'],
    ['auth', 'approle/'],
  ] as const)('outside the scope does not pass for empty: %s', async (table, path) => {
    const backup = await opened(cluster().storage, { kind: 'folder', path: 'team/pki' });

    await expect(backup.storage('team/', table, path)).rejects.toMatchObject({ code: 'internal' });
  });

  test('fails for a damaged entry alone', async () => {
    const { storage, ssh } = cluster();
    storage.entries.get(`${ssh}roles/a`)?.fill(0, 20, 22);
    const stored = await (await opened(storage)).storage('team/', 'mounts', 'ssh/');

    await expect(stored.read('roles/a')).rejects.toBeInstanceOf(UnreadableEntry);
    expect(String(await stored.read('roles/b'))).toBe('of roles/b');
  });

  test('lacks in a pair what both share, unless other entries refer to it', async () => {
    const { storage, ssh } = cluster();
    const later = storage.clone();
    later.put(`${ssh}roles/b`, 'changed');
    const [{ backup }] = await readPair(inputOf(storage), inputOf(later));

    expect((await backup.storage('team/', 'mounts', 'ssh/')).keys).toEqual(['roles/b']);
    expect((await backup.storage('team/', 'mounts', 'pki/')).keys).toEqual([
      'config/issuers',
      'crls/config',
      'role/wéb',
    ]);
  });
});
