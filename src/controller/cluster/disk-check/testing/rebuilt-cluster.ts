import { isSelected } from '../../../../../simulation/kubernetes/selectors.ts';
import type { Disk } from '../../../../../simulation/openbao/disk.ts';
import { wordAdvice, type WordedAdvice } from '../../../../advice/advice.ts';
import { attentionFor, hintsFor } from '../../../../advice/attention.ts';
import { adviceSubject } from '../../../../advice/subject.ts';
import { type Condition, findCondition } from '../../../../api/condition.ts';
import type { ConditionType } from '../../../../api/reasons.ts';
import { CronJob, Job, PersistentVolumeClaim, Pod, Service, StatefulSet } from '../../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../../model/clusters.ts';
import { jobFromCronJob } from '../../../../model/job-from-cron-job.ts';
import { OpenBaoRestores } from '../../../../model/restores.ts';
import { reconcileRestore } from '../../../restore/reconcile.ts';
import { RunningCluster, type SpecFields } from '../../../testing/running-cluster.ts';

/** Disks by the names of their members. */
export type Disks = Readonly<Record<string, Disk>>;

/** A running cluster that is lost and created again. Its kept disks come back as volumes that look new. */
export class RebuiltCluster extends RunningCluster {
  /** Whether the Service of clients has selected a pod at any time since the last {@link rebuild}. */
  hasServed = false;

  /** Copies of the disks as they are now. */
  get copies(): Disks {
    return Object.fromEntries([...this.disks].map(([member, disk]) => [member, { ...disk }]));
  }

  /** The engines that {@link write} has enabled, as the leader has them. */
  get written(): string[] {
    return Object.keys(this.openbao.read('sys/mounts') ?? {}).filter((path) => path.startsWith('kv-'));
  }

  /** The pods of the members. */
  get members(): string[] {
    const labels = 'app.kubernetes.io/component=server';
    return this.api.list(Pod, { namespace: this.namespace, labels }).map(({ metadata }) => metadata.name);
  }

  /** What `status` would advise. */
  get advice(): { readonly attention: WordedAdvice[]; readonly hints: WordedAdvice[] } {
    const pods = this.api.list(Pod, { namespace: this.namespace });
    const subject = adviceSubject({ cluster: this.cluster, pods, restores: [], unseen: [], now: this.now() });
    return {
      attention: attentionFor(subject).map((each) => wordAdvice(each, [])),
      hints: hintsFor(subject, true).map((each) => wordAdvice(each, [])),
    };
  }

  /** A condition of the cluster. */
  condition(wanted: ConditionType): Condition | undefined {
    return findCondition(this.cluster.status?.conditions, wanted);
  }

  /** Enables an engine, and writes more entries into it than an election does. */
  write(name: string): void {
    this.openbao.request('POST', `sys/mounts/kv-${name}`, { type: 'kv' });
    for (let entry = 0; entry < 10; entry += 1) this.openbao.request('POST', `kv-${name}/${entry}`, { entry });
  }

  /** Makes a backup with the real executor. */
  async backUp(): Promise<void> {
    const cronJob = this.get(CronJob, 'bao-backup');
    if (cronJob === undefined) throw new Error('there are no backups');
    this.api.create(Job, jobFromCronJob(cronJob, `manual-${this.api.version}`, { isManual: false }));
    await this.pass(10_000);
    await this.run(1);
  }

  /**
   * Loses the cluster with its claims, and creates it again with other fields in its spec. Only these disks are kept.
   */
  async rebuild(disks: Disks, spec: SpecFields = {}): Promise<void> {
    const { api, namespace, cluster } = this;
    api.remove(OpenBaoClusters, cluster.metadata);
    for (const kind of [StatefulSet, Job, Pod, PersistentVolumeClaim])
      for (const { metadata } of api.list<Pod>(kind as typeof Pod, { namespace })) api.delete(kind, metadata);
    await this.pass(90_000);
    this.disks.clear();
    for (const [member, disk] of Object.entries(disks)) this.disks.set(member, disk);
    const metadata = { name: 'bao', namespace };
    api.create(OpenBaoClusters, { metadata, spec: { ...(cluster.spec as object), ...spec } });
    this.hasServed = false;
  }

  /** Reconciles the cluster and its restores, with ten seconds between the passes. */
  async live(times: number): Promise<void> {
    for (let time = 0; time < times; time += 1) {
      await this.reconcile('bao');
      for (const { metadata } of this.api.list(OpenBaoRestores))
        await reconcileRestore(this.operator, `team/${metadata.name}`, new AbortController().signal);
      await this.pass(10_000);
      const selector = this.get(Service, 'bao')?.spec?.selector;
      const labels = Object.entries(selector ?? {}).map((label) => label.join('='));
      this.hasServed ||=
        selector !== undefined && this.api.list(Pod).some((pod) => isSelected(pod, { labels: labels.join() }));
    }
  }
}
