import { expect, test } from '@jest/globals';
import { IMAGES } from '../../../emulators/images.ts';
import { laterVersion, missingImage, VERSIONS } from '../../../emulators/versions.ts';
import { PersistentVolumeClaim, StatefulSet } from '../../../src/kube/kinds.ts';
import { Clients } from '../../openbao/clients.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ManagedCluster, type SpecPatch, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const { previousOpenbao: before, nextOpenbao: after } = VERSIONS;
const bao = ['bao-0', 'bao-1', 'bao-2'];
const green = ['bao-green-0', 'bao-green-1', 'bao-green-2'];
const waiting = [...bao, ...green.map((id) => `${id} without a vote`)];

const space = shared(() => TestNamespace.create('blue-green'));
const store = shared(() => StoreInCluster.open('s3'));
const cluster = shared(async () => {
  return ManagedCluster.start(space(), 'bao', {
    replicas: 3,
    version: before,
    backup: await store().backupFrom(space()),
    upgrade: { rehearse: false, strategy: 'BlueGreen', blueGreen: { deadline: '20s' } },
  });
});

/** Changes `spec.upgrade.blueGreen`, and perhaps more; null takes a field out. */
function change(blueGreen: object, more: SpecPatch = {}): Promise<void> {
  return cluster().change({ ...more, upgrade: { blueGreen } });
}

async function peers(who: ManagedCluster): Promise<string[]> {
  return (await who.peers()).map(({ node_id: id, voter }) => (voter ? id : `${id} without a vote`)).sort();
}

async function untilPeers(wanted: string[]): Promise<void> {
  await until(
    `the peers are ${wanted.join(', ')}`,
    async () => String(await peers(cluster())) === String(wanted),
    60_000,
  );
}

/** What there is of members: their StatefulSets and their volumes. */
async function leftovers(): Promise<string[]> {
  const sets = await space().client.list(StatefulSet, { namespace: space().name });
  const claims = await space().client.list(PersistentVolumeClaim, { namespace: space().name });
  return [...sets, ...claims].map(({ metadata }) => metadata.name).sort();
}

test('new members that do not get ready are removed again, and it is not tried for ever', async () => {
  await change({}, { image: missingImage(laterVersion(1)) });
  const given = { type: 'Upgraded', status: 'False', reason: 'RolledBack' } as const;
  const { message } = await untilCondition(space(), 'bao', given);
  expect(message).toContain('not ready to take over within 20s');
  await until('they are gone', async () => (await leftovers()).every((name) => !name.includes('green')), 120_000);
  expect(await peers(cluster())).toEqual(bao);
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
});

test('UPG-2: after a verified snapshot new members join without a vote, pass a check, and wait for promotion', async () => {
  const prePromotionHook = { image: IMAGES.nextOpenbao, command: ['bao', 'status'] };
  const blueGreen = { autoPromote: false, deadline: '5m', verification: { prePromotionHook } };
  await change(blueGreen, { version: after, image: null });
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'False', reason: 'AwaitingPromotion' });
  await untilPeers(waiting);
  const { status } = await cluster().until('has a snapshot', ({ upgrade }) => upgrade?.snapshot !== undefined);
  const snapshot = status?.backup?.recent?.find(({ key }) => key === status.upgrade?.snapshot);
  expect(snapshot?.kind).toBe('pre-upgrade');
  const joined = await space().client.get(StatefulSet, { namespace: space().name, name: 'bao-green' });
  // Times of objects are in whole seconds.
  const begun = Date.parse(joined?.metadata.creationTimestamp ?? '') + 999;
  expect(begun).toBeGreaterThan(Date.parse(snapshot?.time ?? ''));
});

test('a new member that got a vote from OpenBao loses it, and they still wait', async () => {
  await cluster().write('sys/storage/raft/promote', { server_id: 'bao-green-0' });
  await untilPeers(waiting.with(bao.length, 'bao-green-0'));
  await change({ deadline: '6m' });
  await untilPeers(waiting);
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'False', reason: 'AwaitingPromotion' });
});

test('UPG-2: they take over, clients hardly notice, and nothing is left of the old ones', async () => {
  await cluster().setSecret('kept', 'through all of this');
  await using greens = await ManagedCluster.attach(space(), 'bao', 3, 'bao-green');
  // By turns, so that no client meets several in a row that are gone.
  const addresses = cluster().addresses.flatMap((old, member) => [old, greens.addresses[member] ?? old]);
  const clients = new Clients({ addresses, ca: cluster().ca }, await cluster().adminToken());
  await until('clients are served', () => clients.successes > 0);
  await change({ autoPromote: true });
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  // Six members on a node that is busy elect their leader more than once. A frozen cluster would stand still for
  // minutes.
  expect(clients.longestStandstill).toBeLessThan(20_000);
  const written = await clients.end();
  expect(Number(await greens.secret('pulse'))).toBeGreaterThanOrEqual(written);
  expect(await greens.secret('kept')).toBe('through all of this');
  expect(await peers(greens)).toEqual(green);
  expect(await leftovers()).toEqual(['bao-green', ...green.map((member) => `data-${member}`)].sort());
  const { status } = await cluster().until('reports it', ({ upgrade }) => upgrade?.phase === 'Complete');
  expect(status).toMatchObject({ version: after, members: '3/3', upgrade: { from: before, to: after } });
});

test('backups continue with the new members', async () => {
  await space().kubectl('create', 'job', 'now', '--from=cronjob/bao-backup');
  await cluster().until('has another backup', ({ backup }) => backup?.lastSuccess?.kind === 'manual');
});
