import { describe, expect, test } from '@jest/globals';
import { CronJob, Job } from '../../../kube/kinds.ts';
import { RunningCluster } from '../../testing/running-cluster.ts';

const audit = (name: string, file: string) => ({
  configuration: { audit: [{ file: { [name]: { options: { file_path: file } } } }] },
});
const IN_FILE = {
  ...audit('file', '/openbao/audit/audit.log'),
  volumes: [{ name: 'audit', emptyDir: {} }],
  volumeMounts: [{ name: 'audit', mountPath: '/openbao/audit' }],
};
const TO_STDOUT = audit('stdout', 'stdout');
const NO_VOLUME = { volumes: null, volumeMounts: null };

/** A cluster whose backup has been rehearsed. It records each state of `BackupRestorable` from then on. */
class Rehearsed extends RunningCluster {
  readonly states = new Set<string>();
  #jobs = 0;

  static async with(spec: object): Promise<Rehearsed> {
    const kube = await new Rehearsed().start({ ...spec });
    await kube.edit({ backup: { rehearsal: {} } });
    await kube.runJob('backup');
    await kube.runJob('rehearsal');
    kube.states.clear();
    return kube;
  }

  get restorable(): string {
    const {
      status = '',
      reason = '',
      message = '',
    } = this.cluster.status?.conditions?.find(({ type }) => type === 'BackupRestorable') ?? {};
    return `${status} ${reason}: ${message}`;
  }

  async edit(spec: object): Promise<void> {
    this.change({ ...spec });
    await this.#settle();
  }

  async runJob(kind: 'backup' | 'rehearsal'): Promise<void> {
    const { metadata, spec } = this.get(CronJob, `bao-${kind}`)?.spec.jobTemplate ?? {};
    const own = { namespace: this.namespace, name: `run-${(this.#jobs += 1)}` };
    this.api.create(Job, { metadata: { ...metadata, ...own }, spec });
    await this.#settle();
  }

  async #settle(): Promise<void> {
    for (let round = 0; round < 4; round += 1) {
      await this.run(1);
      this.states.add(this.restorable.replace(/:.*/s, ''));
    }
  }
}

describe('AUDIT-2: BackupRestorable', () => {
  test.each([
    ['a rehearsal has read', IN_FILE],
    ['came after the last rehearsal', {}],
  ])('is False while the latest backup lacks the volume of a device that %s', async (_how, first) => {
    const kube = await Rehearsed.with(first);
    if (first !== IN_FILE) {
      await kube.edit(IN_FILE);
      await kube.runJob('backup');
    }
    await kube.edit(TO_STDOUT);
    expect([...kube.states]).toEqual(['True Opened']);
    await kube.edit(NO_VOLUME);
    expect(kube.restorable).toMatch(/^False AuditDeviceMisfit: .*"file" writes to \/openbao\/audit\/audit.log/);
    await kube.runJob('rehearsal');
    expect(kube.restorable).toMatch(/^False AuditDeviceMisfit/);
    expect(kube.cluster.status?.backup?.audit?.devices).toMatchObject([{ path: 'file', type: 'file' }]);
    await kube.runJob('backup');
    expect(kube.restorable).toMatch(/^True Opened/);
  });

  test('stays True when a device is renamed and removed, and its volume after the next backup', async () => {
    const kube = await Rehearsed.with(IN_FILE);
    await kube.edit(audit('renamed', '/openbao/audit/audit.log'));
    await kube.edit(TO_STDOUT);
    await kube.runJob('backup');
    await kube.edit(NO_VOLUME);
    expect([...kube.states]).toEqual(['True Opened']);
  });
});
