import { expect, test } from '@jest/globals';
import { mountAt } from '../../../simulation/openbao/mounts.ts';
import { forOwnVersion } from '../../api/same-version.ts';
import { executorIn } from '../../health/job-failure.ts';
import { Job } from '../../kube/kinds.ts';
import { OpenBaoRestores, restoreAfter } from '../../model/restores.ts';
import type { RunningCluster } from '../testing/running-cluster.ts';
import { refusedMessage } from './failed-message.ts';
import { partialJob } from './jobs.ts';
import { aContext } from './testing/restores.ts';
import { RestoringCluster, underSealKey } from './testing/restoring-cluster.ts';

/** The backup has the engine `lost/`, and the cluster has `later/`. */
function prepare(partial: object = {}, spec: object = {}): Promise<RestoringCluster> {
  const source = (kube: RunningCluster) => {
    const { fake, leader } = kube.openbao;
    const earlier = underSealKey()(kube);
    for (const [name, server] of Object.entries({ lost: earlier, later: leader })) {
      const token = fake.rootToken(server);
      fake.respond(server, { method: 'POST', path: `sys/mounts/${name}`, body: { type: 'kv-v2' }, token });
    }
    return earlier;
  };
  const wanted = { partial: { only: ['lost'], ...partial }, ...spec };
  return RestoringCluster.prepare({ source, wanted });
}

/** Deletes the restore that has ended, and runs another of the same name and backup. */
async function createAgain(kube: RestoringCluster, selection: object): Promise<void> {
  const metadata = { namespace: kube.namespace, name: 'undo' };
  kube.api.delete(OpenBaoRestores, metadata);
  await kube.reconcileRestore();
  await kube.pass(10_000);
  const spec = { cluster: 'bao', partial: selection, source: { cluster: 'source' } };
  kube.api.create(OpenBaoRestores, { metadata, spec });
  await kube.reconcile('bao');
  await kube.until('Completed');
}

const enginesOf = ({ openbao }: RunningCluster) =>
  ['lost', 'later'].filter((path) => mountAt(openbao.leader.replica?.entries ?? new Map(), 'mounts', path));

test('a partial restore keeps later data, restarts only standbys, and discards no backup', async () => {
  const kube = await prepare();
  await kube.until('Completed');
  expect([enginesOf(kube), kube.restarted]).toEqual([
    ['lost', 'later'],
    ['bao-1', 'bao-2'],
  ]);
  expect(kube.status).toMatchObject({
    message: expect.stringMatching(/^restored 1 secrets engine from .* No write came/),
    snapshot: expect.stringContaining('-pre-restore-'),
    partial: { window: { lostEntries: 0 } },
  });
  expect(restoreAfter(kube.status.snapshot ?? '', [kube.restore], { cluster: 'bao' })).toBeUndefined();
});

test('spec.partial.cluster names the cluster too', async () => {
  const kube = await prepare({ cluster: 'bao' }, { cluster: undefined });
  await kube.until('Completed');
  expect(enginesOf(kube)).toEqual(['lost', 'later']);
  expect(restoreAfter(kube.status.snapshot ?? '', [kube.restore], { cluster: 'bao' })).toBeUndefined();
});

test.each([
  [{}, { cluster: 'typo' }, 'spec.cluster'],
  [{ cluster: 'typo' }, { cluster: undefined }, 'spec.partial.cluster'],
])('a cluster that does not exist is reported with the field that names it: %j, %j', async (partial, spec, field) => {
  const kube = await prepare(partial, spec);
  await kube.until('Pending');
  expect(kube.status.message).toContain(`${field}: OpenBaoCluster typo does not exist`);
});

test.each([
  [{ dryRun: true }, 'Completed', /^dry run: .* 1 secrets engine/],
  [{ only: ['sys/policies/acl/default'] }, 'Completed', /^nothing to restore/],
  [{ only: ['typo'] }, 'Failed', /typo: the backup has no such.*data is unchanged/],
  [{ only: ['typo'], dryRun: true }, 'Failed', /typo: the backup has no such/],
  [{ plan: 'another' }, 'Failed', /changed since the plan/],
])('%j changes nothing, and ends as %s', async (partial, phase, message) => {
  const kube = await prepare(partial);
  await kube.until(phase);
  expect(kube.status.message).toMatch(message);
  expect([kube.replacements, kube.restarted]).toEqual([0, []]);
});

