/** A write counts only once it was read back, whatever a proxy or a policy does to the requests. */
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { Failure } from '../../src/base/failure.ts';
import { type Fault, FaultProxy, type SeenRequest } from '../faults/proxy.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { PkiEngine } from './pki-engine.ts';
import { backUp, ends, helpersFor, type Programs } from './programs.ts';

const folder = shared(() => Folder.start());
const server = shared(() => OracleServer.start({ program: 'bao', seal: 'shamir' }));
const proxy = shared(() => FaultProxy.start(server().access.container.address));
const { enable, fill, read, remove, tokenWith, valueAt } = helpersFor(server);

const NOTHING = { status: 200 };
/** What OpenBao 2.7 answers for a path with a control group. */
const HELD_BACK = {
  status: 200,
  body: JSON.stringify({ data: null, wrap_info: { token: 's.wrap', accessor: 'acc-7' } }),
};
const CLAIM = /: [1-9][\w ]*(?<! not) written|is back/;

/** Each has its command, the path at which it is read, the path of its write, and how it is lost. */
const SUBJECTS = [
  ['one/db --to=one/db', 'one/db', 'one/db', 'one/db'],
  ['two/app/ --recursive', 'two/data/app/db', 'two/data/app/db', 'two/metadata/app/db'],
  ['sys/policies/acl/app', 'sys/policies/acl/app', 'sys/policies/acl/app', 'sys/policies/acl/app'],
  ['transit/keys/app', 'transit/keys/app', 'transit/restore/app', 'transit/keys/app'],
] as const;

let programs: Programs;
const recover = (line: string, env = {}) =>
  programs.executor(`recover ${line} --yes`, { BAO_ADDR: proxy().address, ...env });
const isTo = (method: string, path: string) => (seen: SeenRequest) =>
  seen.method === method && seen.path === `/v1/${path}`;

beforeAll(async () => {
  await enable('one', 1);
  await server().write('one/db', { v: 'old' });
  await fill('two', ['app/db', ...'abcdef'.split('').map((name) => `many/${name}`)]);
  await server().write('sys/policies/acl/app', { policy: 'path "a" { capabilities = ["read"] }' });
  await server().write('sys/mounts/transit', { type: 'transit' });
  await server().write('transit/keys/app');
  await server().write('transit/keys/app/config', { deletion_allowed: true });
  const engine = await PkiEngine.enable(server(), 'pki');
  for (const name of ['a', 'b', 'c']) await engine.root(name);
  await engine.write('issuer/a', { issuer_name: 'a', crl_distribution_points: ['https://example.com/a.crl'] });
  // Older servers ignore it.
  await engine.request('PATCH', 'issuer/a', { delta_crl_distribution_points: ['https://example.com/delta.crl'] });
  programs = await backUp(server(), folder());
});

beforeEach(() => proxy().heal());

