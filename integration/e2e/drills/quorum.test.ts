import { expect, test } from '@jest/globals';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../src/kube/kinds.ts';
import { isReady, serverContainerStatus } from '../../../src/model/members.ts';
import { volumeOf } from '../../../src/model/names.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { killProgram, nodeOf, onNode } from '../harness/node.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';
import { drill, type ExampleOptions, typeAndConfirm } from './drill.ts';
import { rescueUntilNewWrite } from './interrupted-rescue.ts';

/** A user that the image does not know, as on OpenShift. */
const podSecurityContext = { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1_000_680_000 };

const space = shared(() => TestNamespace.create('drill-quorum'));
const terminal = shared(() => Terminal.open(space().name));
const s3 = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  const backup = await s3().backupFrom(space());
  return ManagedCluster.start(space(), 'bao', { replicas: 3, podSecurityContext, backup });
});

const examples = examplesFor(import.meta.filename);
const type = (page: string, heading: string, options?: ExampleOptions) =>
  typeAndConfirm(terminal(), space().name, examples.take(`docs/outage/${page}.md`, heading), options);

/** The PersistentVolumes that the last rescue has kept. */
let disks: readonly string[] = [];

const refTo = (name: string) => ({ namespace: space().name, name });
const claimOf = (pod: string) => space().client.get(PersistentVolumeClaim, refTo(volumeOf(pod)));
const untilQuorumLost = () => untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'QuorumLost' });
const inPod = (pod: string, script: string) =>
  space().kubectl('exec', pod, '--', 'sh', '-ec', `cd /openbao/data; ${script}`);

/** Writes a secret, and waits until all members have it and can vote. */
async function writeToAll(value: string): Promise<void> {
  await until('all have a vote', async () => (await bao().peers()).filter(({ voter }) => voter).length === 3);
  await bao().setSecret('newest', value);
  await until('all have the last write', async () => {
    const state = (await bao().read('sys/storage/raft/autopilot/state')) as {
      servers: Record<string, { last_index: number }>;
    };
    return new Set(Object.values(state.servers).map((server) => server.last_index)).size === 1;
  });
}

/** Replaces a member's database with garbage, and resolves when it crashes. */
async function corrupt(name: string): Promise<void> {
  await inPod(name, 'mv vault.db vault.db.intact; head -c 65536 /dev/urandom >vault.db; chmod 600 vault.db');
  await killProgram(await space().until(Pod, name, 'exists', () => true));
  await space().until(Pod, name, 'crashes', (pod) => serverContainerStatus(pod)?.lastState?.terminated?.exitCode === 1);
}

/** Leaves only `bao-1` with data, and returns the operator's message about that. */
async function loseTwoVolumes(): Promise<string | undefined> {
  await space().kubectl('delete', 'pvc', 'data-bao-0', 'data-bao-2', '--wait=false');
  await space().kubectl('delete', 'pod', 'bao-0', 'bao-2', '--ignore-not-found');
  return (await untilQuorumLost()).message;
}

async function untilStatusShows(command: string): Promise<void> {
  await until(
    `status prints ${command}`,
    async () => {
      expect((await terminal().type('kubectl openbao status')).output).toContain(command);
      return true;
    },
    120_000,
  );
}

async function expectSecret(value: string): Promise<void> {
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  expect(await bao().secret('newest')).toBe(value);
}

/** The names of the PersistentVolumes that these members have now. */
function disksOf(members: readonly string[]): Promise<string[]> {
  return Promise.all(members.map(async (pod) => (await claimOf(pod))?.spec?.volumeName ?? ''));
}

/** Expects that these disks of corrupted members have no claim any more, and still have their data. */
async function expectKept(names: readonly string[]): Promise<void> {
  const node = nodeOf(await space().until(Pod, 'bao-1', 'exists', () => true));
  for (const name of names) {
    const { spec, status } = (await space().client.get(PersistentVolume, { name })) ?? {};
    expect([status?.phase, spec?.persistentVolumeReclaimPolicy]).toEqual(['Released', 'Retain']);
    expect(await onNode(node, 'ls', spec?.hostPath?.path ?? '')).toContain('vault.db.intact');
  }
}

