import { filesWith } from '../../../../simulation/machine/files.ts';
import type { Server } from '../../../../simulation/openbao/server.ts';
import type { OpenBaoRestore, RestoreStatus } from '../../../api/restore.ts';
import { Pod } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { staticKey } from '../../testing/openbao-fixture.ts';
import { initRequests } from '../../testing/origin.ts';
import { RunningCluster, SEAL_KEY } from '../../testing/running-cluster.ts';
import { reconcileRestore } from '../reconcile.ts';

/** What differs from a restore into three members. */
interface Scenario {
  readonly replicas?: number;
  /** Fields of the cluster's spec. */
  readonly spec?: object;
  /** Fields of the restore's spec. */
  readonly wanted?: object;
  /** Starts the server whose backup is restored. */
  readonly source?: ((kube: RunningCluster) => Server) | undefined;
}

/** An earlier cluster of the same name and seal key, which has another TLS key for Raft. */
function earlierCluster({ openbao }: RunningCluster): Server {
  const settings = { keys: [staticKey(SEAL_KEY)], initialize: initRequests({ sealKey: SEAL_KEY }) } as const;
  return openbao.start('source', { ...settings, ca: undefined });
}

/**
 * The same cluster with its root key under a seal key. After a restore of it, a member goes on serving without that
 * key.
 */
export const underSealKey =
  (key: Buffer | string = SEAL_KEY) =>
  ({ openbao }: RunningCluster): Server => {
    const { replica } = openbao.leader;
    const peers = [{ id: 'source', host: `source.${openbao.domain}`, isVoter: true }];
    const keys = [staticKey(key), staticKey(SEAL_KEY)] as const;
    const source = openbao.start('source', { keys, ca: undefined }, { replica: replica && { ...replica, peers } });
    openbao.fake.raft.elect(source);
    openbao.fake.respond(source, {
      method: 'POST',
      path: 'sys/rotate/root',
      token: openbao.fake.rootToken(source),
    });
    return source;
  };

/** A running cluster whose backups are paused for the restore `undo`. */
export class RestoringCluster extends RunningCluster {
  /** The key of the backup that is to be restored. */
  key = '';
  /** How often the data was replaced. */
  replacements = 0;

  /** A cluster whose restore was not reconciled yet. */
  static async prepare(scenario: Scenario = {}): Promise<RestoringCluster> {
    const { replicas = 3, wanted, source = earlierCluster } = scenario;
    const kube = await new RestoringCluster().start({ replicas, ...scenario.spec });
    await kube.#backUp(source(kube));
    kube.world.observe(({ type }) => (kube.replacements += Number(type === 'restore')));
    const spec = { cluster: 'bao', source: { cluster: 'source' }, ...wanted };
    kube.api.create(OpenBaoRestores, { metadata: { namespace: kube.namespace, name: 'undo' }, spec });
    await kube.reconcile('bao');
    kube.events.length = 0;
    return kube;
  }

  /** The restore as it is stored now. */
  get restore(): Stored<OpenBaoRestore> {
    const restore = this.get(OpenBaoRestores, 'undo');
    if (restore === undefined) throw new Error('the restore is gone');
    return restore;
  }

  /** The status of the restore. */
  get status(): RestoreStatus {
    return this.restore.status ?? {};
  }

  /** Members whose pods are gone, or about to go. */
  get deleted(): string[] {
    const stays = (pod?: Stored<Pod>): boolean => pod !== undefined && !pod.metadata.deletionTimestamp;
    return [...this.disks.keys()].filter((member) => !stays(this.get(Pod, member)));
  }

  /** Has the operator reconcile the restore once. */
  async reconcileRestore(): Promise<void> {
    await reconcileRestore(this.operator, 'team/undo', new AbortController().signal);
  }

  /** Reconciles the restore every few seconds, up to the moment in which it reaches a phase. */
  async until(phase: string): Promise<void> {
    for (let steps = 0; this.status.phase !== phase; steps += 1) {
      if (steps > 60) throw new Error(`stays ${this.status.phase ?? ''}: ${this.status.message ?? ''}`);
      await this.reconcileRestore();
      if (this.status.phase !== phase) await this.pass(4_000);
    }
  }

  async #backUp(source: Server): Promise<void> {
    const { world } = this;
    const env = {
      BACKUP_BUCKET: 'backups',
      BACKUP_NAMESPACE: this.namespace,
      BACKUP_CLUSTER: 'source',
      BAO_ADDR: source.address,
      BAO_TOKEN: world.openbao.rootToken(source),
      BACKUP_OUTPUT: 'json',
      AWS_ACCESS_KEY_ID: 'backups',
    };
    const launch = { owner: 'person', args: ['backup'], env, files: filesWith() };
    const { report, process } = await world.finish(world.start('executor', launch));
    if (report?.backup === undefined) throw new Error(process.stdout + process.stderr);
    this.key = report.backup.key;
    world.openbao.stop(source);
  }
}
