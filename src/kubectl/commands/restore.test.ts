import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import type { DoubtReason } from '../../api/report.ts';
import { shortId } from '../../archive/short-id.ts';
import type { Words } from '../../base/words.ts';
import type { BackupMade } from '../../health/history.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { AS_LATEST, OpenBaoRestores } from '../../model/restores.ts';
import { describePreviewCommand, describeRestore } from '../render/restore.ts';
import { choose, FLAGS_ONLY, listingOf } from '../testing/choices.ts';
import { readOperands, restoreCommand } from './restore.ts';
import { untilRestored } from './restore-wait.ts';

const made = (day: number): BackupMade => ({
  key: `prod/bao/${day}.snap`,
  kind: 'scheduled',
  time: `2026-12-${day}T03:00:10Z`,
  bytes: 1_000,
});
const newest = made(18);
const older = made(17);
const status = { backup: { lastSuccess: newest, recent: [newest, older] } };

const BEFORE = '2026-12-18T00:00:00.000Z';

test.each([
  [
    'the latest one, by its key',
    {},
    listingOf(newest, older),
    { source: { key: newest.key }, asLatest: {}, known: newest },
  ],
  ['one that is named', { backup: older.key }, {}, { source: { key: older.key }, known: older }],
  ['one of which only the bucket knows', { backup: 'x' }, {}, { source: { key: 'x' } }],
  [
    'the latest one before a time, which the executor finds',
    { before: '2026-12-18T01:00:00+01:00' },
    listingOf(older, newest),
    { source: { key: older.key }, asLatest: { before: BEFORE }, known: older },
  ],
  [
    'one from before all that the status knows',
    { before: BEFORE },
    listingOf(made(10)),
    { source: { key: made(10).key }, asLatest: { before: BEFORE }, known: made(10) },
  ],
  [
    'one that is newer than all in the status',
    {},
    listingOf(made(19)),
    { source: { key: made(19).key }, asLatest: {}, known: made(19) },
  ],
  ['no key for the latest without a verdict', {}, {}, { source: {} }],
  ['no key for a time without a verdict', { before: BEFORE }, {}, { source: { before: BEFORE } }],
])('takes %s', (_what, selector, answer, choice) => {
  expect(choose({ status }, selector, answer)).toEqual(choice);
});

test('never takes what was saved before a restore, unless it is named', () => {
  const replaced: BackupMade = { ...made(19), kind: 'pre-restore' };
  const after = { backup: { lastSuccess: replaced, recent: [replaced, newest, older] } };
  expect(choose({ status: after }, {})).toEqual({ source: {}, known: undefined });
  expect(choose({ status: after }, { before: '2026-12-20' }, listingOf(newest, replaced)).known).toEqual(newest);
  expect(choose({ status: after }, { backup: replaced.key }).known).toBe(replaced);
});

test('refuses the latest backup after a restore of another one, and offers that', () => {
  const latest = { ...newest, key: 'prod/bao/20261218T030000.000Z-scheduled-0123abcd.snap' };
  const restoreAt = (startTime: string, selector = {}, answer = listingOf(latest)) => {
    const spec = { cluster: 'bao', source: { copy: 'offsite' } };
    const restore = { metadata: { name: 'undo' }, spec, status: { key: older.key, startTime } };
    choose({ status: { backup: { recent: [latest] } } }, selector, answer, [restore]);
  };
  const offer = expect.objectContaining({ hint: expect.stringContaining(`--backup=${older.key} --copy=offsite`) });
  expect(() => restoreAt('2026-12-18T09:00:00Z')).toThrow(offer);
  expect(() => restoreAt('2026-12-18T09:00:00Z', {}, {})).toThrow(offer);
  expect(() => restoreAt('2026-12-18T09:00:00Z', { before: '2026-12-18T10:00:00Z' })).toThrow(offer);
  expect(() => restoreAt('2026-12-18T09:00:00Z', { before: '2026-12-18T08:00:00Z' })).not.toThrow();
  expect(() => restoreAt('2026-12-18T02:00:00Z')).not.toThrow();
});

test('refuses an older backup if the listing lacks the latest one of the status, and offers it', () => {
  const cluster = { status: { backup: { verdict: { latest: newest.key } } } };
  expect(() => choose(cluster, {}, listingOf(older))).toThrow(
    expect.objectContaining({
      message: expect.stringContaining('is not listed'),
      hint: expect.stringContaining(`--backup=${older.key}`),
    }),
  );
  expect(choose(cluster, {}, listingOf(made(19))).source).toEqual({ key: made(19).key });
});

