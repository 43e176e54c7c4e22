import { expect, jest, test } from '@jest/globals';
import { Job, Pod, Secret } from '../../kube/kinds.ts';
import type { OpenBaoFixture } from '../testing/openbao-fixture.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { deleteFailedJob } from './act.ts';
import type { RestoreContext } from './context.ts';
import { EXTERNAL } from './external.ts';
import { aContext } from './testing/restores.ts';
import { ensureToken, readToken } from './token.ts';

const SERVERS = ['bao-0', 'bao-1', 'bao-2'];
const RESTORED = '2026-12-18T10:00:00Z';

/** A restore that waits for external servers, and their pods with the time when each has started. */
function setUp(
  pods: Readonly<Record<string, string>>,
  policy = 'default',
): { ctx: RestoreContext; openbao: OpenBaoFixture } {
  const kube = new OperatorFixture();
  const { openbao } = kube;
  openbao.serve(SERVERS, { foreign: true });
  openbao.putToken('s.user', 'auth/userpass/login', policy);
  for (const [name, startedAt] of Object.entries(pods))
    kube.put(Pod, {
      metadata: { name },
      status: { containerStatuses: [{ state: { running: { startedAt } } }] },
    });
  kube.put(Secret, { metadata: { name: 'login' }, stringData: { token: 's.user\n' } });
  kube.later(5);
  const addresses = SERVERS.map((server) => openbao.server(server).address);
  const changes = {
    spec: { tls: undefined, external: { addresses } },
    wanted: { tokenSecretRef: { name: 'login' } },
    status: { phase: 'Settling', phaseTime: RESTORED },
  } as const;
  const ctx = aContext(changes, kube);
  return { ctx, openbao };
}

test('sealed servers are named with the command for each, and by their address where no pod is known', async () => {
  const { ctx, openbao } = setUp({ 'bao-1': RESTORED });
  openbao.seal(...SERVERS.slice(1));
  const { userTask } = await EXTERNAL.observeFailure(ctx, new Error('2 of 3 servers are not back'));
  expect(userTask).toBe(
    '2 of 3 servers are sealed. Unseal each of them with the unseal keys of the cluster that was backed up: ' +
      'kubectl exec -it bao-1 --namespace=team -- bao operator unseal; ' +
      'on https://bao-2.bao-internal.team.svc:8200, bao operator unseal',
  );
});

test('a sealed Vault is unsealed with its own program', async () => {
  const { ctx, openbao } = setUp({});
  const body = { initialized: true, sealed: true, version: '1.19.0' };
  openbao.intercept = ({ path }) => (path === 'sys/health' ? { body } : undefined);
  const { userTask } = await EXTERNAL.observeFailure(ctx, new Error('3 of 3 servers are not back'));
  expect(userTask).toContain('vault operator unseal');
  expect(userTask).not.toContain('bao operator');
});

test('standbys restart one after the other, and the restore is complete when each has restarted', async () => {
  const before = '2026-12-18T09:00:00Z';
  const later = '2026-12-18T10:04:00Z';
  const taskWith = async (pods: Record<string, string>) => {
    const { ctx, openbao } = setUp(pods);
    const snapshot = openbao.request('GET', 'sys/storage/raft/snapshot').body as Buffer;
    const marker = await EXTERNAL.mark(ctx);
    await openbao.restore(snapshot);
    const { isVerified, userTask } = await EXTERNAL.observe(ctx, marker);
    expect(isVerified).toBe(true);
    return userTask?.replace(/.*: /, '');
  };
  expect(await taskWith({ 'bao-0': before, 'bao-1': before, 'bao-2': before })).toBe(
    'kubectl delete pod bao-1 --namespace=team',
  );
  expect(await taskWith({ 'bao-0': before, 'bao-1': later, 'bao-2': before })).toBe(
    'kubectl delete pod bao-2 --namespace=team',
  );
  expect(await taskWith({ 'bao-0': before, 'bao-1': later, 'bao-2': later })).toBeUndefined();
  expect(await taskWith({})).toBeUndefined();
});

