import { expect, test } from '@jest/globals';
import { specOf } from '../../api/cluster/resource.ts';
import { merge, SMALLEST } from '../../api/testing/examples.ts';
import { namesOf } from '../../model/names.ts';
import { rehearsalAccount, rehearsalCronJob } from './rehearsal-cron-job.ts';

/** What a rehearsal is made of, for a cluster with these fields beside those of the smallest one. */
function rehearsalOf(spec: object, rehearsal: object = {}, bytes?: number) {
  const metadata = { name: 'bao', namespace: 'team', uid: '', generation: 1 };
  const whole = specOf({ spec: merge(SMALLEST.spec, merge(spec, { backup: { rehearsal } })) });
  const { backup } = whole;
  if (backup?.rehearsal === undefined) throw new Error('has no rehearsals');
  const common = { names: namesOf({ metadata }), image: 'executor', audience: 'openbao', origin: 'uid' };
  const input = {
    ...common,
    spec: whole,
    backup,
    rehearsal: backup.rehearsal,
    server: 'openbao:2.7.0',
    bytes,
  };
  const cronJob = rehearsalCronJob(input);
  const pod = cronJob.spec.jobTemplate.spec?.template.spec;
  const container = pod?.containers[0];
  const { env = [], volumeMounts = [] } = container ?? {};
  const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
  const mounts = Object.fromEntries(volumeMounts.map(({ name, mountPath }) => [mountPath, name]));
  return {
    cronJob,
    pod,
    container,
    variables,
    mounts,
    account: rehearsalAccount(input.names, input.rehearsal),
  };
}

test('REH-2: a rehearsal has neither a login to the cluster, nor its addresses, nor a token of Kubernetes', () => {
  const { pod, container, variables } = rehearsalOf({});
  expect(pod?.automountServiceAccountToken).toBe(false);
  expect(JSON.stringify([pod?.volumes, container?.volumeMounts])).not.toMatch(/serviceAccountToken|jwt/);
  expect(Object.keys(variables).filter((name) => name.startsWith('BAO_'))).toEqual([]);
  expect(container?.args).toEqual(['rehearse']);
});

test('the sandbox finds configuration, seal key and files of the members where they have them', () => {
  const volumes = [
    { name: 'credentials', secret: { secretName: 'gcp' } },
    { name: 'disk', persistentVolumeClaim: { claimName: 'disk' } },
  ];
  const volumeMounts = [
    { name: 'credentials', mountPath: '/openbao/gcp' },
    { name: 'disk', mountPath: '/openbao/disk' },
  ];
  const { pod, variables, mounts } = rehearsalOf({ volumes, volumeMounts });
  expect(variables).toMatchObject({ REHEARSAL_SEAL_FILE: '/openbao/config/server.json' });
  expect(mounts).toEqual({
    '/tmp': 'work',
    '/openbao/config': 'config',
    '/openbao/unseal': 'unseal',
    '/openbao/gcp': 'member-0',
  });
  expect(pod?.volumes).toContainEqual({ name: 'config', configMap: { name: 'bao-config' } });
  expect(pod?.volumes).toContainEqual({ name: 'member-0', secret: { secretName: 'gcp' } });
});

test('the sandbox gets the variables of the members, and those for rehearsals take precedence', () => {
  const unseal = { type: 'transit', credentialsSecretRef: { name: 'transit' } };
  const env = [
    { name: 'VAULT_ADDR', value: 'https://a' },
    { name: 'GOMAXPROCS', value: '2' },
  ];
  const { pod, container, variables, mounts } = rehearsalOf(
    { unseal, env },
    { env: [{ name: 'VAULT_ADDR', value: 'https://b' }] },
  );
  expect(variables).toMatchObject({
    REHEARSAL_ENV_VAULT_ADDR: 'https://b',
    REHEARSAL_ENV_GOMAXPROCS: '2',
  });
  expect(container?.envFrom).toEqual([{ prefix: 'REHEARSAL_ENV_', secretRef: { name: 'transit' } }]);
  expect(mounts).not.toHaveProperty('/openbao/unseal');
  // Their CA, and not their key.
  expect(pod?.volumes?.find(({ name }) => name === mounts['/openbao/tls'])?.secret).toEqual({
    secretName: 'bao-tls',
    items: [{ key: 'ca.crt', path: 'ca.crt' }],
  });
});

