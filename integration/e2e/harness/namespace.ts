import { randomBytes } from 'node:crypto';
import { run } from '../../../scripts/run.ts';
import { matches } from '../../../src/kube/apply.ts';
import type { KubeClient } from '../../../src/kube/client.ts';
import { Namespace } from '../../../src/kube/kinds.ts';
import { NamespaceAccess, newClient } from './access.ts';
import { keepEvidence } from './evidence.ts';
import { markKeysSaved } from './seal-keys.ts';

/** Options of a test namespace. */
export interface NamespaceOptions {
  /** Whether it enforces the Pod Security level `restricted`; true unless given. */
  readonly restricted?: boolean;
  /** Whether the name is `suite` as it stands, for manifests that name their namespace; false unless given. */
  readonly exactName?: boolean;
}

/** Marks test namespaces. No other namespace is ever deleted. */
const OURS = { 'openbao.org/made-by': 'e2e' } as const;

/**
 * A namespace for one suite: those that run at the same time do not see each other.
 *
 * With `shared` it lives as long as the tests of a file. If one of them has failed by then, the logs, events and
 * objects that are there are written to a folder, whose name is printed. `KEEP=1` leaves the namespace in the cluster.
 */
export class TestNamespace extends NamespaceAccess {
  /** @param suite the prefix of the name */
  static async create(suite: string, options: NamespaceOptions = {}): Promise<TestNamespace> {
    const { restricted = true, exactName = false } = options;
    const client = await newClient();
    const name = exactName ? suite : `${suite}-${randomBytes(4).toString('hex')}`;
    const labels = { ...OURS, ...(restricted && { 'pod-security.kubernetes.io/enforce': 'restricted' }) };
    if (exactName) await makeRoom(client, name);
    await client.create(Namespace, { metadata: { name, labels } });
    return new TestNamespace(name, client);
  }

  /** Takes over a namespace that another process created. Disposing of the result deletes it. */
  static async adopt(name: string): Promise<TestNamespace> {
    return new TestNamespace(name, await newClient());
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    if ((globalThis as { hasFailures?: boolean }).hasFailures) {
      const folder = await keepEvidence(this.name);
      process.stderr.write(`\nA test has failed. What was in its namespace ${this.name}: ${folder}\n`);
    }
    // Kubernetes finishes the deletion in the background.
    if (!process.env.KEEP) {
      await markKeysSaved(this.client, this.name);
      await this.client.delete(Namespace, { name: this.name });
    }
    await super[Symbol.asyncDispose]();
  }
}

/** Removes what an earlier run has left under a name, and waits until it is gone. */
async function makeRoom(client: KubeClient, name: string): Promise<void> {
  const there = await client.get(Namespace, { name });
  if (there === undefined) return;
  if (!matches(there.metadata.labels, OURS)) {
    throw new Error(
      `the namespace ${name} was not created by the tests, which need its name: delete it if it is not in use`,
    );
  }
  await markKeysSaved(client, name);
  await run('kubectl', ['delete', 'namespace', name, '--ignore-not-found', '--timeout=300s']);
}
