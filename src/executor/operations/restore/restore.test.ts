import { expect, jest, test } from '@jest/globals';
import type { BackupSide } from '../../../archive/fit.ts';
import { asFailure, type Failure, sentence } from '../../../base/failure.ts';
import { DEFAULT_SNAPSHOT_LIMITS } from '../../../openbao/limits.ts';
import { ReplayServer } from '../../../openbao/testing/replay-server.ts';
import { backup, repositoryIn, storeWith } from '../../testing/backups.ts';
import { planRestore } from './restore.ts';

const RAFT = { ha_enabled: true, is_self: true, raft_applied_index: 7 };

/** Restores a backup of OpenBao 2.6.2 into a server of this version, from a store that fails. */
async function restoreInto(
  version: string,
  leader: object,
  side: BackupSide = { product: 'openbao', version: '2.6.2' },
  { force = false, isLatest = false } = {},
): Promise<{ readonly failure: Failure; readonly wasRead: boolean }> {
  const responses: Record<string, object> = {
    'sys/health': { initialized: true, version },
    'sys/leader': leader,
    'sys/seal-status': { type: 'static', version, storage_type: 'file' },
  };
  await using server = await ReplayServer.start((_method, path) => ({ body: responses[path] }));
  const store = storeWith();
  const read = jest.spyOn(store, 'read').mockRejectedValue(new Error('the store is down'));
  const restoring = planRestore({
    cluster: { addresses: [server.address], timeout: 5_000 },
    credentials: () => ({ kind: 'token', token: 's.token' }),
    repository: repositoryIn(store),
    backup: { key: 'backup', ...(isLatest && { doubts: [] }) },
    facts: backup(1),
    side,
    force,
    stored: new Map(),
    limits: DEFAULT_SNAPSHOT_LIMITS,
    timeoutFor: () => 0,
    log: () => undefined,
    progress: () => undefined,
    signal: AbortSignal.timeout(60_000),
  });
  const failure = asFailure(await restoring.catch((error: unknown) => error));
  return { failure, wasRead: read.mock.calls.length > 0 };
}

test.each([
  [
    'an older OpenBao',
    RAFT,
    'restore-refused',
    /^backup: was made by OpenBao 2\.6\.2, but the cluster runs 2\.4\.0 \(restore-refused\)\. Upgrade the servers first/,
  ],
  ['an OpenBao without Raft', { ha_enabled: false }, 'config', /uses file storage.* an OpenBao with Raft storage/],
])('%s is refused as a target before the backup is read', async (_what, leader, code, description) => {
  const { failure, wasRead } = await restoreInto('2.4.0', leader);
  expect(failure.code).toBe(code);
  expect(sentence(failure)).toMatch(description);
  expect(wasRead).toBe(false);
});

test('a backup of a Vault goes into an OpenBao only by force', async () => {
  const { failure, wasRead } = await restoreInto('2.6.2', RAFT, { product: 'vault', version: '1.14.8' });
  expect(sentence(failure)).toMatch(/made by Vault 1\.14\.8, but the cluster runs OpenBao .*--force/);
  expect(wasRead).toBe(false);
});

test.each([false, true])('a backup of OpenBao never goes into a Vault; forced: %s', async (force) => {
  const { failure, wasRead } = await restoreInto('1.14.8', RAFT, undefined, { force });
  expect(sentence(failure)).toMatch(/made by OpenBao 2\.6\.2, but the cluster runs Vault.*\(restore-refused\)/);
  expect(wasRead).toBe(false);
});

test.each([
  ['shamir', true, /made by OpenBao 2\.6\.2, but the cluster runs 2\.4\.0.*name this backup in place of latest/],
  ['shamir', false, /the store is down/],
  ['static', true, /the store is down/],
])(
  'with a %s seal, force restores latest of a newer version only if it waives nothing else; latest: %s',
  async (sealType, isLatest, end) => {
    const side = { product: 'openbao', version: '2.6.2', sealType } as const;
    const { failure } = await restoreInto('2.4.0', RAFT, side, { force: true, isLatest });
    expect(sentence(failure)).toMatch(end);
  },
);

test('the version of a Vault is not compared with that of an unknown product', async () => {
  const { failure, wasRead } = await restoreInto('1.14.8', RAFT, { version: '2.6.2' });
  expect(failure.message).toContain('the store is down');
  expect(wasRead).toBe(true);
});
