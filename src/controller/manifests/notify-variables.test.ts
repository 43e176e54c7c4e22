import { expect, test } from '@jest/globals';
import { specOf } from '../../api/cluster/resource.ts';
import { merge, SMALLEST } from '../../api/testing/examples.ts';
import type { Job, NetworkPolicy } from '../../kube/kinds.ts';
import { namesOf } from '../../model/names.ts';
import { backupCronJob } from './backup-cron-job.ts';
import { executorJob } from './executor-pod.ts';
import { networkObjects } from './network-policies.ts';
import { rehearsalCronJob } from './rehearsal-cron-job.ts';

const names = namesOf({ metadata: { name: 'bao', namespace: 'team', uid: '', generation: 1 } });

/** The variables for notifications in the Jobs of a cluster with these fields in `spec.backup`. */
function variablesOf(fields: object): Record<string, unknown[]> {
  const spec = specOf({ spec: merge(SMALLEST.spec, { backup: { rehearsal: {}, ...fields } }) });
  const { backup } = spec;
  if (backup?.rehearsal === undefined) throw new Error('has no rehearsals');
  const input = { names, spec, backup, image: 'executor', audience: 'openbao' };
  const pick = (job: Job['spec']): unknown[] =>
    job?.template.spec?.containers[0]?.env?.filter(({ name }) => /_URL$|CRON_JOB/.test(name)) ?? [];
  return {
    backup: pick(backupCronJob({ ...input, backupsSuspended: false }).spec.jobTemplate.spec),
    rehearsal: pick(
      rehearsalCronJob({ ...input, rehearsal: backup.rehearsal, server: 'openbao:2.7.0' }).spec.jobTemplate.spec,
    ),
    restore: pick(executorJob(input, 'backup', '--kind=pre-restore')),
  };
}

const from = (prefix: string, cronJob: string): unknown[] => [
  {
    name: `${prefix}_SUCCESS_URL`,
    valueFrom: { secretKeyRef: { name: 'pings', key: 'successUrl', optional: true } },
  },
  {
    name: `${prefix}_FAILURE_URL`,
    valueFrom: { secretKeyRef: { name: 'pings', key: 'failureUrl', optional: true } },
  },
  { name: 'BACKUP_CRON_JOB', value: cronJob },
];

test('NOT-1: backups and rehearsals get only their own URLs, from a Secret that may be missing', () => {
  const notifySecretRef = { name: 'pings' };
  expect(variablesOf({ notifySecretRef })).toEqual({
    backup: from('BACKUP', 'bao-backup'),
    rehearsal: [],
    restore: [],
  });
  expect(variablesOf({ rehearsal: { notifySecretRef } })).toEqual({
    backup: [],
    rehearsal: from('REHEARSAL', 'bao-rehearsal'),
    restore: [],
  });
});

test('with Hardened, network.allow.notify applies to Jobs, and not to members', () => {
  const rule = { to: [{ ipBlock: { cidr: '203.0.113.7/32' } }] };
  const hardened = { profile: 'Hardened', replicas: 3, unseal: { acceptKeyInSecret: true } };
  const spec = specOf({
    spec: merge(SMALLEST.spec, { ...hardened, network: { allow: { notify: [rule] } } }),
  });
  const allowing = networkObjects({
    names,
    spec,
    home: 'openbao-system',
    kubernetes: { endpoints: undefined },
  })
    .filter(({ object }) => JSON.stringify((object as NetworkPolicy).spec?.egress).includes('203.0.113.7'))
    .map(({ object }) => object.metadata.name);
  expect(allowing).toEqual(['bao-backup', 'bao-rehearsal']);
});
