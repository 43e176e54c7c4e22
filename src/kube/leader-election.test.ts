import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { pino } from 'pino';
import { ApiFixture } from '../../simulation/kubernetes/api-fixture.ts';
import { Refusal } from '../../simulation/kubernetes/objects.ts';
import { createMetrics } from '../telemetry/metrics.ts';
import { Lease } from './kinds.ts';
import type { Term } from './leader-election.ts';

// Jest does not fake the timers of node:timers/promises.
jest.unstable_mockModule('../base/time.ts', () => ({
  sleep: (milliseconds: number) => new Promise((resolve) => setTimeout(resolve, milliseconds)),
}));
const { wheneverLeading } = await import('./leader-election.ts');

const LEASE = { namespace: 'team', name: 'crown' };

beforeEach(() => void jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] }));
afterEach(() => void jest.useRealTimers());

async function pass(seconds: number): Promise<void> {
  for (let left = seconds; left > 0; left -= 1) {
    await jest.advanceTimersByTimeAsync(1_000);
    await new Promise(setImmediate);
  }
}

async function candidate(kube: ApiFixture) {
  const stop = new AbortController();
  const terms = [] as Term[];
  const vacancies = [] as boolean[];
  const options = {
    client: kube.client,
    lease: LEASE,
    identity: 'me',
    log: pino({ level: 'silent' }),
    metrics: createMetrics(),
  };
  const ended = wheneverLeading(
    { ...options, onVacancy: (isVacant) => vacancies.push(isVacant) },
    async (term) => {
      terms.push(term);
      await new Promise((resolve) => term.leading.addEventListener('abort', resolve));
    },
    stop.signal,
  );
  await pass(1);
  return {
    terms,
    vacancies,
    [Symbol.asyncDispose]: () => (stop.abort(), Promise.all([ended, pass(10)]).then(() => undefined)),
  };
}

test('while the API server is away for five minutes it does not lead, and then it leads again', async () => {
  const kube = new ApiFixture();
  await using me = await candidate(kube);
  kube.beforeRequest = () => {
    throw new Refusal(403, 'Forbidden', 'a gateway has no API server behind it');
  };
  await pass(14);
  expect(me.terms.map(({ leading }) => leading.aborted)).toEqual([true]);
  await pass(286);
  expect([me.terms.length, me.vacancies.at(-1)]).toEqual([1, true]);
  kube.beforeRequest = () => undefined;
  await pass(8);
  expect([me.terms.map(({ leading }) => leading.aborted), me.vacancies.at(-1)]).toEqual([[true, false], false]);
});

test('a process that was paused may not write, before any timer has run, and stands by for the new holder', async () => {
  const kube = new ApiFixture();
  await using me = await candidate(kube);
  const [term] = me.terms;
  expect(term?.requireLease).not.toThrow();
  const clock = performance.now.bind(performance);
  jest.spyOn(performance, 'now').mockImplementation(() => clock() + 20_000);
  kube.api.patch(Lease, LEASE, { spec: { holderIdentity: 'other' } });
  expect(term?.requireLease).toThrow('not renewed');
  await pass(10);
  expect([me.terms.length, me.vacancies.at(-1)]).toEqual([1, false]);
  await pass(15);
  expect(me.terms).toHaveLength(2);
});
