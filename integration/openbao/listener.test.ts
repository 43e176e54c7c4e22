import { expect, test } from '@jest/globals';
import { specOf } from '../../src/api/cluster/resource.ts';
import { memberConfiguration } from '../../src/controller/manifests/configuration.ts';
import { namesOf } from '../../src/model/names.ts';
import { OpenBaoServer } from '../servers/openbao.ts';

interface Written {
  readonly telemetry?: unknown;
  readonly listener: readonly [{ readonly tcp: Readonly<Record<string, unknown>> }];
}

/** What the operator writes for these settings of a cluster. */
function written(listener: object): Written {
  const names = namesOf({ metadata: { name: 'bao', namespace: 'team', uid: '', generation: 1 } });
  const input = { image: 'openbao:2.6.2', members: 1, unsealKeyId: '' };
  const configuration = memberConfiguration(names, specOf({ spec: { network: { listener } } }), input);
  return JSON.parse(JSON.stringify(configuration)) as Written;
}

test('OpenBao takes all settings of spec.network.listener, and serves its metrics without a token', async () => {
  const { telemetry, listener } = written({
    unauthenticatedMetricsAccess: true,
    maxRequestSize: 1_048_576,
    maxRequestDuration: '1m',
    tlsMinVersion: 'tls13',
    proxyProtocolAuthorizedAddrs: ['10.0.0.0/8', 'fd00::1'],
    xForwardedForAuthorizedAddrs: ['0.0.0.0/0'],
    xForwardedForHopSkips: 1,
  });
  const usual = Object.keys(written({}).listener[0].tcp);
  const settings = Object.entries(listener[0].tcp).filter(([name]) => !usual.includes(name));
  await using server = await OpenBaoServer.start({
    listener: Object.fromEntries(settings),
    config: { telemetry },
  });
  const [{ address } = { address: '' }] = server.nodes;
  const metrics = await fetch(`${address}/v1/sys/metrics?format=prometheus`);
  expect(await metrics.text()).toContain('vault_core_unsealed');
  // It reads the header, which has fewer addresses than are to be skipped.
  const health = (headers: Record<string, string>) => fetch(`${address}/v1/sys/health`, { headers });
  expect((await health({})).status).toBe(200);
  expect((await health({ 'X-Forwarded-For': '1.2.3.4' })).status).toBe(400);
});