test('a manifest that is created again keeps the later writes, and a reset says what it discards', async () => {
  const kube = await prepare();
  await kube.until('Completed');
  const { fake } = kube.openbao;
  const secret = (method: string) => {
    const { leader } = kube.openbao;
    const token = fake.rootToken(leader);
    return fake.respond(leader, { method, path: 'lost/data/later', body: { data: { a: 'b' } }, token }).status;
  };
  expect(secret('POST')).toBe(200);

  await createAgain(kube, { only: ['lost'] });
  expect(kube.status.message).toMatch(/^nothing to restore.*Back already from this backup, and left alone: lost\//);
  expect(secret('GET')).toBe(200);

  await createAgain(kube, { reset: ['lost'] });
  expect(kube.status.message).toMatch(/DISCARDS the changes to lost\/ .*The pre-restore backup \w+ has them, as of/);
  expect(kube.status.partial).toMatchObject({ isReset: true, discarded: expect.stringContaining('3 added') });
  expect(secret('GET')).toBe(404);
});

test.each([
  [{ only: ['lost'] }, '--only=lost'],
  [{ onlyMissing: true }, '--only-missing'],
])('the Job gets a reset beside %j', (selection, flag) => {
  const ctx = aContext({ status: { key: 'a.snap' } });
  const { args } = executorIn(partialJob(ctx, { ...selection, reset: ['kept'] })) ?? {};
  expect(args?.slice(0, 5)).toEqual(forOwnVersion(['restore', 'a.snap', flag, '--reset=kept']));
});

test('without the report of its Job, the result is not called either way', async () => {
  const kube = await prepare();
  await kube.until('Restoring');
  await kube.operator.client.delete(Job, { namespace: kube.namespace, name: 'undo-restore' }, {});
  await kube.until('Unknown');
  expect(kube.status.message).toContain('either as it was or as planned');
});

test('paths stay text, and the pod with the seal never runs the image of the restore', () => {
  const ctx = aContext({ wanted: { image: 'localhost/other' }, status: { key: 'a.snap' } });
  const container = executorIn(partialJob(ctx, { only: ['$(SECRET)', '--force'] }));
  expect(container?.args?.slice(0, 5)).toEqual(
    forOwnVersion(['restore', 'a.snap', '--only=$$(SECRET)', '--only=--force']),
  );
  expect(container?.image).toBe(ctx.operator.settings.executorImage);
});

test('a refusal says what each candidate loses only for a whole restore', () => {
  const refusal = { cause: 'two fit', candidates: [{ key: 'a.snap', about: 'older', loses: ['later writes'] }] };
  const { restore } = aContext({});
  expect(refusedMessage(refusal, restore)).toContain('later writes');
  const message = refusedMessage(refusal, { ...restore, spec: { cluster: 'bao', partial: { onlyMissing: true } } });
  expect(message).toContain('a.snap');
  expect(message).not.toContain('later writes');
});

test('a partial restore ends with a backup that is the latest of the cluster, and has no limits', async () => {
  const kube = await prepare();
  await kube.until('Completed');
  expect(kube.status.message).toMatch(/Backed up as \S+-manual-\w+\.snap$/);
  const job = await kube.operator.client.get(Job, { namespace: kube.namespace, name: 'undo-closing' });
  expect(job && executorIn(job)?.env?.filter(({ name }) => /MAX_|KEEP_/.test(name))).toEqual([]);
  // The login of backups may be among what was lost.
  expect(JSON.stringify(job?.spec?.template.spec?.volumes)).toContain('undo-restore-token');
});

test('if that backup cannot be made, the restore completes, and says to make one', async () => {
  const kube = await prepare();
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'other', image: 'localhost/other' }] } };
  const other = { metadata: { namespace: kube.namespace, name: 'undo-closing' }, spec: { suspend: true, template } };
  await kube.operator.client.create(Job, other);
  await kube.until('Completed');
  expect(kube.status.message).toMatch(/is not backed up .*undo-closing.* Make a backup now.*kubectl openbao backup/);
});