/** Lets Kubernetes delete disks that a rescue has kept. */
async function deleteDisks(names: readonly string[]): Promise<void> {
  const spec = { persistentVolumeReclaimPolicy: 'Delete' };
  for (const name of names) await space().client.patch(PersistentVolume, { name }, { spec });
}

test('DRILL-4: a member with a corrupt volume gets a new one, and all the data', async () => {
  await writeToAll('on three volumes');
  const before = await claimOf('bao-2');
  await corrupt('bao-2');
  await untilStatusShows('kubectl delete pvc data-bao-2 --wait=false');
  const refused = await terminal().type('kubectl openbao rescue --yes --lost=bao-2');
  expect(refused).toMatchObject({
    code: 2,
    output: expect.stringMatching(/has a quorum|quorum is not lost/),
  });

  await drill(terminal(), 'One volume is lost', {
    verify: async () => {
      await space().until(Pod, 'bao-2', 'is ready', isReady);
      await expectSecret('on three volumes');
    },
  });
  expect((await claimOf('bao-2'))?.metadata.uid).not.toBe(before?.metadata.uid);
});

test('DRILL-5: the survivor of a lost quorum brings the cluster back with its last write', async () => {
  expect(await terminal().type('kubectl openbao backup --wait')).toEqual(succeeds());
  await writeToAll('in no backup');
  const message = await loseTwoVolumes();
  expect(message).toContain('bao-0 is empty, bao-2 is empty. bao-1 still has the data');
  await untilStatusShows('kubectl openbao rescue');

  const output = await drill(terminal(), 'The quorum is lost', {
    verify: () => expectSecret('in no backup'),
  });
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'False' });
  expect(output).toMatch(/^bao-1 +\d+ +\d+ .* has data$/m);
  expect(output.replaceAll(/\s+/g, ' ')).toMatch(/not ahead \(index and members\): the backup \w+, made .* by bao-/);
  expect(await inPod('bao-1', 'ls . raft before-rescue-*')).not.toContain('peers.json');
  const [remove = 'false'] = /kubectl exec .* rm -r .*/.exec(output) ?? [];
  expect(await terminal().type(remove)).toMatchObject({ code: 0 });
  expect(await inPod('bao-1', 'ls')).not.toContain('before-rescue');
});

test('a rescue prints what the manual shows, and its undo discards what was written since', async () => {
  expect(await terminal().type('kubectl openbao backup --wait')).toEqual(succeeds());
  await writeToAll('before the rescue');
  await loseTwoVolumes();
  await untilStatusShows('kubectl openbao rescue');
  await type('disasters', 'First steps');
  const output = await type('quorum', 'Rescue the cluster');
  await expectSecret('before the rescue');
  await writeToAll('after the rescue');

  const copy = /before-rescue-\d+/;
  await type('quorum', 'Undo a rescue', { replace: [copy, copy.exec(output)?.[0] ?? ''] });
  await untilQuorumLost();
  await type('quorum', 'An old disk returns');
  expect(await terminal().type('kubectl openbao rescue --yes')).toEqual(succeeds());
  await expectSecret('before the rescue');
}, 600_000);

test('RESCUE-3: a rescue that is interrupted after each of its writes is finished by running it again', async () => {
  await writeToAll('before the interruptions');
  const lost = ['bao-0', 'bao-2'];
  const kept = await disksOf(lost);
  await Promise.all(lost.map(corrupt));
  const args = ['--yes', `--lost=${lost.join(',')}`];
  // The next write restarts the survivor, and leaves nothing to do.
  const last = 'patch PersistentVolumeClaim data-bao-1';
  const writes: string[] = [];
  while (!writes.includes(last)) writes.push(await rescueUntilNewWrite(space().name, args, writes));
  expect(writes).toEqual(
    expect.arrayContaining([
      'copy',
      ...kept.map((disk) => `patch PersistentVolume ${disk}`),
      ...lost.flatMap((pod) => [`delete PersistentVolumeClaim ${volumeOf(pod)}`, `delete Pod ${pod}`]),
    ]),
  );

  expect(await terminal().type(`kubectl openbao rescue ${args.join(' ')}`)).toEqual(succeeds());
  await expectSecret('before the interruptions');
  await expectKept(kept);
  await deleteDisks(writes.flatMap((write) => /^patch PersistentVolume (.*)/.exec(write)?.[1] ?? []));
  // It runs about ten rescues, each with Jobs of its own, and the survivor may wait out a crash back-off.
}, 1_200_000);

