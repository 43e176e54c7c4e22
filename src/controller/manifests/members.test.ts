import { expect, test } from '@jest/globals';
import { specOf } from '../../api/cluster/resource.ts';
import { StatefulSet } from '../../kube/kinds.ts';
import { namesOf } from '../../model/names.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { memberConfiguration } from './configuration.ts';
import { statefulSet } from './stateful-set.ts';

const names = namesOf({ metadata: { name: 'bao', namespace: 'team', uid: '', generation: 1 } });

function podOf(spec: object) {
  const set = statefulSet({
    names,
    spec: specOf({ spec }),
    replicas: 3,
    image: 'openbao:2.6.2',
    restartOn: '',
  });
  const { containers = [], initContainers, volumes = [] } = set.spec?.template.spec ?? {};
  const [server, beside] = containers;
  const { env = [], volumeMounts = [] } = server ?? {};
  return { server, beside, env, volumeMounts, initContainers, volumes };
}

test('members have the variables, volumes and containers of their spec beside those that OpenBao needs', () => {
  const env = [{ name: 'GOMEMLIMIT', valueFrom: { resourceFieldRef: { resource: 'limits.memory' } } }];
  const volumes = [{ name: 'keys', secret: { secretName: 'gcp' } }];
  const volumeMounts = [{ name: 'keys', mountPath: '/openbao/keys', readOnly: true }];
  const sidecar = { name: 'ship', image: 'ship:1', args: ['--follow'], volumeMounts };
  const init = { name: 'fetch', image: 'fetch:1', securityContext: { runAsUser: 7 } };
  const bare = podOf({});
  const pod = podOf({ env, volumes, volumeMounts, initContainers: [init], sidecars: [sidecar] });
  expect(pod.server).toEqual({
    ...bare.server,
    env: [...bare.env, ...env],
    volumeMounts: [...bare.volumeMounts, ...volumeMounts],
  });
  expect(pod.volumes).toEqual([...bare.volumes, ...volumes]);
  expect(pod.initContainers).toEqual([init]);
  // Namespaces that enforce the level `restricted` let it in.
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
  expect(pod.beside).toEqual({ ...sidecar, securityContext });
});

test('members restart for another identity at their cloud, which they get only when they start', async () => {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const restartOn = async (metadata?: object) => {
    const spec = metadata && { serviceAccountTemplate: { metadata } };
    kube.putCluster('bao', { ...spec }, { initialized: true });
    await kube.reconcile('bao');
    return kube.get(StatefulSet, 'bao')?.spec?.template.metadata?.annotations?.['openbao.org/restart-on'];
  };
  const before = await restartOn();
  expect(await restartOn({ labels: { team: 'a' } })).toBe(before);
  expect(await restartOn({ annotations: { role: 'a' } })).not.toBe(before);
});

function configurationOf(listener: object, configuration?: object) {
  const spec = specOf({ spec: { network: { listener }, configuration } });
  const input = { image: 'openbao:2.6.2', members: 1, unsealKeyId: 'key' };
  const written = JSON.parse(JSON.stringify(memberConfiguration(names, spec, input))) as {
    telemetry?: unknown;
    listener: [{ tcp: Record<string, unknown> }];
  };
  return { ...written, tcp: written.listener[0].tcp };
}

test('Prometheus may read metrics without a token if the spec allows it', () => {
  expect(configurationOf({})).not.toHaveProperty('telemetry');
  expect(configurationOf({}).tcp).not.toHaveProperty('telemetry');
  const open = { unauthenticatedMetricsAccess: true };
  expect(configurationOf(open)).toMatchObject({
    telemetry: [{ disable_hostname: true }],
    tcp: { telemetry: [{ unauthenticated_metrics_access: true }] },
  });
  const own = [{ prometheus_retention_time: '1h' }];
  expect(configurationOf(open, { telemetry: own }).telemetry).toEqual(own);
});

test('addresses of clients come from the proxies that are listed, and other clients can still connect', () => {
  const addresses = ['10.0.0.0/8'];
  const { tcp } = configurationOf({
    proxyProtocolAuthorizedAddrs: addresses,
    xForwardedForAuthorizedAddrs: addresses,
    xForwardedForHopSkips: 1,
    maxRequestSize: 1_048_576,
    maxRequestDuration: '30s',
    tlsMinVersion: 'tls13',
  });
  expect(tcp).toMatchObject({
    proxy_protocol_behavior: 'allow_authorized',
    proxy_protocol_authorized_addrs: addresses,
    x_forwarded_for_authorized_addrs: addresses,
    x_forwarded_for_hop_skips: 1,
    x_forwarded_for_reject_not_present: false,
    x_forwarded_for_reject_not_authorized: false,
    max_request_size: 1_048_576,
    max_request_duration: '30s',
    tls_min_version: 'tls13',
  });
});