test('refuses a key together with a time, which would have no effect', () => {
  expect(() => choose({ status }, { backup: older.key, before: '2026-12-18' })).toThrow('--before');
});

test('leaves the choice to the operator where the status knows no backup', () => {
  expect(choose({ status: {} }, {})).toEqual({ source: {}, known: undefined });
});

test('with --as-of leaves the choice to the executor, whatever the status has', () => {
  const asOf = '2020-01-01T00:00:00.000Z';
  const emptied = { backup: { count: 0, lastLoss: { time: newest.time, count: 2, asOf } } };
  expect(() => choose({ status: emptied }, {})).toThrow(
    expect.objectContaining({ hint: expect.stringContaining(`--as-of=${asOf}`) }),
  );
  expect(choose({ status: emptied }, { asOf })).toEqual({ source: { asOf }, known: undefined });
  expect(choose({ status }, { asOf }).source).toEqual({ asOf });
  expect(choose({ status: emptied }, { asOf }, listingOf(older))).toMatchObject({
    source: { asOf, key: older.key },
    asLatest: {},
  });
  expect(choose({ status }, { asOf, backup: 'x' }).source).toEqual({ asOf, key: 'x' });
  expect(() => choose({ status }, { asOf: '2999-01-01' })).toThrow('is in the future');
});

test('refuses an invalid time', () => {
  expect(() => choose({ status }, { before: 'friday' })).toThrow('--before: "friday" is not a time');
});

const predecessor = { count: 8, backup: 'prod/bao/old.snap', time: '2026-12-10T03:00:00Z' };
const retentionHeld = { reason: 'EntriesLost' as const, message: 'secret/ is gone', backup: newest.key };
const lastFailure = { time: newest.time, job: 'job', code: 'code', message: '', damaged: [newest.key] };
const withStatus = (more: object): { status: typeof status } => ({
  status: { backup: { ...status.backup, ...more } },
});

const REPORT_IS_LOST = { targetFailure: { code: 'report-lost', message: '' } };

test.each([
  ['a predecessor', { predecessor }, /old.snap: made 2026-12-10.*\n.*8 backups of the earlier/, 'created again'],
  [
    'several predecessors',
    { predecessor: { ...predecessor, clusters: 2 } },
    /old.snap: .*\n.*openbao list.*last of 2 earlier clusters/,
    'created again',
  ],
  [
    'held retention',
    { retentionHeld: { ...retentionHeld, lastGood: 'prod/bao/a b.snap' } },
    /has the lost data\n.*\n +--backup='prod\/bao\/a b.snap'/,
    'may lack data',
  ],
  ['held retention without a last good backup', { retentionHeld }, /--backup=\S+17.snap/, 'may lack data'],
  ['a damaged backup', { rehearsal: { lastFailure } }, /18.snap: .*\n.*damaged\n[^]*--backup=\S+17.snap/, 'damaged'],
])('with %s and a lost report, lists the candidates and lets the user choose', (_what, more, candidates, warning) => {
  const cluster = { metadata: { name: 'bao', namespace: 'prod' }, ...withStatus({ ...REPORT_IS_LOST, ...more }) };
  expect(() => choose(cluster, {})).toThrow(
    expect.objectContaining({ code: 'config', hint: expect.stringMatching(candidates) }),
  );
  expect(choose(cluster, { before: BEFORE }).source).toEqual({ before: BEFORE });
  expect(choose(cluster, { before: BEFORE }, listingOf(older)).source).toEqual({ key: older.key });
  const named = choose(cluster, { backup: newest.key });
  expect(describeRestore(cluster as never, named, new Date())).toMatch(new RegExp(`^Warning .*${warning}`, 'm'));
});

test('a damaged backup is not left to the executor as the latest', () => {
  expect(() => choose(withStatus({ rehearsal: { lastFailure } }), {})).toThrow(`found ${newest.key} damaged`);
});

test('a time does not select a damaged backup', () => {
  const cluster = withStatus({ rehearsal: { lastFailure } });
  expect(() => choose(cluster, { before: '2026-12-19' })).toThrow(`found ${newest.key} damaged`);
});

test.each([{}, { before: '2026-12-19' }])(
  "with %j, refuses the executor's choice if a rehearsal found it damaged, and offers the one before",
  (selector) => {
    const cluster = { status: { backup: { damaged: [newest.key] } } };
    expect(() => choose(cluster, selector, listingOf(newest, older))).toThrow(
      expect.objectContaining({ code: 'config', hint: expect.stringMatching(/--backup=\S+17.snap/) }),
    );
  },
);