test('RESCUE-2: lost members are detached from their disks, which are kept, also if the terminal closes', async () => {
  await writeToAll('before the crash');
  const lost = ['bao-0', 'bao-2'];
  disks = await disksOf(lost);
  await Promise.all(lost.map(corrupt));
  const { script } = examples.take('docs/outage/quorum.md', 'Members that still have a volume');
  const command = `${script.trim()} --yes`;
  expect(await terminal().type(command, { closeAt: /bao-1: copied/ })).toMatchObject({ code: null });
  expect(await terminal().type(command)).toMatchObject({ code: 0 });
  await expectSecret('before the crash');
  await expectKept(disks);
});

test('RESCUE-6: a member that gets its old disk back is stopped, and status prints the way out', async () => {
  const [name = ''] = disks;
  await writeToAll('after the rescue');
  const node = nodeOf(await space().until(Pod, 'bao-1', 'exists', () => true));
  const path = (await space().client.get(PersistentVolume, { name }))?.spec?.hostPath?.path ?? '';
  await onNode(node, 'mv', `${path}/vault.db.intact`, `${path}/vault.db`);
  // The next claim of that name gets this disk.
  const claimRef = { uid: null, resourceVersion: null };
  await space().client.patch(PersistentVolume, { name }, { spec: { claimRef } });
  await space().kubectl('delete', 'pvc/data-bao-0', 'pod/bao-0', '--wait=false');

  await untilCondition(space(), 'bao', { type: 'Ready', status: 'False', reason: 'OldVolume' });
  await space().until(
    Pod,
    'bao-0',
    'is stopped',
    (pod) => serverContainerStatus(pod)?.state?.waiting?.reason === 'InvalidImageName',
  );
  const { output } = await terminal().type('kubectl openbao status');
  expect(output).toMatch(/What needs attention\s+1\. +bao-0: kept stopped/);
  const [wayOut = 'false'] = /kubectl patch pv .* pod\/bao-0.*/.exec(output.replaceAll('\\\n', '')) ?? [];
  expect(await terminal().type(wayOut)).toMatchObject({ code: 0 });
  await expectSecret('after the rescue');
  expect(await onNode(node, 'ls', path)).toContain('vault.db');
  await deleteDisks(disks);
});

/**
 * Reserves a copy of a corrupted member's intact data for its next claim, as a class that names folders after claims
 * would.
 */
async function keepFolderOf(member: string, node: string): Promise<string> {
  const name = await space().kubectl('get', 'pvc', volumeOf(member), '--output=jsonpath={.spec.volumeName}');
  const { metadata, spec } = (await space().client.get(PersistentVolume, { name })) ?? {};
  const from = spec?.hostPath?.path ?? '';
  const path = `${from}-again`;
  await onNode(node, 'sh', '-ec', 'cp -a "$0" "$1"; mv "$1/vault.db.intact" "$1/vault.db"', from, path);
  await space().client.create(PersistentVolume, {
    metadata: { name: `${name}-again`, annotations: metadata?.annotations },
    spec: { ...spec, hostPath: { path }, claimRef: refTo(volumeOf(member)) },
  });
  return name;
}

test('RESCUE-8: if new volumes have the old data, the survivor is not split off, and the cluster recovers', async () => {
  await writeToAll('in the old folders');
  const lost = ['bao-0', 'bao-2'];
  await Promise.all(lost.map(corrupt));
  const survivor = await space().until(Pod, 'bao-1', 'exists', () => true);
  const replaced = await Promise.all(lost.map((member) => keepFolderOf(member, nodeOf(survivor))));

  expect(await terminal().type('kubectl openbao rescue --yes --lost=bao-0,bao-2')).toMatchObject({
    code: 2,
    output: expect.stringContaining('started with data'),
  });
  for (const member of lost) await space().until(Pod, member, 'is ready', isReady);
  await expectSecret('in the old folders');
  const after = await space().until(Pod, 'bao-1', 'exists', () => true);
  expect(serverContainerStatus(after)?.restartCount).toBe(serverContainerStatus(survivor)?.restartCount);
  await deleteDisks(replaced);
});

test('all examples are typed', () => expect(examples.left()).toEqual([]));
