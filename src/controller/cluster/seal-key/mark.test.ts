import { describe, expect, test } from '@jest/globals';
import { ConfigMap, PersistentVolumeClaim, Pod } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { contextOf } from '../../model/context.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { deleteMember } from '../replace.ts';
import { markBeforeRestore } from './mark.ts';

const [OLD, NEW] = ['old', 'new'].map(digestOf) as [string, string];
const BOTH = { previous_key_id: OLD, previous_key: 'env://OLD_KEY' };
const { signal } = new AbortController();

/** A cluster with one member whose seal key changes from `old` to `new`. */
class KeyChange {
  readonly kube = new OperatorFixture();

  static async start(): Promise<KeyChange> {
    const change = new KeyChange();
    change.kube.putVolume('bao', 'bao-0');
    await change.configure('old');
    await change.restart();
    await change.configure('new', BOTH);
    await change.restart();
    return change;
  }

  get context() {
    const cluster = this.kube.get(OpenBaoClusters, 'bao');
    if (cluster === undefined) throw new Error('there is no cluster');
    return contextOf(this.kube.operator, cluster, signal);
  }

  get mark(): string | undefined {
    return this.kube.get(PersistentVolumeClaim, 'data-bao-0')?.metadata.annotations?.['openbao.org/sealed-by'];
  }

  /** Changes Secret and spec. Returns the message of `Stalled`, if the operator refuses that. */
  async configure(key: string, config?: object): Promise<string | undefined> {
    const { kube } = this;
    const configuration = () => kube.get(ConfigMap, 'bao-config')?.data;
    const before = configuration();
    const pod = kube.get(Pod, 'bao-0');
    const { status = { initialized: true } } = kube.get(OpenBaoClusters, 'bao') ?? {};
    kube.putCluster('bao', { replicas: 1, unseal: { config } }, status);
    kube.putSealKey('bao', key);
    await kube.reconcile('bao');
    const stalled = this.context.cluster.status?.conditions?.find(({ type }) => type === 'Stalled');
    if (stalled?.status !== 'True') return undefined;
    expect([configuration(), kube.get(Pod, 'bao-0')]).toEqual([before, pod]);
    return stalled.message;
  }

  /** Starts the member with the present configuration. */
  async restart(ready = true): Promise<void> {
    const labels = { 'openbao-initialized': String(ready), 'openbao-sealed': String(!ready) };
    this.kube.putMember('bao', 'bao-0', { ready, labels });
    this.kube.startServer('bao-0');
    if (ready) this.kube.openbao.stop('bao-0');
    else this.staySealed();
    await this.kube.reconcile('bao');
  }

  /** Lets the member respond as sealed. */
  staySealed(): void {
    this.kube.openbao.serve(['bao-0'], { sealKey: 'old' });
    this.kube.openbao.seal('bao-0');
  }

  backUp(fields: object, time = '2026-12-18T10:05:00Z'): void {
    this.kube.later(5);
    const { cluster } = this.context;
    const lastSuccess = { key: 'a.snap', kind: 'manual', time, bytes: 1, sealKeyId: NEW, ...fields };
    this.kube.put(OpenBaoClusters, { ...cluster, status: { ...cluster.status, backup: { lastSuccess } } });
  }
}

describe('after a restart with a new seal key', () => {
  test('the volume keeps its mark, and neither key can be removed', async () => {
    const change = await KeyChange.start();
    expect(change.mark).toBe(OLD);
    expect(await change.configure('new')).toContain(`the data may need ${OLD}`);
    expect(await change.configure('old')).toContain(`the data may need ${NEW}`);
    expect(await change.configure('new', BOTH)).toBeUndefined();
  });

  test.each([
    ['no previous_key', { previous_key_id: OLD }],
    ['a file that the Secret lacks', { ...BOTH, previous_key: 'file:///openbao/unseal/previous' }],
  ])('previous_key_id with %s does not count as the old key', async (_what, config) => {
    const change = await KeyChange.start();
    expect(await change.configure('new', config)).toContain(`the data may need ${OLD}`);
  });

  test.each([
    ['shows the root key under the old key', { rootKeyRead: true, rootSealKeyId: OLD }, undefined],
    ['does not name the seal key of its root key', {}, undefined],
    ['started before the change', { rootKeyRead: true, seconds: 600 }, '2026-12-18T10:05:00Z'],
  ])('a backup that %s does not release the old key', async (_what, fields, time) => {
    const change = await KeyChange.start();
    change.backUp(fields, time);
    expect(await change.configure('new')).toMatch(new RegExp(`the data (needs|may need) ${OLD}`));
    expect(change.mark).toBe(OLD);
  });

  test('a backup that shows the root key under the new key releases the old one', async () => {
    const change = await KeyChange.start();
    change.backUp({ rootKeyRead: true });
    expect(await change.configure('new')).toBeUndefined();
    expect(change.mark).toBe(NEW);
    expect(await change.configure('old')).toContain(`the data needs ${NEW}`);
  });

  test('the old key stays while a member is down whose volume may need it', async () => {
    const change = await KeyChange.start();
    change.kube.putVolume('bao', 'bao-1', { 'openbao.org/set-up': 'true' });
    change.backUp({ rootKeyRead: true });
    expect(await change.configure('new')).toContain(`the data may need ${OLD}`);
  });

  test('a restore makes the old key necessary again', async () => {
    const change = await KeyChange.start();
    change.backUp({ rootKeyRead: true });
    await change.kube.reconcile('bao');
    const { context } = change;
    const operator = { ...context.operator, now: () => new Date('2026-12-18T11:00:00Z') };
    await markBeforeRestore({ ...context, operator }, false);
    expect(await change.configure('new')).toContain(`the data may need ${OLD}`);
  });

  test('the key is compared again right before a pod is deleted', async () => {
    const change = await KeyChange.start();
    const { context } = change;
    change.kube.putSealKey('bao', 'third');
    await expect(deleteMember(context, { pod: 'bao-0', uid: '' })).rejects.toThrow(`may need ${NEW}`);
    expect(change.kube.get(Pod, 'bao-0')).toBeDefined();
  });
});

test('a new key with which no member has unsealed can be reverted', async () => {
  const change = new KeyChange();
  change.kube.putVolume('bao', 'bao-0');
  await change.configure('old');
  await change.restart();
  await change.configure('new', BOTH);
  await change.restart(false);
  expect(await change.configure('old')).toBeUndefined();
});
