import { describe, expect, test } from '@jest/globals';
import { backupSchema } from '../api/cluster/backup.ts';
import { healthFinding, readyFinding } from './conditions.ts';
import { targetUrl } from './target.ts';

const backup = backupSchema.parse({
  schedule: '0 3 * * *',
  jwtAuthRole: 'backup',
  target: { bucket: 'b', endpoint: 'https://minio' },
});
const target = targetUrl(backup.target);
const login = { type: 'BackupLogin', status: 'True', reason: 'RoleFits', message: 'can log in' } as const;
const roleMissing = { ...login, status: 'False', reason: 'RoleMissing', message: 'no such role' } as const;
const targetFailure = { code: 'bucket-missing', message: 'no such bucket', hint: 'Create it.' };

describe('backups are ready', () => {
  test('when nothing stands against it', () => {
    const finding = readyFinding(backup, { target }, { secrets: undefined, login, stuck: undefined });
    expect(finding).toMatchObject({ status: 'True', message: 'backups go to s3://b at https://minio' });
  });

  test('is unknown while OpenBao or the target has not been checked', () => {
    const seen = { secrets: undefined, stuck: undefined };
    expect(readyFinding(backup, { target }, { ...seen, login: undefined }).status).toBe('Unknown');
    expect(readyFinding(backup, {}, { ...seen, login }).status).toBe('Unknown');
  });

  test('names of several obstacles the one to fix first', () => {
    const status = { target, targetFailure };
    const all = { secrets: 'no such Secret', login: roleMissing, stuck: undefined };
    expect(readyFinding(backup, status, all).message).toBe('no such Secret');
    expect(readyFinding(backup, status, { ...all, secrets: undefined }).message).toBe('no such role');
    const last = readyFinding(backup, status, { ...all, secrets: undefined, login });
    expect(last.message).toBe('spec.backup.target: no such bucket (bucket-missing). Create it.');
  });

  test('blames a closed network where a store cannot be reached, and nowhere else', () => {
    const seen = { secrets: undefined, login, stuck: undefined, storageHint: 'Let them out.' };
    const description = (code: string): string =>
      readyFinding(backup, { target, targetFailure: { ...targetFailure, code } }, seen).message;
    expect(description('store-unreachable')).toBe(
      'spec.backup.target: no such bucket (store-unreachable). Let them out.',
    );
    expect(description('bucket-missing')).toBe('spec.backup.target: no such bucket (bucket-missing). Create it.');
  });

  test('does not care for a role where a token logs in', () => {
    const byToken = { ...backup, jwtAuthRole: undefined, tokenSecretRef: { name: 'token' } };
    const seen = { secrets: undefined, login: roleMissing, stuck: undefined };
    expect(readyFinding(byToken, { target }, seen).status).toBe('True');
  });
});

describe('backups are healthy', () => {
  const now = new Date('2026-01-02T12:00:00Z');
  const lastSuccess = { key: 'k', kind: 'manual', bytes: 1, time: '2026-01-01T03:00:10Z' };
  const sealKeys = { state: 'present', ids: ['k1', 'k0'] } as const;
  const seen = { stuck: undefined, now, names: { namespace: 'team', cluster: 'bao', backup: 'bao-backup' }, sealKeys };
  const lastFailure = { time: '2026-01-02T03:00:10Z', job: 'j', code: 'yielded', message: 'yielded' };

  test.each([
    ['Unknown', 'NoBackupYet', {}, undefined],
    ['True', 'Proven', { lastSuccess }, undefined],
    ['True', 'Proven', { lastSuccess, lastFailure, lastAttemptTime: '2026-01-02T04:00:00Z' }, undefined],
    ['False', 'LastRunFailed', { lastSuccess, lastFailure, lastAttemptTime: lastFailure.time }, undefined],
    ['False', 'Late', { lastSuccess, dueSince: '2026-01-02T03:00:00Z' }, undefined],
    ['True', 'Proven', { lastSuccess, dueSince: '2026-01-02T11:00:00Z' }, undefined],
    ['False', 'Late', { lastSuccess, dueSince: '2026-01-02T10:00:00Z' }, undefined],
    ['True', 'Proven', { lastSuccess: { ...lastSuccess, bytes: 10e9 }, dueSince: '2026-01-02T10:00:00Z' }, undefined],
    ['False', 'PodStuck', { lastSuccess }, 'no image'],
  ])('%s: %s, for %j', (status, reason, history, stuck) => {
    expect(healthFinding(backup, history, { ...seen, stuck })).toMatchObject({
      status,
      reason,
    });
  });

  test('is unknown while there are only backups of an earlier cluster', () => {
    const finding = healthFinding(backup, { count: 4 }, seen);
    expect(finding).toMatchObject({ status: 'Unknown', reason: 'NoBackupYet' });
    expect(finding.message).toContain('made no backup yet. Those in the bucket (4) are from an earlier');
    // Until its ID is known, it may also run on its old volumes, which have later writes.
    expect(finding.message).toContain('Only if this one has come back empty');
  });

  test('advises no second restore after a start from a backup', () => {
    expect(healthFinding(backup, { count: 4 }, { ...seen, startedWith: 'a.snap' })).toMatchObject({
      reason: 'NoBackupYet',
      message: 'no backup has been made since the cluster started with a.snap',
    });
  });

  test.each([
    ['True', { sealKeyId: 'k0' }, sealKeys],
    ['True', { sealKeyId: 'k1', rootSealKeyId: 'k0' }, sealKeys],
    ['False', { sealKeyId: 'k2' }, sealKeys],
    ['False', { sealKeyId: 'k1', rootSealKeyId: 'k2' }, sealKeys],
    ['True', { sealKeyId: 'k2' }, { state: 'elsewhere' }],
    ['False', {}, { state: 'missing' }],
  ] as const)('is %s for a backup that needs %j and the keys %j', (status, needs, keys) => {
    const history = { lastSuccess: { ...lastSuccess, ...needs } };
    expect(healthFinding(backup, history, { ...seen, sealKeys: keys }).status).toBe(status);
  });

  test.each([
    ['TooOld', { suspend: true }, 8],
    ['TooOld', { schedule: undefined }, 8],
    ['Proven', { suspend: true }, 6],
    ['Proven', { schedule: '0 3 1 * *' }, 20],
  ])('is %s with %j after %d days', (reason, spec, days) => {
    const later = new Date(Date.parse(lastSuccess.time) + days * 86_400_000);
    expect(healthFinding({ ...backup, ...spec }, { lastSuccess }, { ...seen, now: later }).reason).toBe(reason);
  });
});
