/** Each part of the last releases without partial restores and without resets, beside parts that have them. */
import { afterAll, afterEach, expect, test } from '@jest/globals';
import type { AppImages } from '../../../scripts/app-images.ts';
import { run } from '../../../scripts/run.ts';
import { crdOf } from '../../../src/api/crd.ts';
import { KINDS } from '../../../src/api/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ManagedCluster } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { DEFAULT_VERSION, installOperator, installRelease } from '../harness/release.ts';
import { createRestore, restore, untilPhase } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const CRD = 'crd/openbaorestores.openbao.org';
const SPEC = { partial: { cluster: 'bao', onlyMissing: true } };
const store = shared(() => StoreInCluster.open('s3'));
const space = shared(() => TestNamespace.create('partial-release'));
const terminal = shared(() => Terminal.open(space().name));
const old = { images: {} as AppImages, crd: {} };
const bao = shared(async () => {
  old.images = await installRelease({ version: '0.4.0', commit: '79596cbd' }, DEFAULT_VERSION);
  old.crd = JSON.parse(await run('kubectl', ['get', CRD, '--output=json'])) as object;
  const cluster = await ManagedCluster.start(space(), 'bao', { backup: await store().backupFrom(space()) });
  expect(await terminal().type('kubectl openbao backup --wait')).toEqual(succeeds());
  await cluster.setSecret('later', 'stays');
  return cluster;
});

afterEach(async () => expect(await bao().secret('later')).toBe('stays'));
afterAll(() => installOperator());

const MANIFEST = JSON.stringify({
  apiVersion: 'openbao.org/v1alpha1',
  kind: 'OpenBaoRestore',
  metadata: { name: 'lax' },
  spec: SPEC,
});
/** As a client that lets the API server drop unknown fields. */
const createLaxly = (manifest = MANIFEST) =>
  terminal().type(`echo '${manifest}' | kubectl create --validate=false --dry-run=server -f -`);

async function serveCrd(age: 'old' | 'new'): Promise<void> {
  const [current] = KINDS.filter(({ kind }) => kind === 'OpenBaoRestore').map((kind) => crdOf(kind));
  const { spec } = (age === 'old' ? old.crd : current) as { spec: object };
  await run('kubectl', ['patch', CRD, '--type=merge', `--patch=${JSON.stringify({ spec })}`]);
  await until('the CRD is served', async () => ((await createLaxly()).code === 0) === (age === 'new'));
}

async function expectPluginRefusal(code: number, part: string, flag = '--only-missing'): Promise<void> {
  const output = expect.stringContaining(`${part} is too old for this partial restore`);
  expect(await terminal().type(`kubectl openbao restore ${flag} --yes --wait`)).toEqual({ code, output });
}

async function expectCrdRefusal(): Promise<void> {
  expect(await createLaxly()).toEqual({ code: 1, output: expect.stringContaining('spec.cluster: Required') });
  await expectPluginRefusal(2, 'OpenBaoRestore');
}

test('PARTIAL-5: the older CRD refuses a partial restore', expectCrdRefusal);

test('PARTIAL-5: with the new CRD, the older operator finds no cluster to restore', async () => {
  await serveCrd('new');
  await expectPluginRefusal(2, 'operator');
  await createRestore(space(), 'unknown', SPEC);
  expect((await untilPhase(space(), 'unknown', 'Pending')).status?.message).toContain('does not exist');
  expect(await space().kubectl('get', 'jobs')).not.toContain('unknown');
  await space().kubectl('delete', 'openbaorestore', 'unknown');
});

test('PARTIAL-5: the older executor refuses the partial restore of the new operator', async () => {
  await installOperator();
  const patch = { spec: { backup: { executorImage: old.images['backup-executor'] } } };
  await space().kubectl('patch', 'openbaocluster', 'bao', '--type=merge', `--patch=${JSON.stringify(patch)}`);
  await expectPluginRefusal(41, 'executor');
  const status = await restore(space(), 'pinned', SPEC);
  expect(status).toMatchObject({ phase: 'Failed', message: expect.stringMatching(/too old.*data is unchanged/) });
});

test('PARTIAL-5: the older CRD also refuses it beside the new operator', async () => {
  await serveCrd('old');
  await expectCrdRefusal().finally(() => serveCrd('new'));
});

test('PARTIAL-5: the CRD, the operator and the executor of 0.5.0 each refuse a reset', async () => {
  const reset = { partial: { cluster: 'bao', reset: ['secret'] } };
  const useExecutor = (executorImage: string | null) => {
    const patch = JSON.stringify({ spec: { backup: { executorImage } } });
    return space().kubectl('patch', 'openbaocluster', 'bao', '--type=merge', `--patch=${patch}`);
  };
  await useExecutor(null);
  const images = await installRelease({ version: '0.5.0', commit: '9e7e7688' }, DEFAULT_VERSION);
  const lax = () => createLaxly(MANIFEST.replace(JSON.stringify(SPEC), JSON.stringify(reset)));
  await until('the CRD refuses', async () => (await lax()).output.includes('say what to restore'));
  await expectPluginRefusal(2, 'OpenBaoRestore', '--reset=secret');

  await serveCrd('new');
  await until('the CRD takes it', async () => (await lax()).code === 0);
  await expectPluginRefusal(2, 'operator', '--reset=secret');
  expect(await restore(space(), 'dropped', reset)).toMatchObject({ phase: 'Failed' });

  await installOperator();
  await useExecutor(images['backup-executor']);
  await expectPluginRefusal(41, 'executor', '--reset=secret');
});