test("takes the predecessor's latest backup while the cluster has none of its own", () => {
  const verdict = { latest: predecessor.backup };
  expect(choose({ status: { backup: { predecessor, verdict } } }, {}, { verdict })).toMatchObject({
    source: { key: predecessor.backup },
    asLatest: {},
  });
  expect(choose({ status: { backup: { predecessor } } }, {}).source).toEqual({});
});

test.each(['Restored', 'Unusable', 'OfALaterRelease'] as DoubtReason[])(
  "refuses the latest backup for the executor's doubt %s, and offers both",
  (reason) => {
    const verdict = { latest: newest.key, doubt: { reason, alternative: older.key } };
    const hint = expect.stringMatching(`--backup=${newest.key}[^]*--backup=${older.key}`);
    expect(() => choose({}, {}, { verdict })).toThrow(expect.objectContaining({ code: 'config', hint }));
    for (const selector of [{ before: BEFORE }, { asOf: '2020-01-01' }])
      expect(() => choose({}, selector, { verdict })).toThrow(
        expect.objectContaining({ code: 'restore-refused', hint }),
      );
    expect(() => choose({ status: { backup: { verdict } } }, {})).toThrow(
      expect.objectContaining({ code: 'config', hint }),
    );
  },
);

test.each([
  ['an empty bucket', { count: 0, recent: [] }, {}],
  ['an empty bucket and a time', { count: 0 }, { before: '2026-12-18' }],
])('with %s, refuses unless a key is given', (_what, backup, selector) => {
  const cluster = { status: { backup } };
  expect(() => choose(cluster, selector)).toThrow(
    expect.objectContaining({ code: 'config', message: expect.stringContaining('the bucket had no backup') }),
  );
  expect(() => choose({ status }, selector, { rows: [] })).toThrow('the bucket had no backup');
  expect(choose(cluster, { backup: 'x' }).source).toEqual({ key: 'x' });
});

test('refuses a time before all backups, but leaves backups without a verdict to the Job', () => {
  const { rows } = listingOf(newest);
  expect(() => choose({ status }, { before: BEFORE }, { rows })).toThrow(`no backup to restore from before ${BEFORE}`);
  expect(choose({ status }, {}, { rows }).source).toEqual({});
});

test.each([
  ['only a backup from before a restore', { count: 1, recent: [{ ...newest, kind: 'pre-restore' }] }, {}],
  ['a time before all backups', { count: 2, ...status.backup }, { before: '2026-12-01' }],
])('with %s in the status, the executor looks into the bucket', (_what, backup, selector) => {
  expect(choose({ status: { backup } }, selector).source).not.toHaveProperty('key');
});

test('for a time, shows the real backup with its warnings, or else says who chooses', () => {
  const cluster = { metadata: { name: 'bao', namespace: 'prod' }, ...withStatus({ retentionHeld }) };
  const question = (answer: object) =>
    describeRestore(cluster as never, choose(cluster, { before: '2026-12-19' }, answer), new Date());
  expect(question(listingOf(newest))).toMatch(/^Backup +\S+18.snap\n +made .*\nWarning .*may lack data/m);
  expect(question({})).toMatch(/latest before 2026-12-19.*\n.*own Job chooses/);
  expect(question({})).not.toContain('.snap');
});

const lost = { time: newest.time, job: 'job', code: 'report-lost', message: '' };

test.each([
  ['the report of a backup was lost', { lastFailure: lost, lastAttemptTime: lost.time }, 'was lost'],
  ['the report of a listing was lost', { targetFailure: lost }, 'was lost'],
  [
    'a newer one is not listed',
    { lastFailure: { ...lost, code: 'backup-unusable' }, lastAttemptTime: lost.time },
    'cannot use',
  ],
  ['a newer one is damaged', { unusable: { reason: 'BackupDamaged', backup: 'x' } }, 'x, is damaged'],
])('without a verdict, takes no backup for the latest if %s', (_what, more, message) => {
  expect(() => choose(withStatus(more), {})).toThrow(message);
});

test('refuses the latest backup of a listing if the last run stored one that is not listed', () => {
  const cluster = withStatus({ lastFailure: { ...lost, code: 'backup-unusable' }, lastAttemptTime: lost.time });
  expect(() => choose(cluster, {}, listingOf(newest))).toThrow('cannot use');
});

test('guesses no backup for a time if a report was lost', () => {
  const cluster = withStatus({ targetFailure: lost });
  const selector = { before: '2026-12-31' };
  expect(choose(cluster, selector, listingOf(made(19))).known).toEqual(made(19));
  expect(choose(cluster, selector).known).toBeUndefined();
});

