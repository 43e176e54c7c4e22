import { expect, test } from '@jest/globals';
import { compareContents } from './compare.ts';
import type { Contents } from './contents.ts';
import { mountIn } from './items.ts';

interface Side {
  /** By their paths in the root namespace or in `team/`: the type and the UUID. */
  readonly mounts?: Readonly<Record<string, string>>;
  readonly secrets?: readonly string[];
  readonly entities?: Readonly<Record<string, string>>;
  readonly team?: string;
}

function contentsOf({ mounts = {}, secrets = [], entities = {}, team }: Side): Contents {
  const all = Object.entries({ 'identity/': 'identity i', ...mounts }).map(([path, what]) => {
    const namespace = path.startsWith('team/') ? 'team/' : '';
    const [type = '', uuid] = what.split(' ');
    return [path, mountIn(namespace, 'mounts', [path.slice(namespace.length), { type, uuid }])] as const;
  });
  const empty = ['secrets engines', 'auth methods', 'policies', 'password policies', 'histories', 'engineIds'];
  return {
    ...Object.fromEntries(
      [...empty, 'skipped', 'transitKeys', 'storedKeys', 'unrecoverable'].map((name) => [name, new Map()]),
    ),
    clusterId: 'c',
    unreadable: new Set(),
    mounts: new Map(all),
    secrets: new Map(secrets.map((path) => [path, ''])),
    items: new Map([['entities', new Map(Object.entries(entities))]]),
    namespaces: new Map(team === undefined ? [] : [['team/', '']]),
    namespaceIds: new Map(team === undefined ? [] : [['team/', team]]),
  } as unknown as Contents;
}

const lossesOf = (older: Side, newer: Side): string[] | undefined =>
  compareContents(contentsOf(older), contentsOf(newer)).losses.map(({ kind, path, within, lostNamespace }) =>
    [kind, path, within?.state, lostNamespace?.state].filter(Boolean).join(' '),
  );

const KV = { 'kv/': 'kv 1' };
const SECRETS = ['kv/app/a', 'kv/app/b/c', 'kv/other'];
const TEAM = { mounts: { 'team/kv/': 'kv 2' }, secrets: ['team/kv/a'], team: 't' };

test.each<[string, Side, Side, string[]]>([
  [
    'one secret',
    { mounts: KV, secrets: SECRETS },
    { mounts: KV, secrets: SECRETS.slice(1) },
    ['secret kv/app/a exists'],
  ],
  ['a folder', { mounts: KV, secrets: SECRETS }, { mounts: KV, secrets: ['kv/other'] }, ['folder kv/app/ exists']],
  ['an engine', { mounts: KV, secrets: SECRETS }, {}, ['folder kv/ gone']],
  ['a moved engine', { mounts: KV, secrets: ['kv/a'] }, { mounts: { 'new/': 'kv 1' }, secrets: ['new/a'] }, []],
  ['a recovered engine', { mounts: KV, secrets: ['kv/a'] }, { mounts: { 'kv/': 'kv 9' }, secrets: ['kv/a'] }, []],
  ['a replaced SSH CA', { mounts: { 'ssh/': 'ssh 1' } }, { mounts: { 'ssh/': 'ssh 2' } }, ['stored ssh/ replaced']],
  ['a namespace', TEAM, {}, ['single team/ gone']],
  ['a namespace that was created again', TEAM, { team: 'new' }, ['folder team/kv/ gone replaced']],
  ['an entity', { entities: { 'identity/entity/name/a': '1' } }, {}, ['single identity/']],
  [
    'a renamed entity',
    { entities: { 'identity/entity/name/a': '1' } },
    { entities: { 'identity/entity/name/b': '1' } },
    [],
  ],
])('the losses for %s', (_what, older, newer, losses) => {
  expect(lossesOf(older, newer)).toEqual(losses);
});
