import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Failure, messageOf } from '../base/failure.ts';
import type { Metrics } from './metrics.ts';

export interface TelemetryOptions {
  /** The port to listen on; 0 for any free one. */
  readonly port: number;
  readonly metrics: Metrics;
  /** What is still missing before work can be done; undefined when ready. */
  readonly missing: () => string | undefined;
}

export interface TelemetryServer {
  readonly port: number;
  close(): void;
}

/**
 * The port in TELEMETRY_PORT, or 8080. A value such as `tcp://10.96.0.7:8080` is ignored: Kubernetes sets it in every
 * container of a namespace that has a Service called `telemetry`.
 * @throws {Failure} `config` if it is anything else
 */
export function telemetryPort({ TELEMETRY_PORT: given = '' }: NodeJS.ProcessEnv): number {
  if (given === '' || /^(tcp|udp|sctp):\/\//.test(given)) return 8_080;
  const port = Number(given);
  if (Number.isInteger(port) && port >= 0 && port < 65_536) return port;
  throw new Failure('config', `TELEMETRY_PORT: ${given} is not a port`, {
    hint: 'Set it to a number from 0 to 65535, or leave it out to use 8080.',
  });
}

/**
 * Serves `/healthz` (200 while the event loop runs), `/readyz` (503 with what is missing) and `/metrics`. It does not
 * keep the process alive.
 */
export async function serveTelemetry(options: TelemetryOptions): Promise<TelemetryServer> {
  const server = createServer((request, response) => {
    respond(request.url?.split('?')[0] ?? '', response, options).catch((error: unknown) => {
      response.writeHead(500).end(`${messageOf(error)}\n`);
    });
  });
  server.listen(options.port).unref();
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

async function respond(path: string, response: ServerResponse, { metrics, missing }: TelemetryOptions): Promise<void> {
  switch (path) {
    case '/healthz':
      response.end('ok\n');
      return;
    case '/readyz': {
      const lack = missing();
      response.writeHead(lack === undefined ? 200 : 503).end(`${lack ?? 'ok'}\n`);
      return;
    }
    case '/metrics': {
      const text = await metrics.registry.metrics();
      response.setHeader('content-type', metrics.registry.contentType).end(text);
      return;
    }
    default:
      response.writeHead(404).end('There is /healthz, /readyz and /metrics.\n');
  }
}
