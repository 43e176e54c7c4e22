import { expect, test } from '@jest/globals';
import { backupSchema } from '../../api/cluster/backup.ts';
import { clusterSpecSchema } from '../../api/cluster/spec.ts';
import { limitsVariable } from '../../api/testing/retention.ts';
import { namesOf } from '../../model/names.ts';
import { type ExecutorInput, executorJob } from './executor-pod.ts';

function podOf(backup: object, spec: object = {}) {
  const metadata = { name: 'prod', namespace: 'bao', uid: '', generation: 1 };
  const input: ExecutorInput = {
    names: namesOf({ metadata }),
    spec: clusterSpecSchema.parse(spec),
    backup: backupSchema.parse({ jwtAuthRole: 'backup', target: { bucket: 'b' }, ...backup }),
    image: 'executor',
    audience: 'openbao-internal',
    origin: 'uid-of-prod',
  };
  const { template } = executorJob(input, 'backup');
  const { env = [], resources } = template.spec?.containers[0] ?? {};
  const values = Object.fromEntries(env.map(({ name, value }) => [name, value]));
  const { labels, annotations } = template.metadata ?? {};
  return { labels, annotations, pod: template.spec, volumes: template.spec?.volumes, env, values, resources };
}

const tokenFor = (audience: string) =>
  expect.objectContaining({
    projected: { sources: [{ serviceAccountToken: expect.objectContaining({ audience }) as unknown }] },
  }) as unknown;

test('with a role of AWS the pod has a token for it beside the one for OpenBao, and may have a private CA', () => {
  const roleArn = 'arn:aws:iam::1:role/backup';
  const target = { bucket: 'b', roleArn, credentialsSecretRef: { name: 'only-ca' } };
  const { volumes, values } = podOf({ target });
  expect(volumes).toContainEqual(tokenFor('sts.amazonaws.com'));
  expect(volumes).toContainEqual(tokenFor('openbao-internal'));
  expect(volumes).toContainEqual(expect.objectContaining({ secret: { secretName: 'only-ca', defaultMode: 0o440 } }));
  expect(values).toMatchObject({
    AWS_WEB_IDENTITY_TOKEN_FILE: '/var/run/secrets/aws/openbao-token',
    BACKUP_CREDENTIALS_DIR: '/var/run/openbao/credentials',
  });
});

test('backups record which OpenBaoCluster has made them', () => {
  expect(podOf({}).values).toMatchObject({ BACKUP_ORIGIN: 'uid-of-prod' });
});

test('labels for workload identity are added to ours, and cannot replace them', () => {
  const podLabels = { 'azure.workload.identity/use': 'true', 'app.kubernetes.io/name': 'other' };
  expect(podOf({ podLabels }).labels).toMatchObject({
    'azure.workload.identity/use': 'true',
    'app.kubernetes.io/name': 'openbao',
  });
});

test('S3-7, GCS-3, AZ-5, RET-2, TUNE-1, TUNE-2: the fields of a cluster reach the executor', () => {
  const target = {
    bucket: 'b',
    region: 'eu-west-1',
    roleArn: 'arn:aws:iam::1:role/backup',
    partSize: 20_971_520,
    concurrency: 5,
    gcs: { project: 'p' },
    azure: { container: 'c' },
  };
  expect(podOf({ target, retention: { maxAge: '168h' } }).values).toMatchObject({
    BACKUP_REGION: 'eu-west-1',
    BACKUP_ROLE_ARN: 'arn:aws:iam::1:role/backup',
    BACKUP_PART_SIZE: '20971520',
    BACKUP_CONCURRENCY: '5',
    BACKUP_GCS_PROJECT: 'p',
    BACKUP_AZURE_CONTAINER: 'c',
    ...limitsVariable({ maxAge: '168h' }),
  });
});

test('large parts get the memory that they need', () => {
  const limitWith = (partSize: number, concurrency: number) =>
    podOf({ target: { bucket: 'b', partSize, concurrency } }).resources?.limits?.['memory'];
  expect(limitWith(20_971_520, 5)).toBe('384Mi');
  expect(limitWith(64 * 2 ** 20, 5)).toBe('640Mi');
});

test('the pod is where spec.backup wants it, or else where the members are', () => {
  const nodeSelector = { pool: 'members' };
  const tolerations = [{ key: 'members', operator: 'Exists' }];
  const members = { nodeSelector, tolerations, priorityClassName: 'high' };
  expect(podOf({}, members).pod).toMatchObject({ nodeSelector, tolerations, priorityClassName: undefined });
  const own = { nodeSelector: {}, tolerations: [], priorityClassName: 'low' };
  expect(podOf(own, members).pod).toMatchObject(own);
});

test('autoscalers leave a run alone unless annotations override that, and annotations cannot hide the members', () => {
  const MEMBERS = 'openbao.org/members';
  const podAnnotations = {
    'linkerd.io/inject': 'disabled',
    'karpenter.sh/do-not-disrupt': 'false',
    [MEMBERS]: 'x',
  };
  expect(podOf({}).annotations).toMatchObject({
    'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
    'karpenter.sh/do-not-disrupt': 'true',
  });
  const { annotations } = podOf({ podAnnotations });
  expect(annotations).toMatchObject({
    'linkerd.io/inject': 'disabled',
    'karpenter.sh/do-not-disrupt': 'false',
  });
  expect(annotations?.[MEMBERS]).toContain('https://prod-0.');
});

test('variables of a user are added to those of the operator', () => {
  const env = [{ name: 'BACKUP_MIN_RATE', valueFrom: { configMapKeyRef: { name: 'slow', key: 'rate' } } }];
  expect(podOf({ env }).env).toEqual([...podOf({}).env, ...env]);
});

test.each([
  [undefined, '100m', undefined],
  [4, '100m', '1'],
  ['500m', '100m', '500m'],
  ['50m', '50m', '50m'],
])('with a CPU limit of %s for members, a backup requests %s and is limited to %s', (cpu, request, limit) => {
  const { resources } = podOf({}, { resources: { limits: { cpu } } });
  expect([resources?.requests?.cpu, resources?.limits?.cpu]).toEqual([request, limit]);
});

test('a Job with a token, as a restore has, presents the client certificate but does not log in with it', () => {
  const external = {
    addresses: ['https://bao'],
    clientCertSecretRef: { name: 'client' },
    certAuthRole: 'backup',
  };
  const { values } = podOf({ jwtAuthRole: undefined, tokenSecretRef: { name: 'token' } }, { external });
  expect(values).toMatchObject({ BAO_CLIENT_CERT: expect.any(String), BAO_TOKEN_FILE: expect.any(String) });
  expect(values).not.toHaveProperty('BAO_CERT_ROLE');
});
