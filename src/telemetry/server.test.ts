import { afterEach, expect, test } from '@jest/globals';
import { createMetrics } from './metrics.ts';
import { serveTelemetry, telemetryPort, type TelemetryServer } from './server.ts';

let server: TelemetryServer | undefined;
afterEach(() => server?.close());

test('readiness reports what is missing until it is ready', async () => {
  let missing: string | undefined = 'the first list of pods';
  server = await serveTelemetry({ port: 0, metrics: createMetrics(), missing: () => missing });
  const ready = `http://127.0.0.1:${server.port}/readyz`;
  const before = await fetch(ready);
  expect([before.status, await before.text()]).toEqual([503, 'the first list of pods\n']);
  missing = undefined;
  expect((await fetch(ready)).status).toBe(200);
});

test('metrics are shown as counted', async () => {
  const metrics = createMetrics();
  metrics.reconciles.inc({ controller: 'cluster', outcome: 'done' });
  server = await serveTelemetry({ port: 0, metrics, missing: () => undefined });
  const text = await (await fetch(`http://127.0.0.1:${server.port}/metrics`)).text();
  expect(text).toContain('openbao_operator_reconciles_total{controller="cluster",outcome="done"} 1');
  expect(text).toMatch(/process_resident_memory_bytes \d{8,}/);
});

test.each([
  [undefined, 8080],
  ['9090', 9090],
  // What Kubernetes sets where a Service is called `telemetry`.
  ['tcp://10.96.0.7:8080', 8080],
])('TELEMETRY_PORT=%s means port %s', (TELEMETRY_PORT, port) => {
  expect(telemetryPort({ TELEMETRY_PORT })).toBe(port);
});

test('a TELEMETRY_PORT that is no port is refused by name', () => {
  expect(() => telemetryPort({ TELEMETRY_PORT: 'http' })).toThrow('TELEMETRY_PORT: http is not a port');
});