test('the sandbox reaches without a proxy what the members do, whichever field has the proxy', () => {
  const env = [{ name: 'https_proxy', value: 'http://proxy:3128' }];
  const exceptions = (spec: object, rehearsal?: object) =>
    rehearsalOf(spec, rehearsal).variables['REHEARSAL_ENV_NO_PROXY']?.split(',');
  expect(exceptions({})).toBeUndefined();
  expect(exceptions({ env })).toContain('.team.svc');
  expect(exceptions({}, { env })).toContain('.team.svc');
  expect(exceptions({ backup: { env: [...env, { name: 'no_proxy', value: 'kms' }] } })).toEqual(
    expect.arrayContaining(['$(no_proxy)', '.team.svc']),
  );
  expect(exceptions({ unseal: { type: 'transit', credentialsSecretRef: { name: 'transit' } } })).toEqual(
    expect.arrayContaining(['$(REHEARSAL_ENV_NO_PROXY)', '.team.svc']),
  );
});

test('a rehearsal gets the seal of a cloud, but not that of a device', () => {
  expect(rehearsalOf({ unseal: { type: 'awskms' } }).variables).toHaveProperty('REHEARSAL_SEAL_FILE');
  const { variables, mounts } = rehearsalOf({ unseal: { type: 'pkcs11' } });
  expect(variables).not.toHaveProperty('REHEARSAL_SEAL_FILE');
  expect(mounts).toEqual({ '/tmp': 'work' });
});

const sha256 = 'a'.repeat(64);

test('the plugin of a seal is copied out of the image of the members, and its path is never read by a shell', () => {
  const file = '/opt/my plugins/$(kms)';
  const { pod, variables } = rehearsalOf({ unseal: { type: 'awskms', plugin: { file, sha256 } } });
  expect(pod?.initContainers?.[0]?.command).toEqual([
    ...['sh', '-c', expect.stringMatching(/ && cp "\$0" \/tmp\/plugins$/)],
    file,
  ]);
  expect(variables).toMatchObject({ REHEARSAL_PLUGIN_DIR: '/tmp/plugins' });
});

test('of the init containers of the members, only that which brings the plugin runs, and without their data', () => {
  const at = (name: string) => ({ name, mountPath: `/openbao/${name}` });
  const { pod } = rehearsalOf({
    unseal: { type: 'awskms', plugin: { file: '/openbao/plugins/kms', sha256 } },
    volumes: ['plug', 'plugins'].map((name) => ({ name, emptyDir: {} })),
    volumeMounts: [at('plug'), at('plugins')],
    initContainers: [
      { name: 'other', image: 'other', volumeMounts: [at('plug')] },
      { name: 'backup', image: 'kms', volumeMounts: [at('data'), at('plugins')] },
    ],
  });
  const mount = { name: 'member-0', mountPath: '/openbao/plugins' };
  expect(pod?.initContainers).toMatchObject([
    { name: 'plugin-0', image: 'kms', volumeMounts: [mount] },
    { name: 'openbao', volumeMounts: expect.arrayContaining([{ ...mount, readOnly: true }]) },
  ]);
  expect(pod?.volumes?.filter(({ name }) => name.startsWith('member-'))).toEqual([{ name: 'member-0', emptyDir: {} }]);
});

test('the plugin of a seal is downloaded with the credentials that members have for its registry', () => {
  const plugin = { image: 'localhost:5000/kms', version: 'v1', sha256, pullSecretRef: { name: 'login' } };
  const { pod, variables, mounts } = rehearsalOf({ unseal: { type: 'awskms', plugin } });
  expect(variables).toMatchObject({ REHEARSAL_ENV_DOCKER_CONFIG: '/openbao/registry' });
  expect(variables).not.toHaveProperty('REHEARSAL_PLUGIN_DIR');
  expect(mounts).toMatchObject({ '/openbao/registry': 'registry' });
  expect(pod?.volumes?.find(({ name }) => name === 'registry')?.secret?.secretName).toBe('login');
});

test('rehearsals have the identity of backups, unless they are given their own', () => {
  const usual = rehearsalOf({});
  expect([usual.account, usual.pod?.serviceAccountName]).toEqual([undefined, 'bao-backup-serviceaccount']);
  const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::111122223333:role/rehearsal' };
  const { account, pod } = rehearsalOf({}, { serviceAccountTemplate: { metadata: { annotations } } });
  expect(account?.metadata).toMatchObject({ name: 'bao-rehearsal-serviceaccount', annotations });
  expect(pod?.serviceAccountName).toBe('bao-rehearsal-serviceaccount');
});

