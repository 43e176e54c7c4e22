import { expect, test } from '@jest/globals';
import type { NamesScope } from '../../../archive/opened-backup.ts';
import { Namespace } from '../../../reader/testing/namespace.ts';
import { at, CONFIDENTIAL, opened } from '../../../reader/testing/reading.ts';
import { Storage } from '../../../reader/testing/storage.ts';
import type { Browsed } from '../../../recovery/views/browsed.ts';
import { execute, type Printed } from '../../testing/command-line.ts';
import { temporaryFiles } from '../../testing/files.ts';

const { write } = temporaryFiles();
/** A generated snapshot file has this time. */
const MADE = '1970-01-01T00:00:01Z';
const data = { password: CONFIDENTIAL };

const storage = Storage.create('browse');
storage.entries.set('core/seal-config', Buffer.from('{"type":"static"}'));
const root = Namespace.initialize(storage);
const secret = root.kv2('secret/');
for (const name of ['app', 'app/db', 'app/deep/key', 'apple']) secret.put(name, [{ data }]);
secret.put('old/deleted', [{ data }, { data, deleted: MADE }]);
secret.put('old/destroyed', [{ data }, {}]);
secret.put('old/expires', [{ data, deleted: '2999-01-01T00:00:00Z' }]);
secret.put('old/settings', []);
secret.put('old/spoilt', [{ data }]);
storage.entries.set(secret.metadataPath('old/spoilt'), Buffer.alloc(60));
for (const name of ['db', 'odd/a\x1b[2J\nb']) root.kv1('plain/').put(name, data);
root.kv2('teams/empty/');
root.mount('mounts', 'teams/totp/', 'totp');
root.mount('auth', 'userpass/', 'userpass');
root.policy('reader', `# ${CONFIDENTIAL}`);
root.policy('long', `# ${CONFIDENTIAL}`, 'password');
const team = root.child('team');
team.kv1('plain/').put('token', data);
team.child('inner').kv2('secret/').put('x', [{ data }]);
root.child('locked', { unlock_key: 'key' }).kv1('plain/').put('unseen', data);
storage.entries.set(`${root.child('sealed').prefix}core/seal-config`, Buffer.from('{"type":"shamir"}'));

const seal = `seal "static" { current_key_id = "k1", current_key = "${storage.sealKey.toString('hex')}" }`;
const FLAGS = [`--backup=${write(storage.snapshot())}`, `--seal-file=${write(seal)}`];

async function browse(args: readonly string[], env = {}): Promise<Printed> {
  const printed = await execute(['browse', ...args, ...FLAGS], { env });
  expect(printed.stdout + printed.stderr).not.toContain(CONFIDENTIAL);
  return printed;
}

/** The lines below the heading, with a bar between their columns. */
async function lines(args: readonly string[], env = {}): Promise<string[]> {
  const { code, stdout } = await browse(args, env);
  expect(code).toBe(0);
  return stdout.replaceAll(/ {2,}/g, ' | ').split('\n').slice(1).filter(Boolean);
}

const paths = async (args: readonly string[], env = {}): Promise<string[]> =>
  (JSON.parse((await browse([...args, '-o', 'json'], env)).stdout) as { browsed: Browsed }).browsed.entries.map(
    ({ path }) => path,
  );

test.each([[[]], [['/']]])('%j lists namespaces, secrets engines, auth methods and policies', async (args) => {
  expect(await lines(args)).toEqual([
    'locked/ | namespace, locked: its contents cannot be listed',
    'sealed/ | namespace, sealed: its contents cannot be listed',
    'team/ | namespace',
    'plain/ | secrets engine (kv version 1)',
    'secret/ | secrets engine (kv version 2)',
    'teams/empty/ | secrets engine (kv version 2)',
    'teams/totp/ | secrets engine (totp), its contents cannot be listed',
    'auth/userpass/ | auth method (userpass), its contents cannot be listed',
    'sys/policies/acl/default | policy',
    'sys/policies/acl/reader | policy',
    'sys/policies/password/long | password policy',
  ]);
});

test('a folder lists its names, with the state of each latest version', async () => {
  expect(await lines(['secret/old'])).toEqual([
    'secret/old/deleted | secret, latest version deleted',
    'secret/old/destroyed | secret, latest version destroyed',
    'secret/old/expires | secret',
    'secret/old/settings | secret, no version',
    'secret/old/spoilt | secret, cannot be read',
  ]);
});

