import { expect, test } from '@jest/globals';
import { describeFinding } from '../../../api/describe-finding.ts';
import { type CannedResponse, ReplayServer } from '../../../openbao/testing/replay-server.ts';
import type { CheckFinding } from './finding.ts';
import { checkServer } from './server.ts';

const SNAPSHOT = 'sys/storage/raft/snapshot';
const DENIED = { status: 403, body: { errors: ['permission denied'] } };
const SENDS = { headers: { 'content-type': 'application/gzip' }, body: 'the first bytes' };
const granting = (...capabilities: string[]) => ({
  'sys/capabilities-self': { body: { data: { capabilities } } },
});

/** Checks a server that denies all but its state, the list of mounts, and `allowed`. */
async function check(
  allowed: Readonly<Record<string, CannedResponse>>,
  { token = 's.token', seal = 'static' } = {},
): Promise<Partial<Record<CheckFinding['check'], CheckFinding>> & { readonly paths: string[] }> {
  const responses: Record<string, CannedResponse> = {
    'sys/health': { body: { initialized: true, version: '2.4.0', cluster_id: 'one' } },
    'sys/leader': { body: { ha_enabled: true, is_self: true, raft_applied_index: 7 } },
    'sys/seal-status': { body: { type: seal, version: '2.4.0', storage_type: 'raft' } },
    'sys/internal/ui/mounts': { body: { data: { secret: { 'sys/': {} } } } },
    ...allowed,
  };
  const paths: string[] = [];
  await using server = await ReplayServer.start((_method, path) => {
    paths.push(path);
    return responses[path] ?? DENIED;
  });
  const cluster = { addresses: [server.address], timeout: 5_000 };
  const { findings } = await checkServer(cluster, () => ({ kind: 'token', token }), AbortSignal.timeout(60_000));
  return { ...Object.fromEntries(findings.map((each) => [each.check, each])), paths };
}

test('a token that may only read snapshots passes, and so does that of an agent', async () => {
  expect(await check({ [SNAPSHOT]: SENDS })).toMatchObject({
    login: { ok: true, description: expect.stringContaining('its expiry is not checked') },
    snapshot: { ok: true, description: 'may be read: the server began to send one' },
  });
  expect(await check({ [SNAPSHOT]: SENDS }, { token: '' })).toMatchObject({
    login: { ok: true },
    snapshot: { ok: true },
  });
});

test('without a token and without an agent, the login fails', async () => {
  const anonymous = { 'sys/internal/ui/mounts': { body: { data: { secret: {} } } } };
  expect((await check(anonymous, { token: '' })).login?.failure?.message).toMatch(/^no login/);
});

test('a token that may not read snapshots fails, whether or not it may read its capabilities', async () => {
  for (const allowed of [{}, granting('deny')]) {
    expect((await check(allowed)).snapshot).toMatchObject({
      ok: false,
      failure: { code: 'server-forbidden', hint: expect.stringContaining(`path "${SNAPSHOT}"`) },
    });
  }
});

test('no snapshot is begun if the capabilities are known', async () => {
  const { snapshot, paths } = await check(granting('read'));
  expect(snapshot).toMatchObject({ ok: true, description: 'may be read' });
  expect(paths).not.toContain(SNAPSHOT);
});

test('a permission that cannot be found out is not checked, and is not shown as ok', async () => {
  const { snapshot } = await check({ [SNAPSHOT]: { status: 500, body: { errors: ['nothing new'] } } });
  expect(snapshot).toMatchObject({ ok: true, checked: false });
  expect(snapshot && describeFinding(snapshot, snapshot.description, undefined).join()).toMatch(
    /^skipped not checked: the token may not read its capabilities, .*nothing new$/,
  );
});

test('the seal is not checked with a token that is used up, and fails if it does not sign', async () => {
  const seal = 'transit';
  expect((await check(granting('read'), { seal })).seal).toMatchObject({ ok: true, checked: false });
  expect((await check({ [SNAPSHOT]: SENDS }, { seal })).seal).toMatchObject({ ok: false });
});
