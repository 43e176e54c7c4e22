import { expect, test } from '@jest/globals';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { JobOutcome } from '../../health/job-outcome.ts';
import type { Job } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { describeDoctorResult, doctorResult } from '../commands/doctor.ts';
import { overviewOf } from '../diagnosis/overview.ts';
import { Redactor } from '../redaction/redact.ts';
import { describeCluster } from '../render/status.ts';
import { choose } from '../testing/choices.ts';
import { changedCluster, stateOf } from '../testing/states.ts';
import { keyWith, withCopy } from './use-copy.ts';

const KEY = 'team/bao/20261218T030000.000Z-scheduled-56153d23.snap';
const offsite = {
  name: 'offsite',
  target: { provider: 'gcs', bucket: 'far', pathPrefix: 'p', credentialsSecretRef: { name: 'far' } },
};
const backup = { jwtAuthRole: 'backup', target: { bucket: 'first' }, copies: [offsite] };
const cluster = { spec: { backup } };

const job: KubeManifest<Job> = {
  metadata: { name: 'list' },
  spec: {
    template: {
      spec: {
        containers: [
          {
            name: 'backup',
            env: ['BACKUP_ENDPOINT', 'BACKUP_RETENTION_MAX_COUNT', 'BACKUP_CLUSTER'].map((name) => ({
              name,
              value: 'old',
            })),
            volumeMounts: [{ name: 'credentials', mountPath: '/old' }],
          },
        ],
        volumes: [{ name: 'credentials', secret: { secretName: 'old' } }],
      },
    },
  },
};

test('a Job for a copy keeps nothing of the first store', () => {
  const pod = withCopy(job, cluster, { copy: 'offsite' }).spec?.template.spec;
  const { env = [], volumeMounts } = pod?.containers[0] ?? {};
  expect(env.filter(({ value }) => value === 'old')).toEqual([{ name: 'BACKUP_CLUSTER', value: 'old' }]);
  expect(env).toContainEqual({ name: 'BACKUP_BUCKET', value: 'far' });
  expect(env).toContainEqual({ name: 'BACKUP_CREDENTIALS_DIR', value: volumeMounts?.[0]?.mountPath });
  expect(pod?.volumes).toMatchObject([{ secret: { secretName: 'far' } }]);
  expect(keyWith(cluster, { copy: 'offsite' }, KEY)).toBe(`p/${KEY}`);
});

test('without --copy the first store is read, even if rehearsals use a copy', () => {
  expect(withCopy(job, cluster, {})).toBe(job);
  const rehearsed = { spec: { backup: { ...backup, rehearsal: { copy: 'offsite' } } } };
  const { env } = withCopy(job, rehearsed, {}).spec?.template.spec?.containers[0] ?? {};
  expect(env).toContainEqual({ name: 'BACKUP_BUCKET', value: 'first' });
});

test('a restore from a copy needs no backup in the first store, but refuses an unknown copy and a suspected loss', () => {
  const emptied = { ...cluster, status: { backup: { count: 0 } } };
  expect(choose(emptied, { copy: 'offsite' }).source).toEqual({ copy: 'offsite' });
  expect(() => choose(emptied, { copy: 'ofsite' })).toThrow(expect.objectContaining({ hint: 'It has offsite.' }));
  const retentionHeld = { reason: 'EntriesLost' as const, message: 'half is gone', backup: KEY };
  const held = { ...cluster, status: { backup: { retentionHeld } } };
  expect(() => choose(held, { copy: 'offsite' })).toThrow('half is gone');
  expect(() => choose(held, { copy: 'offsite' }, { verdict: { latest: `p/${KEY}` } })).toThrow('half is gone');
});

test('status and doctor report a failing copy with its fix', () => {
  const copies = [{ name: 'offsite', target: 'gcs://far', reason: 'CopyFailed' as const, message: 'no response' }];
  const state = stateOf('prod', { cluster: changedCluster({ backup: { copies } } satisfies ClusterStatus) });
  const text = String(describeCluster(overviewOf(state), state.now));
  expect(text).toMatch(
    /needs attention[^]*Copies +offsite: no backup yet, CopyFailed[^]*no response[^]*job prod-copy-offsite/,
  );
  const failure = { code: 'store-login', message: 'wrong key' };
  const checks = [{ name: 'offsite', check: undefined, failure, exitCode: 21 }];
  const passed = { succeeded: true, report: { findings: [] } } as unknown as JobOutcome;
  const result = doctorResult(state, passed, [], checks);
  expect(result.exitCode).toBe(21);
  expect(String(describeDoctorResult(result))).toContain('Copy offsite:\nFAILED  wrong key');
});

test('a report has no password of a copy, neither from the spec nor from the annotation of its pod', () => {
  const target = { proxy: 'http://user:planted@localhost:3128', endpoint: 'https://localhost?sig=planted' };
  const annotations = { 'openbao.org/copy-to': JSON.stringify(target) };
  const text = new Redactor().json({ spec: { backup: { copies: [{ target }] } }, annotations });
  expect(text).not.toContain('planted');
  expect(JSON.parse(text)).toHaveProperty('annotations');
});
