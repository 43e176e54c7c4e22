import { Readable } from 'node:stream';
import { describe, expect, test } from '@jest/globals';
import type { PartialSelection } from '../../api/partial-restore.ts';
import { field } from '../../archive/testing/entries.ts';
import { Namespace } from '../../reader/testing/namespace.ts';
import type { Storage } from '../../reader/testing/storage.ts';
import { IDENTITY, identityFolderIn, type TestIdentities, withIdentities } from '../testing/identities.ts';
import { clusterToMerge, mergeOf } from '../testing/merging.ts';
import { findLeftBehind } from './left-behind.ts';
import { inventoryAfter } from './merged-inventory.ts';
import { findLostReferences } from './references.ts';

const { alias, entityName, groupName, member, parent, disabled } = IDENTITY;
const [E, G, P] = ['e', 'a', 'b'].map((digit) => `${digit.repeat(8)}-0000-0000-0000-000000000000`) as [
  string,
  string,
  string,
];
const ENFORCEMENT = 'sys/login-mfa/enforcement/1';
const DENY = 'path "kv/*" { capabilities = ["deny"] }';

/** Only the backup has `auth/people/`. */
function scene() {
  const root = clusterToMerge();
  const live = root.storage.clone();
  const { uuid } = root.mount('auth', 'people/', 'userpass', { accessor: 'accessor' });
  return { folder: `auth/${uuid}/`, root, backup: root.storage, live, liveRoot: new Namespace(live) };
}

async function account(
  backup: Storage,
  live: Storage,
  selection: Partial<PartialSelection> = { only: ['auth/people'] },
) {
  const plan = await mergeOf(backup, live, selection);
  const merged = inventoryAfter(plan);
  const request = { selection: { only: [], except: [], onlyMissing: false }, now: new Date(0) };
  const references = await findLostReferences(plan, merged, () => Readable.from([backup.snapshot()]));
  return { ...findLeftBehind(plan, merged, request), references };
}

describe("an entry of the server's own that the cluster lacks", () => {
  test.each([
    ['sys/external-keys/a/b', { path: 'sys/external-keys/', reason: 'UnknownEntries', count: 1 }],
    ['core/plugin-runtime-catalog/a', { path: 'core/plugin-runtime-catalog/', reason: 'UnknownEntries' }],
    ['sys/config/cors', { path: 'sys/config/cors', reason: 'SettingDiffers' }],
    ['IDENTITY/oidc_tokens/config/', { path: 'identity/oidc/config', reason: 'SettingDiffers' }],
    ['IDENTITY/scim/client', { path: 'identity/', reason: 'UnknownEntries', count: 1 }],
    ['sys/quotas/rate-limit/q', { path: 'sys/quotas/rate-limit/q', reason: 'NotRestorable' }],
  ])('is named, whatever was asked for: %s', async (key, named) => {
    const { backup, live } = scene();
    backup.put(key.replace('IDENTITY/', identityFolderIn(backup)), '{}');
    expect((await account(backup, live)).skipped).toMatchObject([named]);
  });

  test('is not named if it does not matter, or comes back with its namespace', async () => {
    const { root, backup, live } = scene();
    for (const key of ['sys/token/id/a', 'sys/expire/id/a', 'core/leader/a', 'sys/counters/a']) backup.put(key, '{}');
    backup.put(`${root.child('team').prefix}sys/external-keys/a`, '{}');
    expect(await account(backup, live, { onlyMissing: true })).toEqual({
      stillMissing: [],
      skipped: [],
      references: [],
    });
  });

  test('is named if it is a setting with another value', async () => {
    const { backup, live } = scene();
    backup.put('sys/config/cors', '{"enabled":1}');
    live.put('sys/config/cors', '{"enabled":0}');
    expect((await account(backup, live)).skipped).toMatchObject([{ reason: 'SettingDiffers' }]);
  });
});

