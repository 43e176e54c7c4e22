import { expect, test } from '@jest/globals';
import { stallAfter } from '../faults/body-faults.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { jsonOf } from '../servers/openbao-client.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());

async function tokenWithOnly(policy: string): Promise<string> {
  const options = { policies: [policy], no_default_policy: true };
  const made = jsonOf(await openbao().request('POST', 'auth/token/create', options), 'a token');
  return (made as { auth: { client_token: string } }).auth.client_token;
}

test('CHECK-1: without the policy default, check passes the logins that backup succeeds with, and fails the others', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await openbao().write('sys/policies/acl/other', { policy: 'path "secret/*" { capabilities = ["read"] }' });
  await openbao().write('auth/jwt/role/backup', {
    role_type: 'jwt',
    token_no_default_policy: true,
    token_num_uses: 1,
  });
  const may = await tokenWithOnly('backup');
  const mayNot = await tokenWithOnly('other');
  // Without a token, the harness logs in at that role.
  for (const login of [{ token: may }, {}]) {
    expect(await harness.run(['backup'], login)).toMatchObject({ exitCode: 0 });
    expect(await harness.run(['check'], login)).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('snapshot: may be read: the server began to send one'),
    });
  }
  expect(await harness.run(['backup'], { token: mayNot })).toMatchObject({ exitCode: 14 });
  expect(await harness.run(['check'], { token: mayNot })).toMatchObject({
    exitCode: 14,
    stdout: expect.stringMatching(/FAILED +OpenBao: snapshot.*\n.*path "sys\/storage\/raft\/snapshot"/),
  });
});

test('CHECK-1: a snapshot that is slow to begin is not checked', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await using proxy = await FaultProxy.start(openbao().addresses.join());
  proxy.inject({ when: ({ path }) => path.endsWith('/raft/snapshot'), response: stallAfter(0) });
  const login = { token: await tokenWithOnly('backup'), addresses: [proxy.address] };
  expect(await harness.run(['check'], login)).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/skipped OpenBao: snapshot: not checked: .*takes too long/),
  });
});

test('the list of mounts shows a token that may only read snapshots, as an agent adds it', async () => {
  const enginesFor = async (headers: Record<string, string>): Promise<string[]> => {
    const response = await openbao().sendToLeader('sys/internal/ui/mounts', { headers });
    return Object.keys((jsonOf(response, 'the mounts') as { data: { secret: object } }).data.secret);
  };
  expect(await enginesFor({ 'x-vault-token': await tokenWithOnly('backup') })).toContain('sys/');
  expect(await enginesFor({})).toEqual([]);
});

test("CHECK-1: check warns if the chart's snapshot agent writes above the backups, and not beside them", async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  const name = `bao_${new Date().toISOString().slice(0, 10)}-0300.snapshot`;
  await using store = await openFor(minio().target(harness.bucket), minio().credentials);
  await store.putNew(`agent/${name}`, Buffer.from('snapshot'), neverAborted);
  expect(await harness.run(['check'])).toMatchObject({ exitCode: 0, stdout: expect.not.stringContaining('agent') });
  await store.putNew(name, Buffer.from('snapshot'), neverAborted);
  expect(await harness.run(['check'])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/warn +store: folder: the chart's snapshot agent writes to the top[^]*s3Uri/),
  });
});
