import { describe, expect, test } from '@jest/globals';
import { type OpenedBackup, UnreadableEntry, type Values } from '../../../archive/opened-backup.ts';
import { writeItems } from '../../items/write.ts';
import type { Item, ItemKind, ItemSource, ItemTarget } from '../kind.ts';
import { appRole } from './approle.ts';
import { jwtRole, kubernetesRole } from './role.ts';

const PLACE = { namespace: '', mount: 'auth/method/' };

/** A role that is undefined is damaged. */
function stored(roles: Readonly<Record<string, object | undefined>>): ItemSource {
  const read = (key: string): Promise<Buffer> => {
    const role = roles[key.slice('role/'.length)];
    return role ? Promise.resolve(Buffer.from(JSON.stringify(role))) : Promise.reject(new UnreadableEntry('damaged'));
  };
  const keys = Object.keys(roles).map((name) => `role/${name}`);
  return { ...PLACE, backup: {} as OpenedBackup, storage: { keys, read } };
}

/** A server that returns these bodies by their paths below `role/`, whatever is written. It records the writes. */
function serving(bodies: Readonly<Record<string, Values>>): ItemTarget & { readonly writes: unknown[] } {
  const writes: unknown[] = [];
  const request: ItemTarget['live']['node']['request'] = (method, path, options) => {
    if (method === 'POST') writes.push(options?.body);
    const data = bodies[path.slice('auth/method/role/'.length)];
    return Promise.resolve(data && { data });
  };
  const live = {
    node: { request, address: 'bao' },
    token: '',
    namespace: '',
    signal: new AbortController().signal,
  };
  return { ...PLACE, live, writes };
}

const web = (content: Values): Item<Values> => ({ name: 'web', content });

describe('the fields of a stored role', () => {
  test.each<[string, ItemKind<Values>, object, object]>([
    [
      'its HMAC key',
      appRole,
      { hmac_key: 'a', secret_id_prefix: '' },
      { hmac_key: 'b', secret_id_prefix: 'secret_id/' },
    ],
    [
      'a deprecated field',
      kubernetesRole,
      { ttl: 5, BoundCIDRs: ['::1'] },
      { token_ttl: 5, token_bound_cidrs: ['::1'] },
    ],
    ['null for an empty list', jwtRole, { oidc_scopes: null }, { oidc_scopes: [], added_later: false }],
    ['a default that an older server left out', jwtRole, { callback_mode: '' }, { callback_mode: 'client' }],
  ])('do not change with %s', async (_what, kind, one, other) => {
    const listed = await kind.list(stored({ one, other }));
    expect(listed.get('one')).toEqual(listed.get('other'));
  });

  test('have the names of the API, and a damaged role is still listed', async () => {
    const role = { role_id: 'id', policies: ['a'], secret_id_prefix: 'secret_id_local/' };
    expect(Object.fromEntries(await appRole.list(stored({ role, broken: undefined })))).toEqual({
      role: { role_id: 'id', token_policies: ['a'], local_secret_ids: true },
      broken: { damaged: true },
    });
  });
});

test('a role that was written with a deprecated field is the same as one without', async () => {
  const target = serving({ web: { token_policies: ['a'], bound_claims: {} } });
  const item = web({ policies: ['a'], token_policies: ['a'], bound_claims: null });
  expect(await jwtRole.compare(target, item)).toEqual({ state: 'same' });
});

test('a write resets what only the live role has, and fails if the role then reads differently', async () => {
  const target = serving({ web: { poll_interval: 7, callback_mode: 'device', bound_claims: { a: 'b' } } });
  const item = web({ bound_claims: null, oidc_scopes: null });
  const comparison = await jwtRole.compare(target, item);
  const planned = { ...item, kind: jwtRole, state: 'changed', willWrite: true, comparison, lacks: [] } as const;
  const { failed } = await writeItems(target.live, {
    destination: { ...PLACE, type: 'auth/jwt', action: 'keep' },
    wanted: [planned],
    log: () => undefined,
  });
  expect(failed.get(planned)?.message).toMatch(/but it differs .*bound_claims.*callback_mode.*poll_interval/);
  expect(target.writes).toEqual([
    {
      poll_interval: 0,
      callback_mode: 'client',
      bound_claims: {},
      role_type: 'jwt',
      bound_claims_type: 'string',
    },
  ]);
});

describe('the role ID', () => {
  const copy = { name: 'copy', nameInBackup: 'web', content: { role_id: 'old-id', token_ttl: 5 } };

  test('makes a role changed, and is not shown', async () => {
    const target = serving({ web: { token_ttl: 9 }, 'web/role-id': { role_id: 'new-id' } });
    expect(await appRole.compare(target, web(copy.content))).toMatchObject({
      state: 'changed',
      details: ['role_id: differs (not shown)', 'token_ttl: 9 now, 5 in the backup'],
    });
  });

  test('of a copy is its own while the original has that of the backup, also in a second run', async () => {
    const target = serving({
      'web/role-id': { role_id: 'old-id' },
      copy: { token_ttl: 5 },
      'copy/role-id': { role_id: 'own' },
    });
    await appRole.write(target, copy, { state: 'missing' });
    expect(target.writes).toEqual([{ token_ttl: 5 }]);
    expect(await appRole.compare(target, copy)).toEqual({ state: 'same' });
  });

  test('goes to a copy whose original is gone, in the same request as the role', async () => {
    const target = serving({ copy: { token_ttl: 5 }, 'copy/role-id': { role_id: 'old-id' } });
    await appRole.write(target, copy, { state: 'missing' });
    expect(target.writes).toEqual([copy.content]);
  });
});