describe('what named a returning ID', () => {
  const reference = (path: string, isGone: boolean, restricts: boolean, to = 'auth/people/') => ({
    path,
    to,
    isGone,
    restricts,
  });

  test('restricts if it is an enforcement or a rule that denies', async () => {
    const { root, backup, live, liveRoot } = scene();
    const rule = (id: string, capability: string) => `path "kv/{{${id}}}" { capabilities = ["${capability}"] }`;
    for (const [namespace, id] of [
      [root, 'accessor'],
      [liveRoot, 'new'],
    ] as const) {
      namespace.storage.put(ENFORCEMENT, Buffer.concat([field(1, 'all'), field(4, id)]));
      namespace.policy('denies', rule(id, 'deny'));
      namespace.policy('grants', `${rule(id, 'read')}\n${DENY}`);
      namespace.policy('stays', rule('accessor', 'deny'));
    }
    backup.put('sys/quotas/rate-limit/q', '{"namespace_path":"root","mount_path":"auth/people/"}');
    expect((await account(backup, live)).references).toEqual([
      reference('sys/policies/acl/denies', false, true),
      reference('sys/policies/acl/grants', false, false),
      reference('identity/mfa/login-enforcement/all', false, true),
      reference('sys/quotas/rate-limit/q', true, false),
    ]);
  });

  const entity = (...fields: Buffer[]) => ({ [E]: [entityName('app'), alias('x', E, 'app'), ...fields] });
  const denying = [groupName('denied'), field(3, 'deny')];
  test.each<[string, TestIdentities, boolean]>([
    ['has no restriction', { Entity: entity() }, false],
    ['is disabled', { Entity: entity(disabled) }, true],
    ['has a policy that denies', { Entity: entity(field(8, 'deny')) }, true],
    ['is below a group that denies', { Entity: entity(), Group: { [G]: [member(E), parent(P)], [P]: denying } }, true],
  ])('is a lost entity that %s', async (_name, identities, restricts) => {
    const { root, backup, live } = scene();
    root.policy('deny', DENY);
    const sides = [withIdentities(backup, identities), live] as const;
    expect((await account(...sides)).references).toEqual(
      restricts ? [reference('identity/entity/name/app', true, true)] : [],
    );
    expect((await account(...sides, { onlyMissing: true })).references).toEqual([]);
  });

  test.each([
    ['identity/group/name/denied', ['inner']],
    ['sys/policies/acl/deny', ['inner', 'denied']],
  ])('is left out, while an identity needs it: %s', async (path, groups) => {
    const { root, backup, live } = scene();
    root.policy('deny', DENY);
    const full = withIdentities(backup, { Group: { [G]: [groupName('inner'), parent(P)], [P]: denying } });
    const { references } = await account(full, live, { onlyMissing: true, except: [path] });
    expect(references).toEqual(groups.map((name) => reference(path, true, true, `identity/group/name/${name}`)));
  });

  test.each([
    ['{"token_policies":["read","deny"]}', true],
    ['{"value":"read, Deny"}', true],
    ['{"token_policies":["read","deny-all"]}', false],
  ])('is a lost policy that denies, if a returning user names it: %s', async (user, isNamed) => {
    const { root, folder, backup, live } = scene();
    root.policy('deny', DENY);
    root.policy('read', 'path "kv/*" { capabilities = ["read"] }');
    backup.put(`${folder}user/anna`, user);
    expect((await account(backup, live)).references).toEqual(
      isNamed ? [reference('sys/policies/acl/deny', true, true)] : [],
    );
    expect((await account(backup, live, { only: ['auth/people', 'sys/policies/acl/deny'] })).references).toEqual([]);
  });

  test.each([
    ['approval', 'path "kv/pay" { capabilities = ["read"], control_group = { ttl = "1h" } }', 'approval', true],
    ['broken', 'path "kv/pay" {', 'broken', true],
    ['narrow', 'path "kv/pay" { capabilities = ["list"] }', 'narrow,read', true],
    ['narrow', 'path "kv/pay" { capabilities = ["list"] }', 'narrow', false],
  ])('is the lost policy %s, %s, of a user with %s: %s', async (name, text, held, restricts) => {
    const { root, folder, backup, live, liveRoot } = scene();
    root.policy(name, text);
    for (const each of [root, liveRoot]) each.policy('read', 'path "kv/*" { capabilities = ["read"] }');
    backup.put(`${folder}user/anna`, JSON.stringify({ token_policies: held.split(',') }));
    expect((await account(backup, live)).references).toEqual(
      restricts ? [reference(`sys/policies/acl/${name}`, true, true)] : [],
    );
  });

  test.each<[string, TestIdentities]>([
    ['identity/group/name/denied', { Entity: entity() }],
    ['sys/policies/acl/deny', { Entity: entity(), Group: { [G]: [...denying, member(E)] } }],
  ])('is above an entity that has stayed, and gets its login back: %s', async (path, left) => {
    const { root, backup, live, liveRoot } = scene();
    for (const namespace of path.startsWith('identity') ? [root, liveRoot] : [root]) namespace.policy('deny', DENY);
    const full = withIdentities(backup, { Entity: entity(), Group: { [G]: [...denying, member(E)] } });
    expect((await account(full, withIdentities(live, left))).references).toEqual([reference(path, true, true)]);
  });
});
