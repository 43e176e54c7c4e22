import { expect, test } from '@jest/globals';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { fitParagraph } from '../../base/layout.ts';
import { KUBERNETES, render } from '../../base/words.ts';
import { HELD_FOR_TWO, keyOfDay, TWO_LOSSES } from '../../health/testing/verdicts.ts';
import { overviewOf } from '../diagnosis/overview.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { changedCluster, stateOf } from '../testing/states.ts';
import { describeCluster } from './status.ts';

const { now } = stateOf('prod');
const lastTransitionTime = now.toISOString();

/** The status of the cluster `prod` as a terminal shows it. */
function shown(status: ClusterStatus, more: Partial<ClusterState> = {}): string {
  const state = stateOf('prod', { cluster: changedCluster(status), typed: ['--context=east'], ...more });
  return render(describeCluster(overviewOf(state), now), { ...KUBERNETES, fit: fitParagraph });
}

const commandsIn = (text: string): string[] => text.replace(/ \\\n +/g, ' ').match(/(?<=^ +)kubectl .*/gm) ?? [];

test('a cluster that waits for a choice has a whole command for each candidate, and the note on kept disks last', () => {
  const init = {
    type: 'Initialized',
    status: 'False',
    reason: 'SourceUnusable',
    message: 'stored',
    lastTransitionTime,
  } as const;
  const initFrom = {
    awaitsChoice: true,
    cause: 'it lacks data',
    candidates: TWO_LOSSES.candidates,
    lacksSealKey: true,
  };
  const text = shown({ conditions: [init], initFrom }, { pods: [] });
  expect(commandsIn(text)).toEqual([
    ...[18, 17, 14].map((day) => expect.stringMatching(`^kubectl annotate .*=${keyOfDay(day)} --context=east$`)),
    'kubectl openbao seal-key load FILE --for=prod --context=east',
    expect.stringMatching(/^kubectl annotate .*=none /),
  ]);
  expect(text).toMatch(/made 2026-12-14 03:00:00 UTC, 6 d ago\n[^]*Loses +four days of writes\n +kubectl/);
  expect(text).not.toMatch(/KEY|stored$/m);
});

test('a refused restore shows its cause once, and its candidates with commands', () => {
  const restore = {
    metadata: { name: 'undo', creationTimestamp: lastTransitionTime },
    spec: { cluster: 'prod' },
    status: {
      phase: 'Failed',
      message: 'kubectl as prose',
      refusal: { cause: 'it lacks data', candidates: TWO_LOSSES.candidates },
    },
  };
  const text = shown({}, { restores: [restore as never] });
  expect(text).toMatch(/^prod .*: healthy\n[^]*it lacks data/);
  expect(text).not.toContain('as prose');
  expect(commandsIn(text)).toContain(`kubectl openbao restore prod --backup=${keyOfDay(17)} --context=east`);
});

test('a hold shows each loss on a line of its own, and the acceptance as the last command', () => {
  const held = {
    type: 'RetentionHeld',
    status: 'True',
    reason: 'EntriesLost',
    message: '',
    lastTransitionTime,
  } as const;
  const text = shown({ conditions: [held], backup: { retentionHeld: HELD_FOR_TWO } });
  expect(text).toMatch(
    /^ {3}The acceptance gives up:\n {3}- a KV engine.*\n {3}- a transit engine.*\n {5}kubectl openbao compare/m,
  );
  expect(commandsIn(text).at(-1)).toContain('accepted-backup');
});

test('losses that keepLostFor covers are shown, and leave the cluster healthy', () => {
  const losses = HELD_FOR_TWO.losses.map((loss) => ({ ...loss, until: '2027-01-17T03:00:00Z' }));
  const text = shown({ backup: { keptLosses: { losses, moreLosses: 4 } } });
  expect(text).toMatch(/: healthy\n[^]*^Removed +.*kept for a time:\n +- a KV engine[^]*2027-01-17[^]*- 4 more/m);
  expect(text).not.toContain('accepted-backup');
});
