import { expect, jest, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import { forOwnVersion, OWN_VERSION, PLUGIN_VERSION } from '../../api/same-version.ts';
import { shortId } from '../../archive/short-id.ts';
import { Failure } from '../../base/failure.ts';
import { executorIn } from '../../health/job-failure.ts';
import { keyOfDay, TWO_LOSSES } from '../../health/testing/verdicts.ts';
import { CronJob, type Job } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { AS_LATEST, AS_LATEST_BEFORE, CLUSTER_UID, isPlanOnly, OpenBaoRestores } from '../../model/restores.ts';

const runForReport = jest.fn<(access: unknown, job: KubeManifest<Job>) => Promise<object>>();
jest.unstable_mockModule('../jobs/check.ts', () => ({ runForReport, readLoggedReport: jest.fn() }));
const { restoreCommand } = await import('./restore.ts');

const KEY = keyOfDay(17);
const TIME = '2020-01-01T00:00:00.000Z';
const lastSuccess = { key: keyOfDay(16), kind: 'manual', time: '2026-12-16T09:00:00Z', bytes: 1 };
const row = {
  id: shortId(KEY),
  key: KEY,
  finished: '2026-12-17T03:00:10Z',
  kind: 'scheduled',
  bytes: 2_000,
  marks: [],
};

const reporting = (report: object) => () => Promise.resolve({ succeeded: true, report });
const TAKES_KEY = reporting({ verdict: { latest: KEY }, rows: [row] });

/** A cluster with this `status.backup`, whose listing Jobs end as `listing` does. */
function scene(listing: () => Promise<object>, backup: object = { lastSuccess }) {
  const kube = new ApiFixture();
  const copies = [{ name: 'offsite', target: { bucket: 'far' } }];
  const spec = { backup: { jwtAuthRole: 'backup', target: { bucket: 'backups' }, copies } };
  kube.put(OpenBaoClusters, {
    metadata: { name: 'bao', generation: 1 },
    spec,
    status: { backup, observedGeneration: 1 },
  });
  const template = { spec: { containers: [{ name: 'backup' }] } };
  kube.put(CronJob, { metadata: { name: 'bao-backup' }, spec: { jobTemplate: { spec: { template } } } });
  runForReport.mockReset().mockImplementation(listing);
  const restore = async (line: string): Promise<string> => {
    const logged: unknown[] = [];
    const context = {
      process: { env: {} },
      connect: () => Promise.resolve({ client: kube.client, namespace: 'team', typed: [] }),
      log: (text: unknown) => logged.push(text),
      output: () => undefined,
      signal: new AbortController().signal,
    };
    await restoreCommand(context as never).parseAsync(`${line} --yes`.trim().split(' '), { from: 'user' });
    return logged.join(' ').replace(/\s+/g, ' ');
  };
  return { kube, restore, all: () => kube.api.list(OpenBaoRestores) };
}

test.each([
  ['latest', [], {}, { [AS_LATEST]: 'true' }],
  ['--before=2020-01-01', [`--before=${TIME}`], {}, { [AS_LATEST_BEFORE]: TIME }],
  ['--as-of=2020-01-01', [`--as-of=${TIME}`], { asOf: TIME }, { [AS_LATEST]: 'true' }],
  ['--copy=offsite', [], { copy: 'offsite' }, { [AS_LATEST]: 'true' }],
])("restore %s names and orders the executor's backup, and is joined", async (line, flags, store, annotations) => {
  const { restore, all } = scene(TAKES_KEY);
  expect(await restore(line)).toMatch(new RegExp(`Backup ${KEY} made .*${row.finished}`));
  const { args, env = [] } = executorIn(runForReport.mock.calls[0]?.[1] ?? {}) ?? {};
  expect(args).toEqual(forOwnVersion(['list', '--output=json', '--quiet', ...flags]));
  expect(env.some(({ value }) => value === 'far')).toBe('copy' in store);
  expect(await restore(line)).toContain('is this restore');
  expect(all().map(({ spec, metadata }) => [spec?.source, metadata.annotations])).toEqual([
    [
      { key: KEY, ...store },
      { [CLUSTER_UID]: expect.any(String), [PLUGIN_VERSION]: OWN_VERSION, ...annotations },
    ],
  ]);
});

test.each([
  ['', `--backup=${KEY}`, 1],
  ['--before=2020-01-01', `--backup=${shortId(KEY)}`, 1],
  ['--before=2020-01-01', '', 2],
  ['--before=2020-01-01', '--before=2020-01-02', 2],
  ['', '--before=2020-01-01', 2],
])('restore %s and then restore %s make %i restores', async (first, second, count) => {
  const { restore, all } = scene(TAKES_KEY);
  await restore(first);
  await restore(second);
  expect(all()).toHaveLength(count);
});

test.each([
  ['has no verdict', { lastSuccess }],
  ['lacks candidates', { lastSuccess, verdict: { ...TWO_LOSSES, candidates: [], moreCandidates: 3 } }],
  ['has a verdict without a doubt', { lastSuccess, verdict: { latest: lastSuccess.key } }],
  ['knows no backup', {}],
])("restore shows the executor's doubt and candidates if the status %s", async (_how, backup) => {
  const { restore, all } = scene(reporting({ verdict: TWO_LOSSES }), backup);
  const hint = expect.stringMatching(TWO_LOSSES.candidates.map(({ id }) => `--backup=${id}`).join('[^]*'));
  await expect(restore('')).rejects.toMatchObject({ code: 'config', hint });
  expect(all()).toEqual([]);
});

const failure = { code: 'config', exitCode: 2, message: "unknown option '--before'" };

test.each([
  ['the user may not create Jobs', '', () => Promise.reject(new Failure('config', 'jobs is forbidden')), {}],
  ['the executor has no verdict', '', reporting({ backups: [] }), {}],
  [
    'the executor refuses the time',
    `--before=${TIME}`,
    () => Promise.resolve({ job: 'list', failure }),
    { before: TIME },
  ],
])("if %s, the restore's own Job chooses, and the question says so", async (_why, line, listing, source) => {
  const { restore, all } = scene(listing);
  expect(await restore(line)).toContain('own Job chooses');
  expect(all().map(({ spec, metadata }) => [spec?.source, Object.keys({ ...metadata.annotations })])).toEqual([
    [source, [CLUSTER_UID, PLUGIN_VERSION]],
  ]);
});

test.each(['--before=friday', '--copy=typo', `--backup=${shortId(KEY)} --before=${TIME}`])(
  'restore %s is refused before a Job starts',
  async (line) => {
    await expect(scene(TAKES_KEY).restore(line)).rejects.toMatchObject({ code: 'config' });
    expect(runForReport).not.toHaveBeenCalled();
  },
);

test('a partial restore names its cluster in spec.cluster, and can have reset beside only', async () => {
  const { kube, restore, all } = scene(TAKES_KEY);
  const planned = new Map<string, unknown>();
  kube.beforeRequest = () => {
    for (const { metadata, spec } of all().filter(isPlanOnly)) {
      planned.set(metadata.name, [spec?.cluster, spec?.partial]);
      kube.api.patchStatus(OpenBaoRestores, metadata, { phase: 'Failed', message: 'no plan' });
    }
  };
  await expect(restore('--only=pki/ --reset=kv/')).rejects.toThrow('no plan');
  expect([...planned.values()]).toEqual([['bao', { only: ['pki'], onlyMissing: false, reset: ['kv'], dryRun: true }]]);
});
