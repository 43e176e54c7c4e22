/** The table of situations. integration/recover/ways-back.test.ts runs their first commands on real servers. */
import { expect, test } from '@jest/globals';
import type { Loss, LostMount, PlaceState } from '../api/named-loss.ts';
import { type Audience, KUBERNETES, render } from '../base/words.ts';
import { type Servers, waysBack } from './choose.ts';
import { commandOfWay, describeWaysBack, listWaysBack, type WaySource } from './describe.ts';

const MACHINE: Audience = { ...KUBERNETES, place: 'machine' };
const mountOf = (mount: string, type: string, namespace = '') => {
  return (state: PlaceState): LostMount => ({ namespace, mount, type, state, engine: 2 });
};
const kv = mountOf('kv/', 'kv');
const transit = mountOf('transit/', 'transit');
const database = mountOf('db/', 'database');
const appRole = mountOf('auth/approle/', 'auth/approle');
const teamKv = mountOf('kv/', 'kv', 'team/');

const secret = (state: PlaceState): Loss => ({ kind: 'secret', path: 'kv/a', within: kv(state) });
const key = (state: PlaceState): Loss => ({ kind: 'item', path: 'transit/keys/k', within: transit(state) });
const role = (state: PlaceState): Loss => ({ kind: 'item', path: 'auth/approle/role/r', within: appRole(state) });
const databaseRole = (state: PlaceState): Loss => ({ kind: 'stored', path: 'db/roles/r', within: database(state) });
const inTeam = (state: 'gone' | 'replaced'): Loss => ({
  kind: 'folder',
  path: 'team/kv/',
  within: teamKv('gone'),
  lostNamespace: { path: 'team/', state },
});
const POLICY: Loss = { kind: 'item', path: 'sys/policies/acl/p' };

function commandsFor(loss: Loss, servers: Servers = {}, source: WaySource = {}, reader = MACHINE): string[] {
  return waysBack(loss, servers).map((way) =>
    way.command === undefined
      ? way.cost
      : render(commandOfWay(way, { backup: 'ID', ...source }), reader).replace(/backup-executor |kubectl openbao /, ''),
  );
}

const WHOLE = 'restore ID';

test.each<[string, Loss, string[]]>([
  ['an alarm', { kind: 'unnamed', path: '' }, ['compare ID live']],
  ['the data of another cluster', { kind: 'cluster', path: '' }, ['compare ID live', WHOLE]],
  ['a secret', secret('exists'), ['recover kv/a --to=kv/a --backup=ID', 'restore ID --reset=kv/', WHOLE]],
  [
    'a secret of a lost engine',
    secret('gone'),
    [
      'restore ID --only=kv/',
      'recover kv/ --recursive --backup=ID',
      'bao secrets enable -path=kv/ -version=2 kv && recover kv/a --to=kv/a --backup=ID',
      WHOLE,
    ],
  ],
  [
    'a secret of an engine that was enabled again',
    secret('replaced'),
    ['recover kv/a --to=kv/a --backup=ID', 'bao secrets move -namespace=/ kv/ kv-new/ && restore ID --only=kv/', WHOLE],
  ],
  [
    'an earlier version of a secret',
    { ...secret('exists'), kind: 'secret-version', version: 2 },
    ['recover kv/a --secret-version=2 --file=NEW-FILE --backup=ID', 'restore ID --reset=kv/', WHOLE],
  ],
  ['a key', key('exists'), ['recover transit/keys/k --backup=ID', 'restore ID --reset=transit/', WHOLE]],
  ['a key of a lost engine', key('gone'), ['restore ID --only=transit/', 'recover transit/keys/k --backup=ID', WHOLE]],
  [
    'later versions of a key',
    { ...key('exists'), kind: 'key-versions' },
    ['recover transit/keys/k --to=transit/keys/k-recovered --backup=ID', 'restore ID --reset=transit/', WHOLE],
  ],
  ['a policy', POLICY, ['recover sys/policies/acl/p --backup=ID', WHOLE]],
  ['a changed policy', { ...POLICY, isChanged: true }, ['recover sys/policies/acl/p --overwrite --backup=ID', WHOLE]],
  [
    'a role of a lost auth method',
    role('gone'),
    [
      'restore ID --only=auth/approle/',
      'bao auth enable -path=approle approle && recover auth/approle/role/r --backup=ID',
      WHOLE,
    ],
  ],
  [
    'a role of an auth method that was enabled again',
    role('replaced'),
    [
      'bao auth move -namespace=/ auth/approle/ auth/approle-new/ && restore ID --only=auth/approle/',
      'recover auth/approle/role/r --backup=ID',
      WHOLE,
    ],
  ],
  ['a database role', databaseRole('exists'), ['by-hand', 'restore ID --reset=db/', WHOLE]],
  ['a database role, with no server to ask', databaseRole('unknown'), ['by-hand', 'restore ID --reset=db/', WHOLE]],
  ['a role of a lost database engine', databaseRole('gone'), ['restore ID --only=db/', WHOLE]],
  ['identities', { kind: 'single', path: 'identity/' }, ['restore ID --only=identity/', WHOLE]],
  ['a quota', { kind: 'setting', path: 'sys/quotas/rate-limit/q' }, ['by-hand', WHOLE]],
  [
    'an engine of a lost namespace',
    inTeam('gone'),
    [
      'restore ID --only=team/',
      'bao namespace create -namespace=/ team && recover team/kv/ --recursive --backup=ID',
      WHOLE,
    ],
  ],
  [
    'an engine of a namespace that was created again',
    inTeam('replaced'),
    ['recover team/kv/ --recursive --backup=ID', 'restore ID --only=team/', WHOLE],
  ],
])('WAYS-1: the ways back for %s', (_situation, loss, commands) => {
  expect(commandsFor(loss)).toEqual(commands);
});

