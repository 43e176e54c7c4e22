import { expect } from '@jest/globals';
import { type Condition, findCondition } from '../../../../api/condition.ts';
import type { ConditionType } from '../../../../api/reasons.ts';
import { OpenBaoClusters } from '../../../../model/clusters.ts';
import type { OperatorFixture } from '../../../testing/operator-fixture.ts';

/** The annotation that chooses a backup for the cluster in a {@link OperatorFixture}. */
export const CHOSEN_BACKUP = 'openbao.org/init-from-cluster-bao';

/** The report of a search that has failed. */
export function failure(code: string): object {
  return { failure: { code, exitCode: 1, message: `it is ${code}` } };
}

/** A condition of the cluster. */
export function condition(kube: OperatorFixture, wanted: ConditionType = 'Initialized'): Condition | undefined {
  return findCondition(kube.get(OpenBaoClusters, 'bao')?.status?.conditions, wanted);
}

/** The reason of the condition `Initialized`. */
export function reason(kube: OperatorFixture): string | undefined {
  return condition(kube)?.reason;
}

/** The objects that a cluster must not have while it waits, and its seal key. */
export function kinds(kube: OperatorFixture): string[] {
  return kube.all().filter((name) => /^(StatefulSet|CronJob|Service |Secret team\/bao)/.test(name));
}

/** Expects that the cluster waits for its first data, with a reason and part of a message. */
export function expectWaiting(kube: OperatorFixture, why: string, message: string): void {
  expect(condition(kube)).toMatchObject({
    status: 'False',
    reason: why,
    message: expect.stringContaining(message),
  });
  expect(condition(kube, 'Ready')).toMatchObject({ status: 'False', reason: 'AwaitingRestore' });
  expect(condition(kube, 'Stalled')).toMatchObject({ status: 'True', reason: 'InitBlocked' });
  expect(kinds(kube).filter((name) => name !== 'Secret team/bao-unseal-key')).toEqual([]);
}
