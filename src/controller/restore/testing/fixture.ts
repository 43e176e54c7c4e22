import { API_VERSION } from '../../../api/cluster/resource.ts';
import type { OpenBaoRestore, RestoreStatus } from '../../../api/restore.ts';
import { CronJob, Job, Pod } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import type { Operator } from '../../model/operator.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { reconcileRestore } from '../reconcile.ts';

const { signal } = new AbortController();
/** The members of the cluster in a {@link RestoreFixture}. */
export const MEMBERS = ['bao-0', 'bao-1', 'bao-2'];
/** The labels of an unsealed member. */
export const LABELS = {
  'openbao-initialized': 'true',
  'openbao-sealed': 'false',
  'openbao-version': '2.4.0',
};
/** The conditions of a ready cluster. */
export const READY = [
  { type: 'Ready', status: 'True', reason: 'Serving', message: '', lastTransitionTime: '' },
] as const;

/** A cluster `bao` that serves and has backups, and a restore `undo` of it. */
export class RestoreFixture {
  readonly kube = new OperatorFixture();
  /** Changes of the data, and events. */
  readonly log: string[] = [];
  minutes = 0;
  /** The backup as the check Job reports it. */
  verified: object = { key: 'a.snap' };

  /** @param wanted fields of the restore's spec */
  constructor(members = MEMBERS, wanted: object = {}) {
    const { kube } = this;
    const backup = { jwtAuthRole: 'backup', target: { bucket: 'backups' } };
    kube.putCluster(
      'bao',
      { replicas: members.length, backup },
      { initialized: true, conditions: [...READY] },
    );
    kube.putSealKey('bao');
    kube.openbao.serve(...members);
    for (const name of members) {
      kube.putVolume('bao', name);
      kube.putMember('bao', name, {
        ready: true,
        labels: { ...LABELS, 'openbao-active': String(name === 'bao-0') },
      });
    }
    const suspended = { spec: { suspend: true, template: {} } };
    kube.put(CronJob, {
      metadata: { name: 'bao-backup' },
      spec: { schedule: '', jobTemplate: suspended },
    });
    const object = { apiVersion: API_VERSION, kind: 'OpenBaoRestore', metadata: { name: 'undo' } } as const;
    kube.put(OpenBaoRestores, { ...object, spec: { cluster: 'bao', ...wanted } });
  }

  /** The restore as it is stored now. */
  get restore(): Stored<OpenBaoRestore> {
    const restore = this.kube.get(OpenBaoRestores, 'undo');
    if (restore === undefined) throw new Error('the restore is gone');
    return restore;
  }

  /** Its status. */
  get status(): RestoreStatus {
    return this.restore.status ?? {};
  }

  /** The operator's clock, `minutes` after the start. */
  get now(): Date {
    return new Date(this.kube.operator.now().getTime() + this.minutes * 60_000);
  }

  /** Has the operator reconcile the restore once. */
  async reconcile(): Promise<void> {
    const { operator } = this.kube;
    const { now } = this;
    const events = {
      record: (_object: unknown, { reason }: { readonly reason: string }) => this.log.push(reason),
    } as unknown as Operator['events'];
    await reconcileRestore({ ...operator, events, now: () => now }, 'team/undo', signal);
  }

  /** Ends a Job as its pod does, with a report. */
  end(name: string, report: object): void {
    const job = this.kube.get(Job, name);
    if (job === undefined) throw new Error(`there is no Job ${name}`);
    const isWell = !('failure' in report);
    const condition = { type: isWell ? 'Complete' : 'Failed', status: 'True' };
    this.kube.put(Job, { ...job, status: { conditions: [condition] } });
    const labels = { 'batch.kubernetes.io/controller-uid': job.metadata.uid };
    const terminated = { exitCode: isWell ? 0 : 1, message: JSON.stringify(report) };
    const status = {
      phase: isWell ? 'Succeeded' : 'Failed',
      containerStatuses: [{ name: 'backup', state: { terminated } }],
    };
    this.kube.put(Pod, { metadata: { name: `${name}-pod`, labels }, status });
  }

  /** Completes every Job that is not suspended, once. */
  work(): void {
    const isDue = (name: string): boolean => {
      const job = this.kube.get(Job, name);
      return job !== undefined && job.spec?.suspend !== true && job.status === undefined;
    };
    if (isDue('undo-check')) this.end('undo-check', { verified: this.verified });
    if (isDue('undo-snapshot')) this.end('undo-snapshot', { backup: { ...MADE, key: 'before.snap' } });
    if (isDue('undo-restore')) {
      this.log.push('data replaced');
      this.kube.openbao.replaceData();
      this.end('undo-restore', { restored: { key: 'a.snap', proven: true } });
    }
  }

  /** Reconciles until a phase is reached. */
  async until(phase: string): Promise<void> {
    for (let steps = 0; this.status.phase !== phase; steps += 1) {
      if (steps > 30) throw new Error(`stays ${this.status.phase ?? ''}: ${this.status.message ?? ''}`);
      await this.reconcile();
      if (this.status.phase !== phase) this.work();
    }
  }
}

/** A backup as the executor reports it. */
const MADE = {
  ...{ kind: 'pre-restore', bytes: 1, sha256: '', provenBy: 'crc32' },
  ...{ started: '2026-12-18T10:00:00Z', finished: '2026-12-18T10:00:01Z' },
};
