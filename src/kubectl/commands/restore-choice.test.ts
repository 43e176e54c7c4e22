import { expect, jest, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import { wordOffer } from '../../advice/advice.ts';
import { shortId } from '../../archive/short-id.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { keyOfDay, TWO_LOSSES } from '../../health/testing/verdicts.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { reportedFailure } from '../jobs/exec-executor.ts';
import { addCommands, rootCommand } from '../program.ts';
import { describeRestore } from '../render/restore.ts';
import { choose, FLAGS_ONLY } from '../testing/choices.ts';
import { describeList, offerIn } from './list.ts';
import { repeatCommand } from './repeat.ts';

const [LATEST, BETWEEN, OLDEST] = [18, 17, 14].map((day) => shortId(keyOfDay(day)));
const TYPED = ['--context=east', '--namespace=team'];
const spec = {
  backup: { target: { bucket: 'backups' }, copies: [{ name: 'offsite', target: { bucket: 'other' } }] },
};
const retentionHeld = { reason: 'EntriesLost' as const, message: 'an engine is gone', backup: keyOfDay(18) };

/** The failure of a command of the plugin, for a cluster with this `status.backup`. */
async function failureOf(line: string, backup: object, kube = new ApiFixture()): Promise<Failure> {
  const { metadata } = kube.put(OpenBaoClusters, { metadata: { name: 'bao' }, spec });
  const status = { backup, observedGeneration: metadata.generation };
  kube.put(OpenBaoClusters, { metadata, spec, status });
  const program = rootCommand('0.0.0');
  addCommands(program, {
    process: { env: {} },
    connect: () => Promise.resolve({ client: kube.client, namespace: 'team', typed: TYPED }),
    log: () => undefined,
    output: () => undefined,
    signal: new AbortController().signal,
  } as never);
  return program.parseAsync(line.split(' '), { from: 'user' }).then(() => new Failure('internal', 'none'), asFailure);
}

const commandsIn = ({ hint = '' }: Failure): string[] => hint.match(/(?<=^ {2})kubectl .*/gm) ?? [];

test("a refusal shows every candidate with time, age, servers and cost, and repeats the user's command for each", async () => {
  const line = 'restore latest --wait 30m --yes --token-secret=a;b -o json';
  const failure = await failureOf(line, { verdict: TWO_LOSSES, retentionHeld });
  expect(failure.code).toBe('config');
  expect(commandsIn(failure)).toEqual(
    [LATEST, BETWEEN, OLDEST].map(
      (id) =>
        `kubectl openbao restore bao --wait=30m --backup=${id} --token-secret='a;b' --yes --output=json ` +
        '--context=east --namespace=team',
    ),
  );
  expect(failure.hint).toMatch(
    new RegExp(
      `${BETWEEN}: made 2026-12-17 03:00:00 UTC, .*\n.*transit engine\n +Servers +bao-0\n +Loses +a KV engine`,
    ),
  );
});

test('the commands of a refusal keep --copy, and replace --before', async () => {
  const fromCopy = await failureOf('restore --copy=offsite', { verdict: TWO_LOSSES, retentionHeld });
  expect(commandsIn(fromCopy)[0]).toContain(`--backup=${LATEST} --copy=offsite`);
  const recent = [18, 17].map((day) => ({
    key: keyOfDay(day),
    kind: 'scheduled',
    time: `2026-12-${day}T03:01:00Z`,
    bytes: 1,
  }));
  const damaged = await failureOf('restore --before=2026-12-19', { recent, damaged: [keyOfDay(18)] });
  expect(commandsIn(damaged)).toEqual(
    [LATEST, BETWEEN].map((id) => `kubectl openbao restore bao --backup=${id} ${TYPED.join(' ')}`),
  );
  expect(damaged.hint).toMatch(/found it damaged[^]*Loses +all that was written after it/);
});

test('if the status has no room for the candidates and no listing runs, it offers the two of the doubt and counts the rest', async () => {
  const failure = await failureOf('restore', {
    verdict: { ...TWO_LOSSES, candidates: [], moreCandidates: 3 },
  });
  expect(commandsIn(failure).map((command) => command.split(' ')[4])).toEqual([
    `--backup=${LATEST}`,
    `--backup=${OLDEST}`,
    '--context=east',
  ]);
  expect(failure.hint).toMatch(/1 more did not fit here. To see all:\n +kubectl openbao list bao/);
});

test('a hold does not refuse a latest backup that the executor does not doubt', () => {
  const cluster = (backup: object) => ({ spec, status: { backup: { retentionHeld, ...backup } } });
  const verdict = { latest: keyOfDay(17) };
  expect(choose(cluster({ verdict }), {}, { verdict })).toMatchObject({ source: { key: keyOfDay(17) }, asLatest: {} });
  expect(choose(cluster({ verdict }), {}).source).toEqual({});
  expect(choose(cluster({ verdict }), { copy: 'offsite' }).source).toEqual({ copy: 'offsite' });
});

test('latest is refused if the only backups are dated in the future', () => {
  const verdict = { latest: keyOfDay(18), doubt: { reason: 'DatedInFuture' as const } };
  expect(() => choose({}, {}, { verdict })).toThrow('is dated in the future');
});

test("with --wait, the candidates of the restore's own refusal get the user's command", async () => {
  const kube = new ApiFixture();
  const status = { phase: 'Failed', refusal: { cause: 'it lacks data', candidates: TWO_LOSSES.candidates } };
  const get = kube.client.get.bind(kube.client);
  jest.spyOn(kube.client, 'get').mockImplementation(async (kind, ...rest) => {
    const found = await get(kind, ...rest);
    return (kind.kind === OpenBaoRestores.kind ? { ...found, status } : found) as never;
  });
  const failure = await failureOf('restore --as-of=2020-01-01 --yes --wait', {}, kube);
  expect(failure).toMatchObject({
    code: 'restore-refused',
    message: expect.stringContaining('it lacks data'),
  });
  expect(commandsIn(failure)[2]).toBe(
    `kubectl openbao restore bao --wait --backup=${OLDEST} --as-of=2020-01-01 --yes ${TYPED.join(' ')}`,
  );
});

test("recover and compare replace the executor's commands, and keep its hint without candidates", () => {
  const failure = { code: 'config', exitCode: 2, message: 'ambiguous', hint: 'its own' };
  const { hint } = reportedFailure({ failure, verdict: TWO_LOSSES }, FLAGS_ONLY) ?? {};
  expect(hint?.match(/--backup=.*/g)).toHaveLength(3);
  expect(hint).not.toContain('its own');
  expect(reportedFailure({ failure }, FLAGS_ONLY)?.hint).toBe('its own');
});

test.each([
  ['a b/', "kubectl openbao recover 'a b/' bao --recursive --backup=x --file='$f' --context=east"],
  ['-a', "kubectl openbao recover --recursive --backup=x --file='$f' --context=east -- -a bao"],
])('a repeated command keeps the operand %s as text', (path, expected) => {
  const program = rootCommand('0.0.0');
  addCommands(program, {} as never);
  const recover = program.commands.find((command) => command.name() === 'recover') ?? program;
  recover.parseOptions(['--recursive', '--file=$f', '--before=2026-12-18']);
  const changes = { backup: 'x', before: undefined };
  const repetition = { operands: [path, 'bao'], changes };
  expect(repeatCommand('resolveDoubt', recover, { typed: ['--context=east'] }, repetition)).toBe(expected);
});

test.each([
  ['True', `kubectl openbao restore bao --backup=${keyOfDay(18)} --copy=offsite`],
  ['False', expect.stringMatching(/"copy":"offsite".* && kubectl annotate .*init-from-1=/)],
])('with Initialized %s, list offers the command that takes a candidate from the same store', (status, command) => {
  const cluster = {
    metadata: { name: 'bao', uid: '1' },
    status: { conditions: [{ type: 'Initialized', status }] },
  };
  const offer = offerIn({ backups: [], notes: [], ...TWO_LOSSES }, cluster as never, { copy: 'offsite' });
  expect(wordOffer(offer, []).candidates[0]?.command).toEqual(command);
});

test('with losses that keepLostFor covers, latest is taken, and the question says what it lacks', () => {
  const backup = {
    verdict: { latest: keyOfDay(18) },
    keptLosses: { losses: [{ what: 'a transit engine' }] },
  };
  const cluster = { metadata: { name: 'bao', namespace: 'team' }, status: { backup } };
  expect(describeRestore(cluster as never, choose(cluster, {}, backup), new Date())).toMatch(
    /^Warning .*keep for a time[^]*transit/m,
  );
});

test('list keeps the losses and commands of a note on their lines, which cannot control the terminal', () => {
  const notes = ['held\n  - an engine\x1b[2J\n    kubectl openbao compare a b'];
  expect(
    String(describeList({ backups: [], notes }, false))
      .split('\n')
      .slice(1),
  ).toEqual(['note: held', '  - an engine [2J', '    kubectl openbao compare a b']);
});

test('--dry-run without a selection is refused, and never restores everything', async () => {
  const kube = new ApiFixture();
  const failure = await failureOf('restore --dry-run --yes', {}, kube);
  expect(failure).toMatchObject({ code: 'config', hint: expect.stringContaining('Leave out --yes') });
  expect(kube.api.list(OpenBaoRestores)).toEqual([]);
});

test('the candidates of a partial restore keep its selection, and lose no later writes', async () => {
  const failure = await failureOf('restore --only=a --only=b', { verdict: TWO_LOSSES, retentionHeld });
  expect(commandsIn(failure)).toEqual(Array(3).fill(expect.stringContaining('--only=a --only=b')));
  expect(failure.hint).not.toContain('Loses');
});
