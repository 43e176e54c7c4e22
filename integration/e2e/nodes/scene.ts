import { appendFile, mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { expect } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { sleep } from '../../../src/base/time.ts';
import { Pod } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { isReady } from '../../../src/model/members.ts';
import { until } from '../../servers/until.ts';
import { type ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { nodeOf } from '../harness/node.ts';
import { CONTROLLER, RELEASE } from '../harness/release.ts';
import { SlowBackups } from '../harness/slow-backups.ts';
import { Terminal } from '../harness/terminal.ts';
import { Workers } from './workers.ts';
import { type Experience, Writer } from './writer.ts';

/** One line of JSON for each measured fault. The times of docs/contributing/benchmarks.md come from here. */
const RESULTS = 'test-results/nodes.jsonl';

/** Milliseconds for one test: Kubernetes alone takes six minutes to give up a node. */
export const TEST_TIMEOUT_MS = 1_200_000;

/** A member and its node. */
export interface Placed {
  readonly pod: string;
  readonly node: string;
}

/**
 * The cluster `bao` with backups and a member on each worker, a client that writes to it, and an administrator's
 * terminal.
 */
export class Scene implements AsyncDisposable {
  readonly space: TestNamespace;
  readonly workers: Workers;
  readonly backups: SlowBackups;
  readonly cluster: ManagedCluster;
  readonly terminal: Terminal;
  readonly writer: Writer;

  private constructor(parts: Pick<Scene, 'space' | 'workers' | 'backups' | 'terminal' | 'writer'>) {
    ({
      space: this.space,
      workers: this.workers,
      backups: this.backups,
      terminal: this.terminal,
      writer: this.writer,
    } = parts);
    this.cluster = parts.backups.cluster;
  }

  /** Resolves when the cluster has its first backup, and is healthy. */
  static async start(suite: string): Promise<Scene> {
    const space = await TestNamespace.create(suite);
    const backups = await SlowBackups.of(space, 'bao', 3);
    const [workers, terminal, writer] = await Promise.all([
      Workers.find(),
      Terminal.open(space.name),
      Writer.start(space, backups.cluster),
    ]);
    const scene = new Scene({ space, workers, backups, terminal, writer });
    expect(await backups.make('first')).toMatchObject({ succeeded: true });
    await scene.untilHealthy();
    expect((await scene.members()).map(({ node }) => node).sort()).toEqual(workers.names);
    return scene;
  }

  /** All members that have a node, the leader first. */
  async members(): Promise<Placed[]> {
    const labels = 'app.kubernetes.io/component=server';
    const leads = (pod: Stored<Pod>): number =>
      Number(isReady(pod) && pod.metadata.labels?.['openbao-active'] === 'true');
    return (await this.space.client.list(Pod, { namespace: this.space.name, labels }))
      .filter(({ spec }) => spec?.nodeName !== undefined)
      .toSorted((a, b) => leads(b) - leads(a))
      .map((pod) => ({ pod: pod.metadata.name, node: nodeOf(pod) }));
  }

  /** The nodes of the operator's pods that are ready. */
  async operatorNodes(): Promise<string[]> {
    const pods = await this.space.client.list(Pod, { namespace: RELEASE.namespace, ...CONTROLLER });
    return pods.filter(isReady).map(nodeOf);
  }

  /** The leader, once the operator has been moved to its node or away from it. */
  async leader(where: 'with the operator' | 'apart from the operator'): Promise<Placed> {
    await this.writer.untilSteady();
    const leader = await until('a member leads', async () => (await this.members())[0]);
    const wrong = this.workers.names.filter((node) => (node === leader.node) !== (where === 'with the operator'));
    const isPlaced = async (): Promise<boolean> => {
      const nodes = await this.operatorNodes();
      return nodes.length > 0 && !nodes.some((node) => wrong.includes(node));
    };
    if (await isPlaced()) return leader;
    await this.space.kubectl('cordon', ...wrong);
    await this.space.kubectl('delete', 'pods', `--namespace=${RELEASE.namespace}`, `--selector=${CONTROLLER.labels}`);
    await until(`the leader is ${where}`, isPlaced, 120_000);
    await this.space.kubectl('uncordon', ...wrong);
    return leader;
  }

  /**
   * Resolves with the output of `status` once that matches, whatever its line breaks.
   * @param within timeout in milliseconds
   */
  untilStatus(wanted: RegExp, within = 300_000): Promise<string> {
    const check = async (): Promise<string> => {
      const { output } = await this.terminal.type('kubectl openbao status');
      if (wanted.test(output.replace(/\s+/g, ' '))) return output;
      // Each run takes a second of a processor that four nodes share.
      await sleep(3_000);
      throw new Error(output);
    };
    return until(`status prints ${String(wanted)}`, check, within);
  }

  /** Resolves when the operator and `status` find nothing wrong. */
  async untilHealthy(): Promise<void> {
    await untilCondition(this.space, 'bao', { type: 'Ready', status: 'True' });
    await this.untilStatus(/: healthy .* 3 of 3 ready/);
  }

  /**
   * Records what the client has seen of a fault, with further facts, and returns it.
   * @param since in milliseconds since 1970
   */
  async measure(fault: string, since: number, facts: object = {}): Promise<Experience> {
    const experience = await this.writer.experienceSince(since);
    const result = {
      fault,
      ...experience,
      lost: experience.lost.length,
      ...facts,
      openbao: VERSIONS.openbao,
    };
    await mkdir(dirname(RESULTS), { recursive: true });
    await appendFile(RESULTS, `${JSON.stringify(result)}\n`);
    return experience;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // First, since the logs of a failed test are read from the nodes.
    await this.workers[Symbol.asyncDispose]();
    for (const part of [this.terminal, this.backups, this.space]) await part[Symbol.asyncDispose]();
  }
}

/** Whole seconds since a time in milliseconds. */
export function secondsSince(time: number): number {
  return Math.round((Date.now() - time) / 1_000);
}