test('leaves the choice to the operator if the bucket has more backups than the status lists', () => {
  expect(choose(withStatus({ count: 3 }), { before: '2026-12-01' }).source).toHaveProperty('before');
});

test.each([
  [{}, 'a newer backup, lost.snap, is gone from the bucket'],
  [{ backup: 'lost.snap' }, 'it is gone from the bucket'],
])('with %j, warns that the latest backup is missing', (selector, warning) => {
  const unusable = { reason: 'BackupMissing' as const, backup: 'lost.snap' };
  const cluster = { metadata: { name: 'bao', namespace: 'prod' }, ...withStatus({ unusable }) };
  expect(describeRestore(cluster as never, choose(cluster, selector, listingOf(newest)), new Date())).toContain(
    `Warning   ${warning}`,
  );
});

test('a backup of the data that a restore has discarded is checked again by the Job, and has a warning', () => {
  const lastSuccess = { ...newest, key: 'prod/bao/20261218T030000.000Z-manual-1b7b7721.snap' };
  const clusterWith = (clusterId: string) => ({
    metadata: { name: 'bao', namespace: 'prod' },
    status: { clusterId, backup: { lastSuccess, recent: [lastSuccess] } },
  });
  expect(choose(clusterWith('1b7b7721-0000'), {}, listingOf(lastSuccess)).source).toEqual({ key: lastSuccess.key });
  const restored = clusterWith('6d5487ce-0000');
  expect(choose(restored, {}, listingOf(lastSuccess)).asLatest).toEqual({});
  const selected = choose(restored, { before: '2026-12-19' }, listingOf(lastSuccess));
  expect(describeRestore(restored as never, selected, new Date())).toMatch(/^Warning .*another cluster ID/m);
});

test('a cluster without backups leaves one predecessor to the executor', () => {
  const recent = [newest, older];
  const single = { recent, predecessor: { ...predecessor, backup: newest.key } };
  expect(choose({ status: { backup: single } }, {})).toEqual({ source: {} });
});

test.each([
  ['False', true],
  ['True', false],
])('with Initialized %s, a warning that the restore waits for initFrom: %s', (initialized, isWarned) => {
  const conditions = [{ type: 'Initialized', status: initialized }];
  const cluster = { metadata: { name: 'bao', namespace: 'prod', uid: '1' }, status: { conditions } };
  const text = describeRestore(cluster as never, choose({}, { backup: 'x' }), new Date());
  expect(/^Warning .*waits for its first data[^]*init-from-1=KEY/m.test(text)).toBe(isWarned);
});

const OWN = 'prod/bao/20261218T030000.000Z-manual-1b7b7721.snap';
const OF_OTHER = OWN.replace('bao/', 'other/');

test.each([
  [{ key: OWN }, `${shortId(OWN)} live bao`],
  [{ key: OF_OTHER }, `${OF_OTHER} live bao`],
  [{ copy: 'offsite', asOf: '2026-12-19' }, 'latest live bao --as-of=2026-12-19 --copy=offsite'],
  [{ before: '2026-12-01' }, 'ID live bao'],
])('the question names the command that previews %j', (source, words) => {
  const cluster = {
    metadata: { name: 'bao', namespace: 'prod' },
    spec: { backup: { target: { bucket: 'backups' } } },
    status: { backup: { lastSuccess: { key: OWN } } },
  };
  const lines = (shown: object) =>
    describePreviewCommand(shown as never, { source, known: undefined }, ['--context=east']);
  expect(lines(cluster).at(-1)).toBe(`  kubectl openbao compare ${words} --context=east`);
  expect(lines({ ...cluster, spec: {} })).toEqual([]);
});

test('Ctrl-C says that the restore continues, and how to cancel it', async () => {
  const stop = new AbortController();
  const lines = [] as string[];
  const restore = { metadata: { name: 'undo' }, status: { phase: 'Pending' } };
  const access = { client: { get: () => Promise.resolve(restore) }, typed: ['--namespace=prod'] };
  const waiting = untilRestored(access as never, restore as never, {
    log: (line: Words) => lines.push(String(line)),
    signal: stop.signal,
    view: FLAGS_ONLY,
  });
  stop.abort(new Error('stopped'));
  await expect(waiting).rejects.toThrow();
  expect(lines.at(-1)).toMatch(/^warning: .* undo continues.*: kubectl delete openbaorestore undo --namespace=prod$/);
});

