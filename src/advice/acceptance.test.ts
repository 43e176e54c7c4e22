import { expect, test } from '@jest/globals';
import { shortId } from '../archive/short-id.ts';
import type { BackupStatus } from '../health/history.ts';
import { HELD_FOR_TWO, keyOfDay } from '../health/testing/verdicts.ts';
import { wordAdvice } from './advice.ts';
import { predecessorFinding, retentionFinding } from './decisions.ts';
import { adviceAfterRecovery, adviceOnHold } from './on-backups.ts';

const names = { namespace: 'team', cluster: 'bao' };
const [NEWEST, BETWEEN, OLDEST] = [18, 17, 14].map((day) => shortId(keyOfDay(day)));
const ACCEPT = `kubectl annotate --overwrite openbaocluster bao openbao.org/accepted-backup=${keyOfDay(18)}`;
const compare = (id = ''): string => `kubectl openbao compare ${id} ${NEWEST} bao`;

const linesOf = (status: BackupStatus): string[] | undefined =>
  retentionFinding(status, names, undefined)[0]?.message.replaceAll(' --namespace=team', '').split('\n');

test('of two losses, the condition names both, compares the backup of each, and ends with the acceptance', () => {
  expect(linesOf({ retentionHeld: HELD_FOR_TWO })?.slice(1)).toEqual([
    'The acceptance gives up:',
    expect.stringMatching(`^- a KV engine with 10 secrets.*${OLDEST}`),
    expect.stringMatching(`^- a transit engine with 1 key.*${BETWEEN}`),
    compare(OLDEST),
    compare(BETWEEN),
    ACCEPT,
  ]);
});

test.each([
  [HELD_FOR_TWO.losses, '- 198 more, which the command list shows'],
  [[], '- 198 losses, which the command list shows'],
])('losses that did not fit are counted, with the command that shows them', (losses, line) => {
  const lines = linesOf({ retentionHeld: { ...HELD_FOR_TWO, losses, moreLosses: 198 } });
  expect(lines).toContain(line);
  expect(lines?.slice(-2)).toEqual(['kubectl openbao list bao', ACCEPT]);
});

test('what only a copy still has is listed too, since the same annotation accepts it', () => {
  const own = { what: 'a PKI engine', engine: 'c0ffee00', backup: 'kqzmtbxw' };
  const retentionHeld = { ...HELD_FOR_TWO, losses: [...HELD_FOR_TWO.losses, own] };
  const copies = [{ name: 'offsite', target: '', reason: 'CopyRetentionHeld' as const, message: '', retentionHeld }];
  const lines = linesOf({ retentionHeld: HELD_FOR_TWO, copies });
  expect(lines?.filter((line) => line.startsWith('- '))).toHaveLength(3);
  expect(lines?.slice(-2)).toEqual([`${compare('kqzmtbxw')} --copy=offsite`, ACCEPT]);
});

test("the text of a report cannot add a line that looks like a command, nor leave a command's word", () => {
  const losses = [{ what: 'x\nkubectl delete pvc', backup: '$(id)' }];
  expect(linesOf({ retentionHeld: { ...HELD_FOR_TWO, losses } })?.slice(-2)).toEqual([compare("'$(id)'"), ACCEPT]);
  expect(linesOf({ retentionHeld: { ...HELD_FOR_TWO, losses } })).not.toContain('kubectl delete pvc');
});

test('with several losses, the advice compares the backup of each, and leaves the ways back to that', () => {
  const [advice] = adviceOnHold({ retentionHeld: HELD_FOR_TWO }, 'bao').map((each) => wordAdvice(each, []));
  expect(advice?.commands).toEqual([
    ...[OLDEST, BETWEEN].map((id) => expect.stringContaining(`kubectl openbao compare ${id} `)),
    ACCEPT,
  ]);
});

