import { randomBytes } from 'node:crypto';
import { KubeClient } from '../../../src/kube/client.ts';
import { connectToKubernetes } from '../../../src/kube/connect.ts';
import type { KubeConnection } from '../../../src/kube/connection.ts';
import { type ConfigMap, Namespace } from '../../../src/kube/kinds.ts';
import type { KubeManifest } from '../../../src/kube/object.ts';
import { createLogger, type Logger } from '../../../src/telemetry/log.ts';

/** A namespace of its own in the test cluster, and a client for it. Whatever runs there ends with it. */
export interface KubeFixture extends AsyncDisposable {
  readonly connection: KubeConnection;
  readonly client: KubeClient;
  readonly namespace: string;
  /** Aborted when the fixture is disposed of, or before that by a test. */
  readonly stop: AbortController;
  /** What was logged, one JSON object each. */
  readonly logged: Record<string, unknown>[];
  readonly log: Logger;
  /** A ConfigMap that contains `text`. */
  readonly note: (name: string, text: string, labels?: Record<string, string>) => KubeManifest<ConfigMap>;
}

/** Opens a fixture in the cluster that KUBECONFIG names. */
export async function openKubeFixture(): Promise<KubeFixture> {
  const connection = await connectToKubernetes(process.env);
  const client = new KubeClient(connection, { agent: 'workshop' });
  const namespace = `kube-${randomBytes(4).toString('hex')}`;
  await client.create(Namespace, { metadata: { name: namespace } });
  const stop = new AbortController();
  const logged: Record<string, unknown>[] = [];
  return {
    connection,
    client,
    namespace,
    stop,
    logged,
    log: createLogger('debug', { write: (line) => logged.push(JSON.parse(line) as Record<string, unknown>) }),
    note: (name, text, labels) => ({ metadata: { namespace, name, labels }, data: { text } }),
    async [Symbol.asyncDispose]() {
      stop.abort();
      await client.delete(Namespace, { name: namespace });
      client.close();
    },
  };
}