test('a backup of another cluster gets no partial restore', () => {
  expect(commandsFor(role('gone'), { isForeignBackup: true })).toEqual([
    expect.stringMatching(/^bao auth enable/),
    WHOLE,
  ]);
  expect(commandsFor(databaseRole('gone'), { isForeignBackup: true })).toEqual([WHOLE]);
});

test('Vault gets its own program', () => {
  expect(commandsFor(role('replaced'), { product: 'vault' })[0]).toMatch(/^vault auth move /);
});

test('the plugin gets the Secret that external servers need, and asks for unseal keys itself', () => {
  const first = (servers: Servers) => commandsFor(databaseRole('gone'), servers, { cluster: 'bao' }, KUBERNETES);
  expect(first({})[0]).toBe('restore bao --backup=ID --only=db/ --wait');
  expect(first({ isExternal: true, isShamir: true })).toEqual([
    'restore bao --backup=ID --only=db/ --token-secret=TOKEN-SECRET --wait',
    'restore bao --backup=ID --token-secret=TOKEN-SECRET',
  ]);
});

test("paths are relative to the user's namespace, unless they are not inside it", () => {
  const [only, copy] = commandsFor(inTeam('gone'), {}, { userNamespace: 'team/' });
  expect(only).toBe('BAO_NAMESPACE=/ restore ID --only=team/');
  expect(copy).toMatch(/ && recover kv\/ --recursive/);
  expect(commandsFor(POLICY, {}, { userNamespace: 'team/' })[0]).toMatch(/^BAO_NAMESPACE=\/ recover sys\//);
});

test('advice that names a mount which still exists says that all of it goes back, after the lossless way', () => {
  expect(render(describeWaysBack(databaseRole('exists'), {}, { before: 'TIME' }), MACHINE)).toMatch(
    /^Create it again by hand, .*\nOr put ALL of db\/ back .*passwords .*:\n {2}backup-executor restore --before=TIME --reset=db\/$/,
  );
});

test('losses of several kinds get the cheapest commands first, and one partial restore for all that is gone', () => {
  const list = (losses: Loss[]) =>
    listWaysBack(losses, {}, { backup: 'ID' })
      .map((line) => render(line, MACHINE))
      .filter((line) => line.startsWith(' '));
  expect(list([role('gone'), databaseRole('exists'), secret('gone'), POLICY, role('gone')])).toEqual([
    '  backup-executor recover sys/policies/acl/p --backup=ID',
    '  backup-executor restore ID --only=auth/approle/ --only=kv/',
    '  backup-executor restore ID --reset=db/',
  ]);
  const many = Array.from({ length: 11 }, (_, index): Loss => ({ kind: 'single', path: `team-${index}/` }));
  expect(list(many)).toEqual(['  backup-executor restore ID --only-missing']);
});
