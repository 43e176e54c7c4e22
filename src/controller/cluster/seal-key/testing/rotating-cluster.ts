import { readArchive } from '../../../../../simulation/openbao/archive.ts';
import { LeakedKey } from '../../../../../simulation/openbao/leaked-key.ts';
import { rootKeyIn } from '../../../../../simulation/openbao/seal.ts';
import type { Entries } from '../../../../../simulation/openbao/storage.ts';
import type { RotationStatus } from '../../../../api/cluster/unseal-rotation.ts';
import { findCondition } from '../../../../api/condition.ts';
import { CronJob, Job, Secret } from '../../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../../model/clusters.ts';
import { jobFromCronJob } from '../../../../model/job-from-cron-job.ts';
import { digestOf } from '../../../../seal-keys/keys.ts';
import { REQUESTED } from '../../../../seal-keys/rotation.ts';
import { staticKey } from '../../../testing/openbao-fixture.ts';
import type { Origin } from '../../../testing/origin.ts';
import { RunningCluster, SEAL_KEY, type SpecFields } from '../../../testing/running-cluster.ts';

/** Seal keys in the order in which tests use them. */
export const KEYS = [SEAL_KEY, Buffer.from('2'.repeat(32)), Buffer.from('3'.repeat(32))] as const;
/** The IDs of {@link KEYS}. */
export const IDS = KEYS.map(digestOf) as [string, string, string];

/** A snapshot that an executor has taken, by the keys that open it. */
export interface TakenBackup {
  readonly archive: Buffer;
  readonly sealKeyId: string;
  readonly root: string;
  /** Whether the holder of the first key and all backups can read what is written at this time. */
  readonly isExposed: boolean;
}

/** A running cluster whose seal key is to be rotated, with a view of its keys. */
export class RotatingCluster extends RunningCluster {
  /** The backups that were taken after {@link start}. */
  readonly backups: TakenBackup[] = [];

  /** Starts the cluster, and records all backups from then on. */
  override async start(spec: SpecFields = {}, origin: Origin = {}): Promise<this> {
    await super.start(spec, origin);
    const leaked = new LeakedKey(staticKey(KEYS[0]), this.#entries);
    this.world.observe((observation) => {
      if (observation.type !== 'snapshot') return;
      const { archive } = observation;
      const { entries, signedBy } = readArchive(archive) ?? {};
      if (entries === undefined || signedBy === undefined) throw new Error('a snapshot is damaged');
      const sealKeyId = signedBy.id;
      const root = rootKeyIn(entries).id;
      this.backups.push({ archive, sealKeyId, root, isExposed: leaked.exposes(entries) });
    });
    return this;
  }

  /** The rotation in the status of the cluster. */
  get rotation(): RotationStatus | undefined {
    return this.cluster.status?.sealKeyRotation;
  }

  /** ID of the seal key that encrypts the root key. */
  get root(): string {
    return rootKeyIn(this.#entries).id;
  }

  /** IDs of the keys of each running member, the current one first. */
  get loaded(): string[][] {
    return this.world.openbao.raft.servers.map(({ settings }) => settings.keys.map(({ id }) => id));
  }

  get #entries(): Entries {
    return this.disks.get('bao-0')?.replica?.entries ?? new Map();
  }

  /** Requests a rotation to one of {@link KEYS}, as the plugin does. */
  request(index = 1, name = 'bao-unseal-key-next'): void {
    const retired = KEYS.slice(0, index).map((key) => [`retired-${digestOf(key)}`, key.toString()] as const);
    const stringData = { key: String(KEYS[index]), ...Object.fromEntries(retired) };
    this.put(Secret, { metadata: { name }, stringData });
    this.api.patch(OpenBaoClusters, this.cluster.metadata, {
      metadata: { annotations: { [REQUESTED]: '' } },
    });
  }

  /** Reconciles until the rotation is in a phase. */
  async until(phase: string, each: () => Promise<void> = () => this.run(1)): Promise<void> {
    for (let steps = 0; this.rotation?.phase !== phase; steps += 1) {
      const stalled = findCondition(this.cluster.status?.conditions, 'Stalled');
      if (steps > 60) throw new Error(`not ${phase}: ${JSON.stringify([this.rotation, stalled])}`);
      await each();
    }
  }

  /** Runs a backup as the schedule would, unless backups are suspended. */
  async schedule(): Promise<void> {
    const cronJob = this.get(CronJob, 'bao-backup');
    if (cronJob?.spec.jobTemplate.spec?.suspend !== false) return;
    this.api.create(Job, jobFromCronJob(cronJob, `scheduled-${this.api.version}`, { isManual: false }));
    await this.pass(10_000);
  }
}
