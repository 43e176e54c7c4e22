import { expect, test } from '@jest/globals';
import { Registry } from 'prom-client';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { merge, SMALLEST } from '../../api/testing/examples.ts';
import type { BackupStatus } from '../../health/history.ts';
import type { Stored } from '../../kube/object.ts';
import { registerClusterMetrics } from './metrics.ts';

const NOW = new Date('2026-07-01T12:00:00Z');

/** The lines of `/metrics` for a cluster, without the labels that all lines have. */
async function linesFor(backup: BackupStatus, spec: object = {}): Promise<string[]> {
  const metadata = { namespace: 'prod', name: 'bao', uid: '1', generation: 1, resourceVersion: '1' };
  const cluster = {
    apiVersion: 'openbao.org/v1alpha1',
    kind: 'OpenBaoCluster',
    metadata: { ...metadata, creationTimestamp: '2026-06-01T00:00:00Z' },
    spec: merge(SMALLEST.spec, spec),
    status: { backup },
  } satisfies Stored<OpenBaoCluster>;
  const registry = new Registry();
  registerClusterMetrics(
    registry,
    () => [cluster],
    () => NOW,
  );
  const text = await registry.metrics();
  return text.split('\n').flatMap((line) => {
    const [, name, labels, value] = /^openbao_(\w+){namespace="prod",name="bao",?(.*)} (.*)$/.exec(line) ?? [];
    return name === undefined ? [] : [`${name}{${labels ?? ''}} ${value ?? ''}`];
  });
}

const lastSuccess = {
  key: 'k',
  kind: 'scheduled',
  time: '2026-07-01T03:00:10Z',
  bytes: 5_000,
  seconds: 10,
  leaderSeconds: 2.5,
};

test('the newest backup is exported with its size, its time and how long it blocked the leader', async () => {
  const lines = await linesFor({ lastSuccess, lastAttemptTime: lastSuccess.time, count: 7, bytes: 35_000 });
  expect(lines).toEqual([
    `cluster_created_timestamp_seconds{} ${Date.parse('2026-06-01') / 1_000}`,
    `backup_last_run_timestamp_seconds{} ${Date.parse(lastSuccess.time) / 1_000}`,
    `backup_last_success_timestamp_seconds{} ${Date.parse(lastSuccess.time) / 1_000}`,
    'backup_overdue_seconds{} 0',
    'backup_consecutive_failures{cause=""} 0',
    'backup_size_bytes{} 5000',
    'backup_duration_seconds{} 10',
    'backup_leader_hold_seconds{} 2.5',
    'backup_stored_copies{} 7',
    'backup_stored_bytes{} 35000',
  ]);
});

test('what was never made has no time', async () => {
  const names = (await linesFor({})).map((line) => line.split('{')[0]);
  expect(names).toEqual(['cluster_created_timestamp_seconds', 'backup_overdue_seconds', 'backup_consecutive_failures']);
});

test.each([
  ['a run that made no backup', 'store-login', 3, 3],
  ['one that could not delete old ones', 'retention-failed', 0, 1],
])('%s counts as failed until another one succeeds', async (_what, code, consecutiveFailures, shown) => {
  const lastFailure = { time: '2026-07-01T04:00:00Z', job: 'j', code, message: '' };
  const status = { lastFailure, lastSuccess, consecutiveFailures };
  const failed = await linesFor({ ...status, lastAttemptTime: lastFailure.time });
  expect(failed).toContain(`backup_consecutive_failures{cause="${code}"} ${shown}`);
  const recovered = await linesFor({
    ...status,
    consecutiveFailures: 0,
    lastAttemptTime: '2026-07-01T05:00:00Z',
  });
  expect(recovered).toContain('backup_consecutive_failures{cause=""} 0');
});

/** For how long a backup of every day at ten is reported as overdue. */
async function overdue(status: BackupStatus, spec: object = {}): Promise<string | undefined> {
  const lines = await linesFor(status, merge({ backup: { schedule: '0 10 * * *' } }, spec));
  return /^backup_overdue_seconds{} (.*)$/m.exec(lines.join('\n'))?.[1];
}

test('a scheduled backup is overdue once its run has had its time and ten minutes more', async () => {
  const due = { dueSince: '2026-07-01T10:00:00Z' };
  expect(await overdue({ dueSince: '2026-07-01T11:00:00Z' })).toBe('0');
  expect(await overdue(due)).toBe('3000');
  expect(await overdue(due, { backup: { timeout: '3h' } })).toBe('0');
  expect(await overdue(due, { paused: true })).toBe('3000');
});

test('so is one whose time came after the last look at the cluster, unless it is not wanted now', async () => {
  const status = { lastSuccess, nextRun: '2026-07-01T10:00:00Z' };
  expect(await overdue(status)).toBe('3000');
  expect(await overdue(status, { backup: { suspend: true } })).toBe('0');
});

test('there are no backup metrics once spec.backup is removed', async () => {
  expect(await linesFor({ lastSuccess, count: 7 }, { backup: undefined })).toHaveLength(1);
});

test('a loss of backups has its time', async () => {
  const lines = await linesFor({ lastLoss: { time: NOW.toISOString(), count: 3 } });
  expect(lines).toContain(`backup_last_loss_timestamp_seconds{} ${NOW.getTime() / 1_000}`);
});
