import { expect, test } from '@jest/globals';
import type { FolderSecret, RecoveredFolder } from '../../api/recovered-folder.ts';
import { requireRecoverFlags } from '../common/flags.ts';
import type { LivePath } from '../live/mounts.ts';
import { destinationAt, findCollisions, fitTo } from './destination.ts';
import { unreadableFailure } from './not-back.ts';

const IN_KV = { namespace: 'team/', mount: 'kv/', engine: 2, mountId: 'own' } as const;
const SECRET = { ...IN_KV, name: 'app/db', path: 'team/kv/app/db' };
const FOLDER = { ...IN_KV, name: 'app', path: 'team/kv/app/' };
const ENGINE = { ...IN_KV, name: '', path: 'team/kv/' };

const inKv = (path: string, uuid: string, rest: string, version = '2'): LivePath => ({
  namespace: 'team/',
  mount: { path, uuid, type: 'kv', options: { version } },
  rest,
});
const unmounted = (namespace: string, rest: string): LivePath => ({ namespace, mount: undefined, rest });

test.each([
  [{ to: 'kv/a', file: 'a.json' }, 'does not work with --file'],
  [{ to: '' }, 'needs a path'],
  [{ to: '//', recursive: true }, 'needs a path'],
  [{ to: 'kv/app/' }, 'kv/app/ is a folder'],
  [{ to: 'kv/a\u009b2J\n' }, 'kv/a%C2%9B2J%0A has a character that is not printable'],
  [{ to: 'kv/../sys/a' }, 'the segment . or ..'],
])('the flags %j are refused before a search', (flags, message) => {
  expect(() => requireRecoverFlags(flags, { mayBeItem: false })).toThrow(message);
});

test.each([
  ['its own path', inKv('kv/', 'own', 'app/db'), false],
  ['its own path in an engine that was enabled again', inKv('kv/', 'new', 'app/db', '1'), false],
  ['its engine after a move', inKv('moved/', 'own', 'app/db'), false],
  ['another name', inKv('kv/', 'own', 'app/old'), true],
  ['its name in another engine', inKv('other/', 'other', 'app/db'), true],
  ['its name in another namespace', { ...inKv('kv/', 'other', 'app/db'), namespace: '' }, true],
])('the times of a secret count only for the secret itself: %s', (_where, to, isUnrelated) => {
  expect(destinationAt(SECRET, to).isUnrelated).toBe(isUnrelated);
});

test.each([
  ['an engine to the top of another', ENGINE, inKv('other/', 'other', ''), true],
  ['a folder to its engine that was enabled again', FOLDER, inKv('kv/', 'other', 'old'), true],
  ['an engine to one of another version', ENGINE, inKv('other/', 'other', '', '1'), false],
  ['an engine to a folder', ENGINE, inKv('other/', 'other', 'old'), false],
  ['a folder to the top of another engine', FOLDER, inKv('other/', 'other', ''), false],
  ['an engine to itself', ENGINE, inKv('kv/', 'own', ''), false],
])('only the successor of an engine may get its settings: %s', (_what, source, to, may) => {
  expect(destinationAt(source, to).mountId !== to.mount?.uuid).toBe(may);
});

test.each([
  [ENGINE, unmounted('', 'a/b'), { namespace: '', mount: 'a/b/', name: '', path: 'a/b/' }],
  [ENGINE, unmounted('', 'team/new'), { namespace: 'team/', mount: 'new/', path: 'team/new/' }],
  [FOLDER, unmounted('team/', 'kv/old'), { mount: 'kv/', name: 'old', mountId: 'own', path: 'team/kv/old/' }],
])('where nothing is mounted, %j goes to an engine that is to be enabled', (source, to, expected) => {
  expect(destinationAt(source, to)).toMatchObject({ engine: 2, ...expected });
});

test.each([
  [SECRET, inKv('kv/', 'own', ''), 'team/kv/ is a secrets engine'],
  [SECRET, unmounted('team/', 'kv2/db'), 'team/kv2/db is in no secrets engine'],
  [FOLDER, unmounted('', 'kv/app'), 'kv/app is in no secrets engine'],
  [ENGINE, unmounted('team/', ''), 'team is a namespace'],
  [ENGINE, unmounted('', 'team'), 'team is a namespace'],
  [ENGINE, unmounted('team/', 'identity/kv'), 'a path of OpenBao itself'],
  [SECRET, { namespace: '', mount: { path: 'cubbyhole/', type: 'cubbyhole' }, rest: 'a' }, 'type cubbyhole'],
])('%j cannot go to %j', (source, to, message) => {
  expect(() => destinationAt(source, to)).toThrow(message);
});

const secret = (name: string, data: FolderSecret['data'] = { v: 1 }): FolderSecret => ({
  name,
  metadata: {},
  data,
});
const folderWith = (fields: Partial<RecoveredFolder>): RecoveredFolder =>
  ({ ...FOLDER, secrets: [], fileOnly: [], deleted: [], unreadable: [], ...fields }) as RecoveredFolder;

test.each([
  ['app', []],
  ['app/new', []],
  ['apple', []],
  ['app/old', ['db']],
  ['app/gone', ['db']],
  ['', ['app/db']],
])('written to %j, these secrets would take the path of another: %j', (name, names) => {
  const secrets = ['db', 'old/db', 'app/db'].map((each) => secret(each));
  const folder = folderWith({ secrets, deleted: ['gone/db'] });
  expect(findCollisions(folder, FOLDER, { ...FOLDER, name })).toEqual(names);
});

test('the version of the destination decides which secrets can be written', () => {
  const plain = secret('a');
  const error = secret('b', { error: 1 });
  const empty = secret('c', {});
  const tab = secret('\t');
  const of2 = folderWith({ secrets: [plain, error, empty], fileOnly: [tab], unreadable: ['damaged', '\t'] });
  const of1 = fitTo(of2, 1);
  expect(of1).toMatchObject({ secrets: [plain], unreadable: ['damaged', 'b', 'c', '\t'] });
  expect(fitTo({ ...of1, engine: 1 }, 2)).toEqual({ ...of2, engine: 1 });
});

test.each([
  [{}, 'For secrets without keys, give --to an engine of version 2.'],
  [{ error: 1 }, 'To get their values, add --file.'],
])('a secret with the values %j is passed over in KV version 1, and the hint has a way to get it', (data, hint) => {
  const folder = fitTo(folderWith({ secrets: [secret('a', data)] }), 1);
  expect(unreadableFailure(folder, { isFile: false }, () => true)).toMatchObject({ exitCode: 15, hint });
});