test('a sandbox for external servers has the seal that the user gives, or none', () => {
  const spec = { external: { addresses: ['https://vault:8200'] } };
  expect(rehearsalOf(spec).variables).not.toHaveProperty('REHEARSAL_SEAL_FILE');
  const { pod, variables } = rehearsalOf(spec, { sealSecretRef: { name: 'seal' } });
  expect(variables).toMatchObject({ REHEARSAL_SEAL_FILE: '/openbao/unseal/seal.json' });
  expect(pod?.volumes).toContainEqual({ name: 'unseal', secret: { secretName: 'seal', defaultMode: 0o440 } });
});

test('a rehearsal asks for disk space by the size of the latest backup, and for the memory of a member', () => {
  const resources = { requests: { memory: '1Gi' }, limits: { memory: '2Gi' } };
  const { pod, container } = rehearsalOf({ resources }, {}, 2 ** 27);
  expect(container?.resources).toEqual({
    requests: { cpu: '100m', memory: '1216Mi', 'ephemeral-storage': '2Gi' },
    limits: { memory: '2432Mi', 'ephemeral-storage': '2Gi' },
  });
  // A quota counts the larger one of both containers.
  expect(pod?.initContainers?.[0]?.resources).toEqual(container?.resources);
  expect(pod?.volumes).toContainEqual({ name: 'work', emptyDir: { sizeLimit: '2Gi' } });
  const own = rehearsalOf({}, { resources: { requests: { 'ephemeral-storage': '40Gi' } } });
  expect(own.pod?.volumes).toContainEqual({ name: 'work', emptyDir: { sizeLimit: '40Gi' } });
});

const DISK = 'ephemeral-storage';

test.each([
  ['nothing', {}, ['100m', '448Mi', '1Gi'], [undefined, '896Mi', '1Gi']],
  ['more disk', { limits: { [DISK]: '50Gi' } }, ['100m', '448Mi', '1Gi'], [undefined, '896Mi', '50Gi']],
  ['more memory', { requests: { memory: '2Gi' } }, ['100m', '2Gi', '1Gi'], [undefined, '4096Mi', '1Gi']],
  ['low limits', { limits: { cpu: 0.05, memory: '400M' } }, [0.05, '400M', '1Gi'], [0.05, '400M', '1Gi']],
])(
  'with %s in rehearsal.resources, the other defaults stay, and no request exceeds its limit',
  (_what, resources, requests, limits) => {
    const { pod, container } = rehearsalOf({}, { resources });
    const amounts = (all: Record<string, string> = {}) => [all.cpu, all.memory, all[DISK]];
    expect([amounts(container?.resources?.requests), amounts(container?.resources?.limits)]).toEqual([
      requests,
      limits,
    ]);
    expect(pod?.volumes).toContainEqual({ name: 'work', emptyDir: { sizeLimit: limits[2] } });
  },
);

test.each([
  [200e6, '704Mi', '1408Mi', '2Gi'],
  [3 * 2 ** 30, '704Mi', '12992Mi', '16Gi'],
])('a backup of %d bytes gets %s to %s of memory, and %s of disk', (bytes, request, limit, disk) => {
  expect(rehearsalOf({}, {}, bytes).container?.resources).toMatchObject({
    requests: { memory: request, [DISK]: disk },
    limits: { memory: limit, [DISK]: disk },
  });
});

test.each([
  ['0 5 * * 0', {}, { schedule: '0 5 * * 0', timeZone: 'Etc/UTC', suspend: false }],
  ['0 5 * * 0', { paused: true }, { schedule: '0 5 * * 0', suspend: true }],
  [undefined, {}, { schedule: '0 0 31 2 *', suspend: true }],
])('with the schedule %s and %j, rehearsals start as they should', (schedule, spec, expected) => {
  expect(rehearsalOf(spec, { schedule }).cronJob.spec).toMatchObject(expected);
});

test.each([
  [{}, 400e6, 61],
  [{}, 10e9, 161],
  [{ timeout: '1h' }, 10e9, 61],
])('with %j, the rehearsal of %d bytes ends after %d minutes', (rehearsal, bytes, minutes) => {
  const { spec } = rehearsalOf({}, rehearsal, bytes).cronJob;
  expect(spec.jobTemplate.spec?.template.spec?.activeDeadlineSeconds).toBe(60 * minutes);
});
