import { expect, test } from '@jest/globals';
import type { RecoveredSecret } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { refused } from '../../openbao/refusal.ts';
import { liveLocation } from '../live/mounts.ts';
import { readPermissions } from '../live/permissions.ts';
import type { LiveServer } from '../live/server.ts';
import { readCurrent, writeBack } from './live-secret.ts';

const SECRET: RecoveredSecret = {
  path: 'team/secret/app/db',
  namespace: 'team/',
  mount: 'secret/',
  engine: 2,
  name: 'app/db',
  metadata: {},
  damaged: [],
  backup: 'k.snap',
  made: '2026-12-18T03:00:00.000Z',
  versions: [{ version: 2, deleted: false, data: { password: 'two' } }],
};
const [VERSION] = SECRET.versions as [RecoveredSecret['versions'][number]];

/** An OpenBao with fixed responses, which records writes. A Failure is thrown. `THEN` is for a GET after a write. */
function serverWith(responses: Readonly<Record<string, unknown>>): LiveServer & { readonly writes: unknown[] } {
  const writes: unknown[] = [];
  const request: LiveServer['node']['request'] = (method, path, options) => {
    const response = (writes.length > 0 && responses[`THEN ${path}`]) || responses[`${method} ${path}`];
    if (response instanceof Failure) return Promise.reject(response);
    if (method === 'POST') writes.push({ path, body: options?.body });
    return Promise.resolve(response);
  };
  return {
    writes,
    token: 't',
    namespace: '',
    signal: new AbortController().signal,
    node: { request, address: 'http://localhost' },
  };
}

const ENGINE = {
  'GET team/sys/internal/ui/mounts/secret/app/db': { data: { path: 'secret/', options: { version: '2' } } },
};
const forbidden = new Failure('server-forbidden', 'permission denied');

test.each([
  [['read', 'update'], true],
  [['root'], true],
  [['update', 'list'], false],
  [['deny'], false],
])('a token with the capabilities %j may see the secret: %j', async (capabilities, may) => {
  const live = serverWith({
    'GET auth/token/lookup-self': { data: { namespace_path: 'team/' } },
    'POST team/sys/capabilities-self': { data: { capabilities } },
  });
  const allowed = (await readPermissions(live)).requireRead('team/secret/data/app/db', SECRET.path).then(
    () => true,
    (error: unknown) => (error as Failure).code !== 'server-forbidden',
  );
  expect(await allowed).toBe(may);
  expect(live.writes.at(-1)).toEqual({
    path: 'team/sys/capabilities-self',
    body: { paths: ['secret/data/app/db'] },
  });
});

test('a version is written only over the one that was shown', async () => {
  const path = 'team/secret/data/app/db';
  const now = { data: { data: { password: 'five' }, metadata: { version: 5 } } };
  const live = serverWith({
    ...ENGINE,
    [`GET ${path}`]: now,
    [`THEN ${path}`]: { data: { data: VERSION.data, metadata: { version: 6 } } },
  });
  const shown = await readCurrent(live, SECRET);
  expect(shown).toEqual({ version: 5, data: { password: 'five' } });
  expect(await writeBack(live, SECRET, VERSION, shown)).toBe(6);
  expect(live.writes).toEqual([{ path, body: { options: { cas: 5 }, data: { password: 'two' } } }]);

  const refusal = refused({
    server: 'https://bao',
    method: 'POST',
    path,
    status: 400,
    body: '{"errors":["check-and-set parameter did not match the current version"]}',
  });
  await expect(
    writeBack(serverWith({ [`GET ${path}`]: now, [`POST ${path}`]: refusal }), SECRET, VERSION, shown),
  ).rejects.toMatchObject({
    message: `${SECRET.path}: was changed in the meantime, and nothing was written`,
  });
});

test('the version of a deleted secret comes from the body of the 404', async () => {
  const read = 'GET team/secret/data/app/db';
  const deleted = serverWith({ ...ENGINE, [read]: { data: { data: null, metadata: { version: 4 } } } });
  expect(await readCurrent(deleted, SECRET)).toEqual({ version: 4, data: undefined });
  const absent = serverWith({ ...ENGINE, [read]: { errors: [] } });
  expect(await readCurrent(absent, SECRET)).toEqual({ version: 0, data: undefined });
});

test('a secret of an engine without versions is written only if it is as it was shown', async () => {
  const secret: RecoveredSecret = { ...SECRET, engine: 1 };
  const engine = {
    'GET team/sys/internal/ui/mounts/secret/app/db': { data: { path: 'secret/', options: {} } },
  };
  const live = serverWith({
    ...engine,
    'GET team/secret/app/db': { data: { password: 'now' } },
    'THEN team/secret/app/db': { data: VERSION.data },
  });
  await expect(writeBack(live, secret, VERSION, { data: undefined })).rejects.toThrow('was changed');
  expect(live.writes).toEqual([]);
  await writeBack(live, secret, VERSION, { data: { password: 'now' } });
  expect(live.writes).toEqual([{ path: 'team/secret/app/db', body: { password: 'two' } }]);
});

test('an engine that is gone, or has another version, is refused', async () => {
  const path = 'GET team/sys/internal/ui/mounts/secret/app/db';
  await expect(readCurrent(serverWith({ [path]: forbidden }), SECRET)).rejects.toMatchObject({
    place: { namespace: 'team/', mount: 'secret/' },
  });
  const other = { [path]: { data: { path: 'secret/', options: { version: '1' } } } };
  await expect(readCurrent(serverWith(other), SECRET)).rejects.toThrow('another version of the KV engine');
});

const LIST_MOUNTS = 'GET team/sys/internal/ui/mounts';
const mountedAt = (path: string) => ({
  [LIST_MOUNTS]: { data: { secret: { [path]: { uuid: 'id', options: { version: '2' } } } } },
});

test.each([
  ['upgraded', mountedAt('secret/'), { mount: 'secret/', engine: 2 }],
  ['moved', mountedAt('apps/'), { mount: 'apps/', engine: 2 }],
  ['replaced', ENGINE, { mount: 'secret/', engine: 2 }],
  ['deleted', {}, { mount: 'secret/', engine: 1 }],
  ['sealed', { [LIST_MOUNTS]: new Failure('server-sealed', 'sealed') }, { mount: 'secret/', engine: 1 }],
])('the live location of a secret whose engine was %s since the backup', async (_what, responses, location) => {
  const found = await liveLocation(serverWith(responses), { ...SECRET, engine: 1, mountId: 'id' });
  expect(found).toMatchObject({ namespace: 'team/', name: 'app/db', ...location });
});