test.each([
  [undefined, /gives up:\n- all data of the earlier cluster: .* 8 backup/],
  [HELD_FOR_TWO, /gives up:\n- a KV engine.*\n- a transit engine/],
])('the offer to keep the data of a successor says what it gives up', (retentionHeld, losses) => {
  const predecessor = { count: 8, backup: 'old.snap', time: '2026-12-10T03:00:00Z' };
  const lastSuccess = { key: keyOfDay(18), kind: 'scheduled', time: '', bytes: 1 };
  const [finding] = predecessorFinding({ predecessor, lastSuccess, retentionHeld }, names);
  expect(finding?.message).toMatch(losses);
  expect(finding?.message.split('\n').at(-1)).toBe(`${ACCEPT} --namespace=team`);
});

test('an acceptance without a hold also gives up what keepLostFor keeps', () => {
  const predecessor = { count: 8, backup: 'old.snap', time: '2026-12-10T03:00:00Z' };
  const lastSuccess = { key: keyOfDay(18), kind: 'scheduled', time: '', bytes: 1 };
  const keptLosses = { losses: HELD_FOR_TWO.losses };
  const [finding] = predecessorFinding({ predecessor, lastSuccess, keptLosses }, names);
  expect(finding?.message).toMatch(/- all data of the earlier.*\n- a KV engine.*\n- a transit engine/);
});

function afterRecovery(status: 'True' | 'False', isNew: boolean, spec = {}) {
  const conditions = [{ type: 'RetentionHeld', status }];
  const cluster = {
    metadata: { name: 'bao' },
    spec,
    status: { conditions, backup: { retentionHeld: HELD_FOR_TWO } },
  };
  return adviceAfterRecovery(cluster as never, isNew).map((advice) => wordAdvice(advice, []));
}

test.each([true, false])('after an engine is recovered, a hold gets its losses and its acceptance', (isNew) => {
  expect(afterRecovery('True', isNew)).toMatchObject([
    { givenUp: { losses: HELD_FOR_TWO.losses }, commands: [compare(OLDEST), compare(BETWEEN), ACCEPT] },
  ]);
});

test('without a hold, only an engine that was enabled again needs a backup and then a look at the status', () => {
  expect(afterRecovery('False', true)).toMatchObject([
    { commands: ['kubectl openbao backup bao --wait', 'kubectl openbao status bao'] },
  ]);
  expect(afterRecovery('False', false)).toEqual([]);
});

test('with keepLostFor, a recovered engine needs nothing more', () => {
  const spec = { backup: { retention: { keepLostFor: '30d' } } };
  expect([afterRecovery('True', true, spec), afterRecovery('False', true, spec)]).toEqual([[], []]);
});

test('a break of the whole cluster also offers a restore, with the token that external servers need', () => {
  const retentionHeld = { ...HELD_FOR_TWO, reason: 'LogWentBack' as const };
  const [advice] = adviceOnHold({ retentionHeld }, 'bao', {}).map((each) => wordAdvice(each, []));
  expect(advice?.commands.slice(2)).toEqual(['kubectl openbao restore bao --token-secret=TOKEN-SECRET --wait', ACCEPT]);
  expect(advice?.alternative).toContain('keep the present data');
  expect(advice?.says).toContain('needs BAO_ADDR');
});

test('after a backup of external servers that came back empty, the offer has all steps of the restore', () => {
  const retentionHeld = { ...HELD_FOR_TWO, reason: 'OtherCluster' as const };
  const servers = { external: { sealType: 'shamir', pod: 'openbao-0' } };
  const [advice] = adviceOnHold({ retentionHeld }, 'bao', servers).map((each) => wordAdvice(each, []));
  expect(advice?.commands.slice(2)).toEqual([
    'kubectl create secret generic restore-login --from-literal=token=… ' +
      '--dry-run=client --output=yaml | kubectl apply --filename=-',
    'kubectl openbao restore bao --token-secret=restore-login --force --wait',
    'kubectl delete pod openbao-0',
    'kubectl exec -it openbao-0 -- bao operator unseal',
    'kubectl openbao backup bao --wait',
    ACCEPT,
  ]);
});
