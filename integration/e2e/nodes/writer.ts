import { readFile } from 'node:fs/promises';
import { APP_IMAGES } from '../../../scripts/app-images.ts';
import { desired } from '../../../src/kube/apply.ts';
import { ConfigMap, Pod } from '../../../src/kube/kinds.ts';
import { API_PORT } from '../../../src/model/names.ts';
import { until } from '../../servers/until.ts';
import type { NamespaceAccess } from '../harness/access.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import type { ManagedCluster } from '../harness/managed.ts';
import { ON_CONTROL_PLANE } from '../harness/node.ts';

const NAME = 'writer';
const SCRIPT = 'write-loop.ts';

/** How many writes in a row have to succeed for the cluster to count as steady: those of five seconds. */
const STEADY = 20;

/** One line of the writer. Times are milliseconds since 1970. */
export interface Write {
  readonly number: number;
  readonly sent: number;
  readonly answered: number;
  readonly isAcknowledged: boolean;
}

/** What a client has seen since some time. */
export interface Experience {
  /** The longest time without an acknowledged write: for a client, there was no leader. */
  readonly secondsWithoutLeader: number;
  /** Seconds in which any write failed. */
  readonly secondsWithErrors: number;
  readonly acknowledged: number;
  readonly failed: number;
  /** Acknowledged writes that the cluster does not have, also from before that time. */
  readonly lost: readonly Write[];
}

/** A client that writes through the cluster's Service all along, from the node that no test stops. */
export class Writer {
  readonly #space: NamespaceAccess;
  readonly #cluster: ManagedCluster;

  private constructor(space: NamespaceAccess, cluster: ManagedCluster) {
    this.#space = space;
    this.#cluster = cluster;
  }

  /** Resolves when its writes succeed. It ends with its namespace. */
  static async start(space: NamespaceAccess, cluster: ManagedCluster): Promise<Writer> {
    const { names } = cluster;
    const data = {
      [SCRIPT]: await readFile(new URL(SCRIPT, import.meta.url), 'utf8'),
      'ca.crt': cluster.ca ?? '',
    };
    const env = {
      ADDRESS: `https://${names.cluster}.${names.namespace}.svc:${API_PORT}`,
      TOKEN: await cluster.adminToken(),
      CA_FILE: '/writer/ca.crt',
    };
    await space.apply(desired(ConfigMap, { metadata: { name: NAME }, data }), desired(Pod, podWith(env)));
    await space.untilReady(NAME);
    const writer = new Writer(space, cluster);
    await writer.untilSteady();
    return writer;
  }

  /** Resolves when no write has failed for some seconds from now on. */
  async untilSteady(): Promise<void> {
    const since = Date.now();
    const isSteady = async (): Promise<boolean> => {
      const last = (await this.#writes(`--tail=${STEADY}`)).filter(({ sent }) => sent > since);
      return last.length === STEADY && last.every(({ isAcknowledged }) => isAcknowledged);
    };
    await until('all writes succeed', isSteady, 300_000);
  }

  /**
   * Waits until writes succeed again, and checks each acknowledged one against the cluster.
   * @param since in milliseconds since 1970
   */
  async experienceSince(since: number): Promise<Experience> {
    await this.untilSteady();
    const all = await this.#writes();
    const { keys } = (await this.#cluster.read('secret/writes?list=true')) as { keys: string[] };
    const stored = new Set(keys.map(Number));
    const recent = all.filter(({ answered }) => answered >= since);
    const times = [since, ...recent.filter((write) => write.isAcknowledged).map(({ answered }) => answered)];
    const failures = recent.filter(({ isAcknowledged }) => !isAcknowledged).map(({ sent }) => sent);
    const seconds = (milliseconds: number): number => Math.round(milliseconds / 100) / 10;
    return {
      secondsWithoutLeader: seconds(Math.max(...times.map((time, index) => time - (times[index - 1] ?? time)))),
      secondsWithErrors: new Set(failures.map((sent) => Math.floor(sent / 1_000))).size,
      acknowledged: times.length - 1,
      failed: failures.length,
      lost: all.filter(({ isAcknowledged, number }) => isAcknowledged && !stored.has(number)),
    };
  }

  async #writes(...options: readonly string[]): Promise<Write[]> {
    const lines = (await this.#space.kubectl('logs', NAME, ...options)).match(/^\d+ \d+ \d+ \d+$/gm) ?? [];
    return lines.map((line) => {
      const [number = 0, sent = 0, answered = 0, status] = line.split(' ').map(Number);
      return { number, sent, answered, isAcknowledged: status === 204 };
    });
  }
}

function podWith(env: Readonly<Record<string, string>>): Pod & { metadata: { name: string } } {
  const container = {
    name: NAME,
    // This image is used for its Node.
    image: APP_IMAGES['backup-executor'],
    command: ['/app/node', `/writer/${SCRIPT}`],
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    resources: CPU_SHARE,
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: NAME, mountPath: '/writer' }],
  };
  return {
    metadata: { name: NAME },
    spec: {
      ...ON_CONTROL_PLANE,
      // A restart would use the numbers again.
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 0,
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [container],
      volumes: [{ name: NAME, configMap: { name: NAME } }],
    },
  };
}
