import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import { shortId } from '../../archive/short-id.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { restoreCommand } from './restore.ts';

const made = (day: number) => ({
  key: `team/bao/202612${day}T030000.000Z-scheduled-0123abcd.snap`,
  kind: 'scheduled',
  time: `2026-12-${day}T03:00:10Z`,
  bytes: 1,
});
const newest = made(18);
const older = made(17);

function scene() {
  const kube = new ApiFixture();
  const status = { backup: { lastSuccess: newest, recent: [newest, older] }, observedGeneration: 1 };
  kube.put(OpenBaoClusters, { metadata: { name: 'bao', generation: 1 }, spec: {}, status });
  const restore = async (line: string): Promise<string> => {
    const logged: unknown[] = [];
    const context = {
      process: { env: {} },
      connect: () => Promise.resolve({ client: kube.client, namespace: 'team', typed: [] }),
      log: (text: unknown) => logged.push(text),
      output: () => undefined,
      signal: new AbortController().signal,
    };
    await restoreCommand(context as never).parseAsync(['bao', ...line.split(' ').filter(Boolean)], { from: 'user' });
    return logged.join(' ').replace(/\s+/g, ' ');
  };
  return { kube, restore, all: () => kube.api.list(OpenBaoRestores) };
}

test.each([
  ['', ''],
  [`--backup=${older.key}`, `--backup=${shortId(older.key)}`],
  ['--before=2026-12-18T01:00:00+01:00', '--before=2026-12-18T00:00:00Z'],
  ['--as-of=2020-01-01T00:00:00Z', '--as-of=2020-01-01T00:00:00Z'],
])('after restore %s, restore %s joins it without a question', async (first, second) => {
  const { restore, all } = scene();
  await restore(`${first} --yes`);
  expect(await restore(second)).toContain(`${all()[0]?.metadata.name ?? ''} is this restore, and has not ended`);
  expect(all()).toHaveLength(1);
});

test.each([
  ['', `--backup=${older.key}`],
  [`--backup=${older.key}`, ''],
  ['', '--before=2026-12-18'],
  ['', '--token-secret=other'],
])('after restore %s, restore %s names it before it orders another', async (first, second) => {
  const { restore, all } = scene();
  await restore(`${first} --yes`);
  const [{ metadata } = { metadata: { name: '' } }] = all();
  expect(await restore(`${second} --yes`)).toMatch(new RegExp(`restore ${metadata.name} has not ended.*: created`));
  expect(all()).toHaveLength(2);
});

test.each([
  ['Completed', true],
  ['Failed', false],
])('a restore that is %s is not joined, and is named: %p', async (phase, isNamed) => {
  const { kube, restore, all } = scene();
  await restore(`--backup=${older.key} --yes`);
  const status = { phase, key: older.key, completionTime: new Date().toISOString() };
  for (const { metadata } of all()) kube.api.patchStatus(OpenBaoRestores, metadata, status);
  expect((await restore(`--backup=${older.key} --yes`)).includes('has restored this backup')).toBe(isNamed);
  expect(all()).toHaveLength(2);
});

test('a restore that was ordered while the question was open stops this one', async () => {
  const { kube, restore, all } = scene();
  let lists = 0;
  kube.beforeRequest = ({ verb, kind }) => {
    if (verb === 'list' && kind === OpenBaoRestores.kind && ++lists === 2)
      kube.put(OpenBaoRestores, { metadata: { name: 'other' }, spec: { cluster: 'bao' } });
  };
  await expect(restore('--yes')).rejects.toThrow('the restore other was ordered in the meantime');
  expect(all()).toHaveLength(1);
});

test('a partial restore is joined by the same command, and not by a whole restore of its backup', async () => {
  const { kube, restore, all } = scene();
  const spec = { cluster: 'bao', partial: { only: ['pki'], plan: '0edd2259' }, source: { key: older.key } };
  kube.put(OpenBaoRestores, { metadata: { name: 'first' }, spec });
  expect(await restore(`--backup=${older.key} --only=pki/`)).toContain('first is this restore');
  await restore(`--backup=${older.key} --yes`);
  expect(all()).toHaveLength(2);
});

test('a partial restore that names its cluster in spec.partial is joined too', async () => {
  const { kube, restore } = scene();
  const spec = { partial: { cluster: 'bao', only: ['pki'] }, source: { key: older.key } };
  kube.put(OpenBaoRestores, { metadata: { name: 'first' }, spec });
  expect(await restore(`--backup=${older.key} --only=pki/`)).toContain('first is this restore');
});
