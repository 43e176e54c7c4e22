import { ensureCluster } from '../../../scripts/kind.ts';
import { run } from '../../../scripts/run.ts';
import { onNode } from '../harness/node.ts';

const TABLE = 'inet partition';

/** What can happen to the workers of the cluster. Disposing of it undoes all of that. */
export class Workers implements AsyncDisposable {
  readonly names: readonly string[];

  private constructor(names: readonly string[]) {
    this.names = names;
  }

  static async find(): Promise<Workers> {
    return new Workers((await ensureCluster()).nodes.slice(1));
  }

  /** Ends all processes of these nodes at once, without a word to anyone. Their disks stay. */
  async switchOff(...nodes: readonly string[]): Promise<void> {
    await run('docker', ['kill', ...nodes]);
  }

  /** Boots nodes that are off. */
  async switchOn(...nodes: readonly string[]): Promise<void> {
    await run('docker', ['start', ...nodes]);
  }

  /**
   * Drops packets between a node and the others, while it keeps running.
   * @param what `raft` drops only those between members, so that Kubernetes notices nothing
   */
  async cutOff(node: string, what: 'all' | 'raft'): Promise<void> {
    const matches = what === 'all' ? [''] : ['tcp dport 8201', 'tcp sport 8201'];
    const chain = (hook: string, device: string): string =>
      `chain ${hook} { type filter hook ${hook} priority -300; ` +
      `${matches.map((match) => `${device} eth0 ${match} drop;`).join(' ')} }`;
    await onNode(
      node,
      'nft',
      `table ${TABLE} { ${chain('prerouting', 'iifname')}; ${chain('postrouting', 'oifname')}; }`,
    );
  }

  /** Ends {@link cutOff}. Harmless without it. */
  async reconnect(node: string): Promise<void> {
    await onNode(node, 'nft', `add table ${TABLE}; delete table ${TABLE}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.switchOn(...this.names);
    for (const node of this.names) await this.reconnect(node);
    await run('kubectl', ['uncordon', ...this.names]);
    await run('kubectl', ['wait', '--for=condition=Ready', 'node', '--all', '--timeout=300s']);
  }
}