test.each([
  [['secret'], ['secret/app', 'secret/app/', 'secret/apple', 'secret/old/']],
  [['secret/app/'], ['secret/app', 'secret/app/db', 'secret/app/deep/']],
  [
    ['secret/app/', '--recursive'],
    ['secret/app', 'secret/app/db', 'secret/app/deep/', 'secret/app/deep/key'],
  ],
  [['teams'], ['teams/empty/', 'teams/totp/']],
  [['auth/'], ['auth/userpass/']],
  [['sys/policies'], ['sys/policies/acl/default', 'sys/policies/acl/reader', 'sys/policies/password/long']],
  [['sys/policies/password/'], ['sys/policies/password/long']],
  [['team/'], ['team/inner/', 'team/plain/', 'team/sys/policies/acl/default']],
  [['team/inner/secret'], ['team/inner/secret/x']],
])('%j lists %j', async (args, expected) => {
  expect(await paths(args)).toEqual(expected);
});

test('--recursive puts all that is below an entry after it, and paths are relative to BAO_NAMESPACE', async () => {
  const inTeam = [
    ...['inner/', 'inner/secret/', 'inner/secret/x', 'inner/sys/policies/acl/default'],
    ...['plain/', 'plain/token', 'sys/policies/acl/default'],
  ];
  expect(await paths(['--recursive'], { BAO_NAMESPACE: 'team' })).toEqual(inTeam);
  expect(await paths(['plain'], { BAO_NAMESPACE: 'team' })).toEqual(['plain/token']);
  const all = await paths(['--recursive']);
  expect(all.slice(0, 10)).toEqual(['locked/', 'sealed/', 'team/', ...inTeam.map((path) => `team/${path}`)]);
  expect(all).toEqual(expect.arrayContaining(['plain/db', 'secret/app/deep/key']));
});

test('recover takes a path as it is printed', async () => {
  const env = { BAO_NAMESPACE: 'team' };
  const [path = ''] = await paths(['inner/secret'], env);
  expect(await execute(['recover', path, ...FLAGS], { env })).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('password'),
  });
});

test.each([
  ['secret/app/db', 'secret'],
  ['plain/db', 'secret'],
  ['sys/policies/acl/reader', 'policy'],
])('%s is named as one %s', async (path, kind) => {
  expect(await lines([path])).toEqual([`${path} | ${kind}`, expect.stringContaining(`is one ${kind}`)]);
});

test.each([
  ['teams/empty', 'The engine has no secrets.'],
  ['teams/totp', 'teams/totp/ | secrets engine (totp), its contents cannot be listed'],
  ['team/sys/policies/password', 'The backup has no password policies there.'],
  ['team/auth', 'The backup has no auth method there besides auth/token/.'],
])('%s is there, and says why it lists no names', async (path, line) => {
  expect(await lines([path])).toEqual([line]);
});

test.each([
  ['none', 25, 'none: is not in the backup'],
  ['secret/ap', 25, 'is not in the backup'],
  ['secret/app/db/below', 25, 'is not in the backup'],
  ['plain/none', 25, 'is not in the backup'],
  ['auth/none/role', 25, 'is not in the backup'],
  ['sys/policies/acl/read', 25, 'is none of the policies in the backup'],
  ['teams/totp/keys/a', 2, 'the contents of teams/totp/, of type totp, cannot be listed'],
  ['sys/audit', 2, 'only the policies and password policies of sys/ can be listed'],
  ['locked/plain', 15, 'the namespace locked/ is locked'],
  ['sealed', 11, 'the namespace sealed/ is sealed'],
  ['secret/../plain', 2, 'must not have the segment'],
  ['secret/a\nb', 2, 'only printable characters'],
])('%j fails with %d', async (path, code, message) => {
  expect(await browse([path])).toEqual({ code, stdout: '', stderr: expect.stringContaining(message) });
});

test('control characters are escaped in text, and exact in JSON', async () => {
  expect(await lines(['plain/odd'])).toEqual(['plain/odd/a%1B[2J%0Ab | secret']);
  expect(await paths(['plain/odd'])).toEqual(['plain/odd/a\x1b[2J\nb']);
});

test('the reader keeps no value for it, and at the top no name of a secret', async () => {
  const scope: NamesScope = { kind: 'names', path: '', isRecursive: true };
  const all = await opened(storage, scope);
  const top = await opened(storage, { ...scope, isRecursive: false });
  expect(await all.has(at('plain/', 'db'))).toBe(true);
  for (const read of [
    () => all.readPlain(at('plain/', 'db')),
    () => all.readVersion(at('secret/', 'app'), 1),
    () => top.list(at('secret/', '')),
    () => top.list(at('plain/', '', 'team/')),
  ])
    await expect(read()).rejects.toThrow('outside the scope');
});
