import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { historyOf, type SimulatedHistory } from '../history/history.ts';
import { search } from './search.ts';
import { shrink } from './shrink.ts';
import type { Player } from './threads.ts';

const ID = 'latest/older-data';

/** Each seed from 2 on has the violation, and takes less time than the one before. */
function playerOf(size: number, onPlay: (history: SimulatedHistory) => void = () => undefined) {
  let playing = 0;
  const player = {
    size,
    mostAtOnce: 0,
    async play(history) {
      const { seed } = history;
      onPlay(history);
      player.mostAtOnce = Math.max(player.mostAtOnce, ++playing);
      for (let turn = seed; turn < 10; turn += 0.1) await nextTurn();
      playing -= 1;
      const violations =
        seed < 2 ? [] : [{ id: ID, says: '', steps: 1, events: 1, kinds: ['restore'], isOrdinary: seed === 4 }];
      return {
        violations,
        events: seed,
        story: [],
        counts: new Map([['step', seed]]),
        fingerprint: `${seed}`,
      };
    },
  } satisfies Player & { mostAtOnce: number };
  return player;
}

test('a search uses all of its player, and has the same result in whichever order the histories end', async () => {
  const options = {
    firstSeed: 1,
    histories: 7,
    milliseconds: Infinity,
    known: [{ id: ID, says: '', needs: ['restore'], history: await historyOf(1) }],
  };
  const player = playerOf(4);
  const result = await search(player, options);
  expect(player.mostAtOnce).toBe(4);
  expect(result).toEqual(await search(playerOf(1), options));
  expect(result).toMatchObject({ histories: 7, events: 28 });
  expect(result.findings.get(ID)).toMatchObject({ count: 5, isKnown: true, history: { seed: 2 } });
  expect(result.findings.get(`${ID}  NEW`)).toMatchObject({ count: 1, isKnown: false, history: { seed: 4 } });
});

test('a search ends after its time, and counts each history that it has started', async () => {
  let started = 0;
  const player = playerOf(3, () => (started += 1));
  const { histories } = await search(player, {
    firstSeed: 1,
    histories: Infinity,
    milliseconds: 50,
    known: [],
  });
  expect(histories).toBeGreaterThan(0);
  expect(histories).toBe(started);
});

test('shrinking starts no try after its time, and keeps what it has gained', async () => {
  const history = await historyOf(2);
  const tries: SimulatedHistory[] = [];
  const player = playerOf(1, (tried) => tries.push(tried));
  const shrunk = await shrink(player, history, { id: ID, known: [] }, () => tries.length > 0);
  expect(tries).toEqual([shrunk]);
  expect(shrunk.steps.length).toBeLessThan(history.steps.length);
});