test('a restore that has changed nothing leaves no marker, and the token of the user is not revoked', async () => {
  const { ctx, openbao } = setUp({});
  const marker = await EXTERNAL.mark(ctx);
  expect(marker?.token).toBe('s.user');
  await EXTERNAL.unmark(ctx, marker ?? { token: '', mark: '' });
  expect(openbao.writes).toEqual([
    expect.stringMatching(/^POST cubbyhole\/openbao-operator-restore\//),
    expect.stringMatching(/^DELETE cubbyhole\/openbao-operator-restore\//),
  ]);
});

test('a restore without a login is refused', () => {
  const ctx = aContext({ spec: { tls: undefined, external: { addresses: ['https://bao-0:8200'] } } });
  expect(() => {
    EXTERNAL.requireLogin(ctx);
  }).toThrow('spec.tokenSecretRef is missing: the operator has no login to the external servers of OpenBaoCluster bao');
});

test('servers that need a restart and a migration are told so, with the command for each', async () => {
  const { ctx, openbao } = setUp({ 'bao-1': RESTORED });
  openbao.seal('bao-1');
  const restore = { ...ctx.restore, status: { sealType: 'shamir', steps: ['Restart', 'Migrate'] as const } };
  const { userTask } = await EXTERNAL.observeFailure({ ...ctx, restore }, new Error('not back'));
  expect(userTask).toMatch(
    /\(1\) Restart each server.*\(2\) .*unseal keys of the backup.* bao-1 .* bao operator unseal -migrate$/,
  );
});

test('a server that was removed is named, and is neither waited for nor restarted, but a sealed member is', async () => {
  const { ctx, openbao } = setUp({ 'bao-2': '2026-12-18T09:00:00Z' }, 'root');
  const record = jest.spyOn(ctx.operator.events, 'record');
  const snapshot = openbao.request('GET', 'sys/storage/raft/snapshot').body as Buffer;
  openbao.request('POST', 'sys/storage/raft/remove-peer', { server_id: 'bao-2' });
  openbao.request('POST', 'sys/policies/acl/later', { policy: 'path "a" { capabilities = ["read"] }' });
  await ensureToken(ctx);
  expect(record.mock.calls.map(([, event]) => event)).toMatchObject([
    { reason: 'ServersLeftOut', note: expect.stringContaining(openbao.server('bao-2').address) },
  ]);

  await openbao.restore(snapshot);
  const marker = await readToken(ctx);
  expect(await EXTERNAL.observe(ctx, marker)).toMatchObject({ isVerified: true, userTask: undefined });
  openbao.seal('bao-1', 'bao-2');
  await expect(EXTERNAL.observe(ctx, marker)).rejects.toThrow('1 of 2 servers are not back');
  const { userTask } = await EXTERNAL.observeFailure(ctx, new Error('not back'), marker);
  expect(userTask).toMatch(/^1 of 2 servers are sealed.*bao-1/);
});

/** Lets the servers say that the user's token has these capabilities on each path; undefined refuses the question. */
function withCapabilities(capabilities: readonly string[] | undefined, force = false): RestoreContext {
  const { ctx, openbao } = setUp({});
  const response = capabilities ? { body: { data: { capabilities } } } : { status: 403, body: { errors: ['denied'] } };
  openbao.intercept = ({ path }) => (path === 'sys/capabilities-self' ? response : undefined);
  return { ...ctx, wanted: { ...ctx.wanted, force } };
}

test('the token of the restore backs up the current data if it may, or if backups may have no login', async () => {
  const tokens = [['root'], ['read', 'update'], ['update'], undefined].map((capabilities) =>
    EXTERNAL.tokenForBackup(withCapabilities(capabilities)),
  );
  const own = { name: 'login' };
  expect(await Promise.all(tokens)).toEqual([own, own, undefined, own]);
});

test('a token that is known to lack the right to restore is refused, with the path that it needs', async () => {
  await expect(EXTERNAL.requireRight(withCapabilities(['deny'], true))).rejects.toThrow(
    'the token in the Secret login lacks the capability update on sys/storage/raft/snapshot-force',
  );
  await expect(EXTERNAL.requireRight(withCapabilities(['read']))).rejects.toThrow(/raft\/snapshot$/);
  await EXTERNAL.requireRight(withCapabilities(['update'], true));
  await EXTERNAL.requireRight(withCapabilities(undefined, true));
});

test('a server is told to restart only until it has', async () => {
  const taskWith = async (started: string) => {
    const { ctx, openbao } = setUp({ 'bao-1': started });
    openbao.seal('bao-1');
    const status = { startTime: RESTORED, sealType: 'shamir', steps: ['Restart', 'Unseal'] as const };
    const { userTask } = await EXTERNAL.observeFailure(
      { ...ctx, restore: { ...ctx.restore, status } },
      new Error('no'),
    );
    return userTask?.replace(/.*That is: /, '');
  };
  const unseal = 'kubectl exec -it bao-1 --namespace=team -- bao operator unseal';
  expect(await taskWith('2026-12-18T09:00:00Z')).toBe(`kubectl delete pod bao-1 --namespace=team; ${unseal}`);
  expect(await taskWith('2026-12-18T10:01:00Z')).toBe(unseal);
});

test.each([
  ['Completed', 'Failed', false],
  ['Completed', 'Complete', true],
  ['Unknown', 'Failed', true],
] as const)('after a restore that is %s, a Job that is %s stays: %s', async (phase, type, stays) => {
  const kube = new OperatorFixture();
  const job = kube.put(Job, { metadata: { name: 'undo-restore' }, status: { conditions: [{ type, status: 'True' }] } });
  await deleteFailedJob(aContext({ status: { phase, job: { name: 'undo-restore', uid: job.metadata.uid } } }, kube));
  expect(kube.get(Job, 'undo-restore') !== undefined).toBe(stays);
});
