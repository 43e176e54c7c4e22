import { expect, test } from '@jest/globals';
import { keyOfDay, TWO_LOSSES } from '../../../health/testing/verdicts.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import type { OperatorFixture } from '../../testing/operator-fixture.ts';
import { BACKUP, change, find, searched } from './testing/searches.ts';
import { CHOSEN_BACKUP, condition, failure, reason } from './testing/waiting.ts';

const IN_DOUBT = { verified: { ...BACKUP, doubt: TWO_LOSSES.doubt }, verdict: TWO_LOSSES };
const COPIES = { copies: [{ name: 'offsite', target: { bucket: 'other' } }] };

const initFrom = (kube: OperatorFixture) => kube.get(OpenBaoClusters, 'bao')?.status?.initFrom;
const commands = (kube: OperatorFixture) => condition(kube)?.message.match(/(?<=^ *)kubectl .*/gm);
const annotate = (key: string) =>
  `kubectl annotate openbaocluster bao --overwrite ${CHOSEN_BACKUP}=${key} --namespace=team`;
const ALL = [18, 17, 14].map((day) => annotate(keyOfDay(day)));

test('a doubt gives every candidate as a field, and as a command with what it loses, until one is chosen', async () => {
  const kube = await searched(IN_DOUBT);
  expect(initFrom(kube)).toMatchObject({ awaitsChoice: true, candidates: TWO_LOSSES.candidates });
  expect(commands(kube)).toEqual(ALL);
  expect(condition(kube)?.message).toMatch(/made 2026-12-14 03:00:00 UTC\n[^]*Loses +four days of writes/);
  change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: keyOfDay(17) } } });
  await find(kube, { verified: { ...BACKUP, key: keyOfDay(17) } });
  expect([reason(kube), initFrom(kube)?.candidates, initFrom(kube)?.cause]).toEqual([
    'Restoring',
    undefined,
    undefined,
  ]);
});

test('a search that fails for a doubt gives them once, also while it is repeated', async () => {
  const failed = { code: 'config', exitCode: 2, message: 'ambiguous', hint: 'kubectl openbao restore …' };
  const kube = await searched({ failure: failed, verdict: TWO_LOSSES }, {}, null);
  const before = condition(kube)?.message;
  expect(commands(kube)).toEqual(ALL);
  expect(before).toMatch(/^ambiguous \(config\)\. Run the command[^]*seal-key load FILE/);
  kube.later(6);
  await kube.reconcile('bao');
  await kube.reconcile('bao');
  expect([condition(kube)?.message, initFrom(kube)?.candidates]).toEqual([before, TWO_LOSSES.candidates]);
});

test('a report that was cut still gives both backups of the doubt, and the way to the others', async () => {
  const kube = await searched({ ...IN_DOUBT, verdict: { ...TWO_LOSSES, candidates: [], moreCandidates: 3 } });
  expect(commands(kube)).toEqual([ALL[0], ALL[2], 'kubectl openbao list bao --namespace=team', annotate('KEY')]);
});

test('a doubt whose verdict was cut from the report gives both backups, each with what it loses', async () => {
  const kube = await searched({ verified: IN_DOUBT.verified });
  expect(commands(kube)).toEqual([ALL[0], ALL[2]]);
  expect(initFrom(kube)?.candidates?.map(({ loses }) => loses)).toEqual([
    [expect.stringMatching(/^data that/)],
    [expect.stringMatching(/^all that was written after it/)],
  ]);
});

test('a newer backup in a copy has a command that also selects its store', async () => {
  const kube = await searched(undefined, { backup: COPIES });
  const newer = { ...BACKUP, key: keyOfDay(19), started: '2026-12-19T03:00:00Z' };
  await find(kube, { verified: newer }, 'bao-find-1');
  const patch = '[{"op":"add","path":"/spec/initFrom","value":{"source":{"copy":"offsite"}}}]';
  expect(commands(kube)).toEqual([
    `kubectl patch openbaocluster bao --type=json --patch='${patch}' --namespace=team && ${annotate(newer.key)}`,
    ALL[0],
  ]);
  expect(initFrom(kube)?.candidates).toMatchObject([
    { about: expect.stringContaining('only once the old cluster is shut down'), loses: [] },
    { loses: [expect.stringContaining('written after it')] },
  ]);
});

test('a copy is offered if the source never had a backup', async () => {
  const kube = await searched({ ...failure('object-missing'), unused: true }, { backup: COPIES });
  await find(kube, { verified: BACKUP }, 'bao-find-1');
  expect(initFrom(kube)?.candidates).toMatchObject([{ key: BACKUP.key, source: { copy: 'offsite' } }]);
});

test('after a later backup of the old cluster, one command takes that, and one keeps the choice', async () => {
  const [chosen, later] = [19, 20].map((day) => ({
    verified: { ...BACKUP, key: keyOfDay(day), started: `2026-12-${day}T03:00:00Z` },
  }));
  const kube = await searched(chosen);
  change(kube, { metadata: { annotations: { [CHOSEN_BACKUP]: keyOfDay(19) } } });
  await find(kube, chosen);
  await find(kube, later, 'bao-find-1');
  const [take, keep = ''] = commands(kube) ?? [];
  expect(take).toBe(annotate(keyOfDay(20)));
  change(kube, JSON.parse(/--patch='(.*)'/.exec(keep)?.[1] ?? '') as object);
  await find(kube, chosen);
  await find(kube, later, 'bao-find-1');
  expect(condition(kube)?.message).toBe(`starting the first member for ${keyOfDay(19)}`);
});
