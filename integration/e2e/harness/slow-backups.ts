import { expect } from '@jest/globals';
import type { ClusterStatus } from '../../../src/api/cluster/status.ts';
import { MIN_PART_SIZE } from '../../../src/api/target.ts';
import { manifestKey } from '../../../src/archive/keys.ts';
import { hasBackup } from '../../../src/health/history.ts';
import { terminatedOf } from '../../../src/health/job-failure.ts';
import { type JobOutcome, outcomeOf } from '../../../src/health/job-outcome.ts';
import { Job, Pod } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { selectorOf } from '../../../src/model/names.ts';
import { until } from '../../servers/until.ts';
import type { NamespaceAccess } from './access.ts';
import { endOf, podsOfJob } from './job.ts';
import { ManagedCluster, type SpecInput, type SpecPatch, untilCondition } from './managed.ts';
import { StoreInCluster } from './stores/store.ts';

type BackupStatus = NonNullable<ClusterStatus['backup']>;

/** Bytes of data, enough for a backup with many parts. */
const FILLING = 64_000_000;
/** Milliseconds from the creation of a Job until its first part is in the store. */
const UPLOAD_TIMEOUT_MS = 120_000;
/** Backups that retention leaves. */
const KEPT = 2;

/** A cluster whose backups take so long that something can happen to them meanwhile. */
export class SlowBackups implements AsyncDisposable {
  readonly cluster: ManagedCluster;
  readonly #space: NamespaceAccess;
  readonly #store: StoreInCluster;
  readonly #bucket: string;

  private constructor(
    cluster: ManagedCluster,
    space: NamespaceAccess,
    { store, bucket }: { readonly store: StoreInCluster; readonly bucket: string },
  ) {
    this.cluster = cluster;
    this.#space = space;
    this.#store = store;
    this.#bucket = bucket;
  }

  /** Resolves when the cluster is ready; {@link fill} is still to come. */
  static async of(space: NamespaceAccess, name: string, replicas: 1 | 3, version?: string): Promise<SlowBackups> {
    const store = await StoreInCluster.open('s3');
    const bucket = await store.newBucket();
    await space.apply(store.secret('s3'));
    const backup = {
      jwtAuthRole: 'backup',
      target: {
        ...store.target(bucket, { partSize: MIN_PART_SIZE, concurrency: 1 }),
        credentialsSecretRef: { name: 's3' },
      },
      retention: { maxCount: KEPT },
      // The CPU limit slows down hashing.
      resources: { limits: { cpu: '200m', memory: '384Mi' } },
    } as SpecInput['backup'];
    const cluster = await ManagedCluster.start(space, name, { replicas, backup, ...(version && { version }) });
    // The first member starts once more when it has been set up.
    await untilCondition(space, name, { type: 'Reconciling', status: 'False' });
    return new SlowBackups(cluster, space, { store, bucket });
  }

  /** Gives the cluster so much data that its backups are slow. */
  fill(): Promise<void> {
    return this.cluster.fill(FILLING);
  }

  /** Begins a backup and resolves with its pod when a part of it is in the store, and more are to come. */
  begin(job: string): Promise<Stored<Pod>> {
    return this.#untilUploading(job, UPLOAD_TIMEOUT_MS, () => this.#create(job));
  }

  /** As {@link begin}, for a run of the schedule, which is set to the next minute of each day. */
  beginScheduled(): Promise<Stored<Pod>> {
    const minutes = Math.ceil((Date.now() + 10_000) / 60_000);
    const time = new Date(minutes * 60_000);
    const backup = { schedule: `${time.getUTCMinutes()} ${time.getUTCHours()} * * *`, timeZone: 'UTC' };
    return this.#untilUploading(`${this.cluster.names.backup}-${minutes}`, UPLOAD_TIMEOUT_MS + 60_000, () =>
      this.cluster.change({ backup } as SpecPatch),
    );
  }

  /** @param within timeout in milliseconds */
  async #untilUploading(job: string, within: number, start: () => Promise<void>): Promise<Stored<Pod>> {
    const before = await this.#store.looseParts(this.#bucket);
    await start();
    const pod = await until(
      `${job} has uploaded a part`,
      async () => {
        const [found] = await podsOfJob(this.#space, job);
        const now = await this.#store.looseParts(this.#bucket);
        const hasPart = [...now].some(([upload, parts]) => parts > 0 && !before.has(upload));
        return found !== undefined && (hasPart || terminatedOf(found) !== undefined) && found;
      },
      within,
    );
    const end = terminatedOf(pod);
    if (end !== undefined) throw new Error(`${job} ended before anything was done to it: ${end.message ?? ''}`);
    return pod;
  }

  /** Makes a whole backup. */
  async make(job: string): Promise<JobOutcome> {
    await this.#create(job);
    return endOf(this.#space, job);
  }

  /**
   * Waits until the status contains all Jobs that have ended, and fails unless bucket, status and Jobs agree.
   * Returns the status, which has the full history.
   */
  async agreed(): Promise<BackupStatus> {
    const outcomes = await this.#outcomes();
    const { status } = await this.cluster.until('contains all Jobs', ({ backup }) =>
      outcomes.every(({ uid }) => backup?.countedJobs?.includes(uid)),
    );
    const backup = status?.backup ?? {};
    expect(backup.countedJobs).toEqual([...new Set(backup.countedJobs)]);
    const lastSuccess = outcomes.findLastIndex(hasBackup);
    expect(backup).toMatchObject({
      lastSuccess: { key: outcomes[lastSuccess]?.report?.backup?.key },
      consecutiveFailures: outcomes.length - 1 - lastSuccess,
    });

    const objects = await this.#store.objects(this.#bucket);
    const snapshots = objects.filter(({ key }) => key.endsWith('.snap')).reverse();
    const keys = snapshots.map(({ key }) => key);
    expect(objects.map(({ key }) => key).sort()).toEqual(keys.flatMap((key) => [key, manifestKey(key)]).sort());
    expect(keys.length).toBeLessThanOrEqual(KEPT);
    expect({ ...backup, recent: backup.recent?.map(({ key }) => key) }).toMatchObject({
      count: keys.length,
      bytes: snapshots.reduce((sum, { bytes }) => sum + bytes, 0),
      recent: keys,
    });
    return backup;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
    await this.#store[Symbol.asyncDispose]();
  }

  async #create(job: string): Promise<void> {
    await this.#space.kubectl('create', 'job', `--from=cronjob/${this.cluster.names.backup}`, job);
  }

  /** How the Jobs have ended that are still there, in that order. */
  async #outcomes(): Promise<JobOutcome[]> {
    const labels = Object.entries(selectorOf(this.cluster.names.cluster, 'backup')).map((label) => label.join('='));
    const selection = { namespace: this.#space.name, labels: labels.join() };
    const jobs = await this.#space.client.list(Job, selection);
    const pods = await this.#space.client.list(Pod, selection);
    return jobs
      .map((job) => outcomeOf(job, pods, new Date()))
      .filter((outcome) => outcome !== undefined)
      .toSorted((a, b) => a.ended.getTime() - b.ended.getTime());
  }
}