describe.each(SUBJECTS)('recover %s', (line, readAt, writtenAt, deletedAt) => {
  beforeEach(async () => {
    if ((await read(readAt)) !== undefined) await remove(deletedAt);
  });

  test.each<[string, Fault['respondWith'], RegExp]>([
    ['a proxy answers with nothing', NOTHING, /the write was accepted, but it is missing/],
    ['it awaits approval', HELD_BACK, /was not carried out, and awaits approval \(accessor acc-7\)/],
  ])('CHECKED-1: a write does not count if %s', async (_what, respondWith, message) => {
    proxy().inject({ when: isTo('POST', writtenAt), ...(respondWith && { respondWith }) });

    const run = await recover(line);

    expect(run).toMatchObject(ends(15, message));
    expect(run.output).not.toMatch(CLAIM);
    expect(run.output).not.toContain('s.wrap');
    expect(await read(readAt)).toBeUndefined();
  });

  test('CHECKED-1: a write that the token may not read back is not checked', async () => {
    const hasWritten = () => proxy().requests.slice(earlier).some(isTo('POST', writtenAt));
    const earlier = proxy().requests.length;
    const respondWith = { status: 403, body: '{"errors":["permission denied"]}' };
    proxy().inject({ when: (seen) => isTo('GET', readAt)(seen) && hasWritten(), respondWith });

    const run = await recover(line);

    expect(run).toMatchObject(ends(14, /may have been made, but it could not be read back/));
    expect(run.output).not.toMatch(CLAIM);
    expect(run.output).not.toMatch(/nothing was written|not written/);
    expect(await read(readAt)).toBeDefined();
  });

  test('CHECKED-1: a token that may write but not read writes nothing', async () => {
    const token = await tokenWith('blind', { [writtenAt]: ['create', 'update'] });

    expect(await recover(line, { BAO_TOKEN: token })).toMatchObject({ exit: 14 });
    expect(await read(readAt)).toBeUndefined();
  });

  test('CHECKED-1: a write whose response is lost counts, since it is there', async () => {
    const afterRequest = (method: string, path: string): void => {
      if (method === 'POST' && path === writtenAt) throw new Failure('server-unreachable', 'connection reset');
    };
    const [path = '', flag] = line.split(' ');

    const run = await programs.plugin(path, { recursive: flag === '--recursive', afterRequest });

    expect(run).toMatchObject(ends(0, CLAIM));
    expect(await read(readAt)).toBeDefined();
  });
});

test.each([NOTHING, HELD_BACK])('CHECKED-2: only a 404 means that a secret is missing: %j', async (respondWith) => {
  await server().write('one/db', { v: 'newer' });
  proxy().inject({ when: isTo('GET', 'one/db'), respondWith });

  expect(await recover('one/ --recursive')).toMatchObject({ exit: 15 });
  expect(await valueAt('one/db')).toBe('newer');
});

test('CHECKED-2: a policy that cuts listings makes no secret and no issuer look missing', async () => {
  const paths = ['two/*', 'pki/*'].map(
    (glob) => `path "${glob}" { capabilities = ["create", "read", "update", "list"]\n pagination_limit = 2 }`,
  );
  await server().write('sys/policies/acl/paged', { policy: paths.join('\n') });
  const made = await server().write<{ auth: { client_token: string } }>('auth/token/create', { policies: ['paged'] });
  const env = { BAO_TOKEN: made.auth.client_token, BAO_ADDR: server().access.container.address };
  await remove('two/metadata/many/a');

  expect(await recover('two/many/ --recursive', env)).toMatchObject(
    ends(0, /1 missing, to be written: a\n +5 the same/),
  );
  expect(await recover('pki/ --recursive', env)).toMatchObject(ends(0, /3 issuers the same[^]*3 issuer keys the same/));
});

test('an issuer comes back with every field, also one that the server takes only in a PATCH', async () => {
  const before = await read('pki/issuer/a');
  await remove('sys/mounts/pki');

  expect(await programs.executor('recover pki/ --recursive --yes')).toMatchObject({ exit: 0 });
  expect(await read('pki/issuer/a')).toEqual({ ...before, issuer_id: expect.any(String), key_id: expect.any(String) });
});

test('a second run is not advised for a request that the server will refuse again', async () => {
  await remove('two/metadata/app/db');
  const refuse = (error: string): Fault => ({
    when: isTo('POST', 'two/data/app/db'),
    times: 1,
    respondWith: { status: 400, body: JSON.stringify({ errors: [error] }) },
  });
  // As OpenBao 2.6 words it.
  proxy().inject(refuse('refused JSON input due to high complexity: exceeded maximum number of strings'));
  proxy().inject(refuse('failed to parse'));

  const runs = [await recover('two/app/ --recursive'), await recover('two/app/ --recursive')];

  expect(runs).toMatchObject([ends(15, 'Raise max_request_json_strings'), ends(15, 'will refuse it again')]);
  for (const { output } of runs) expect(output).not.toMatch(/same command|command again/);
});