test('after the limit of --wait, says that the restore continues', async () => {
  const lines: string[] = [];
  const restore = { metadata: { name: 'undo' }, status: { phase: 'Pending' } };
  const access = { client: { get: () => Promise.resolve(restore) }, typed: [] };
  const waiting = untilRestored(access as never, restore as never, {
    log: (line) => lines.push(String(line)),
    signal: new AbortController().signal,
    waitLimit: 1,
    view: FLAGS_ONLY,
  });
  await expect(waiting).rejects.toMatchObject({
    code: 'interrupted',
    message: expect.stringMatching(/^--wait: /),
  });
  expect(lines.at(-1)).toMatch(/^warning: .* undo continues/);
});

test('offers candidates by their IDs, with the time', () => {
  const [good, latest] = [17, 18].map((day) => `prod/bao/202612${day}T030000.000Z-scheduled-0123abcd.snap`) as [
    string,
    string,
  ];
  const verdict = { latest, doubt: { reason: 'Restored' as const, alternative: good } };
  expect(() => choose({}, {}, { verdict })).toThrow(
    expect.objectContaining({
      hint: expect.stringMatching(
        `--backup=${shortId(latest)}\n\n${shortId(good)}: made 2026-12-17[^]*--backup=${shortId(good)}$`,
      ),
    }),
  );
});

test('offers a candidate in the folder of another cluster by its full name', () => {
  const [good = '', latest = ''] = ['old', 'bao'].map(
    (name) => `prod/${name}/20261218T030000.000Z-manual-0123abcd.snap`,
  );
  const verdict = { latest, doubt: { reason: 'Restored' as const, alternative: good } };
  expect(() => choose({}, {}, { verdict })).toThrow(
    expect.objectContaining({ hint: expect.stringMatching(new RegExp(`--backup=${good}$`, 'm')) }),
  );
});

const operandsOf = (line: string, backup?: string) =>
  readOperands(line.split(' ').filter(Boolean), { backup }, ['bao', 'prdvltbx'], {
    typed: ['--namespace=prod'],
  });

test.each([
  ['', {}],
  ['bao', { name: 'bao' }],
  ['typo', { name: 'typo' }],
  ['obc/bao', { name: 'obc/bao' }],
  ['prdvltbx', { name: 'prdvltbx' }],
  ['kqzmtbxw', { backup: 'kqzmtbxw' }],
  ['prod/bao/17.snap', { backup: 'prod/bao/17.snap' }],
  ['latest', {}],
  ['latest bao', { name: 'bao' }],
  ['kqzmtbxw prdvltbx', { name: 'prdvltbx', backup: 'kqzmtbxw' }],
])('restore %s means %j', (line, expected) => {
  expect(operandsOf(line)).toEqual(expected);
});

test('with --backup, a single argument is the cluster', () => {
  expect(operandsOf('kqzmtbxw', 'x')).toEqual({ name: 'kqzmtbxw', backup: 'x' });
  expect(() => operandsOf('kqzmtbxw bao', 'x')).toThrow('also given as an argument');
});

test.each([
  ['bao kqzmtbxw', 'kubectl openbao restore bao --backup=kqzmtbxw --namespace=prod'],
  ['prdvltbx latest', 'kubectl openbao restore prdvltbx --namespace=prod'],
  ['a;b bao', "kubectl openbao restore bao --backup='a;b' --namespace=prod"],
  ['./local.snap', 'Upload the snapshot'],
])('refuses restore %s, and says what to do', (line, hint) => {
  expect(() => operandsOf(line)).toThrow(
    expect.objectContaining({ code: 'config', hint: expect.stringContaining(hint) }),
  );
});

test.each([
  ['latest', undefined],
  [`${older.key} bao`, older.key],
  [`bao --backup=${older.key}`, older.key],
])('without a listing, restore %s creates an OpenBaoRestore with the key %s', async (line, key) => {
  const kube = new ApiFixture();
  kube.put(OpenBaoClusters, {
    metadata: { name: 'bao', generation: 1 },
    spec: {},
    status: { ...status, observedGeneration: 1 },
  });
  const context = {
    process: { env: {} },
    connect: () => Promise.resolve({ client: kube.client, namespace: 'team', typed: [] }),
    log: () => undefined,
    output: () => undefined,
    signal: new AbortController().signal,
  };
  await restoreCommand(context as never).parseAsync([...line.split(' '), '--yes'], { from: 'user' });
  const restores = await kube.client.list(OpenBaoRestores, { namespace: 'team' });
  expect(restores.map(({ spec }) => [spec?.cluster, spec?.source?.key])).toEqual([['bao', key]]);
  expect(AS_LATEST in { ...restores[0]?.metadata.annotations }).toBe(false);
});
