import { test } from '@jest/globals';
import { APPLY } from './apply.ts';
import { CRON_JOBS } from './cron-jobs.ts';
import { DELETION } from './deletion.ts';
import { JOBS } from './jobs.ts';
import { PODS } from './pods.ts';
import { Stage, type Subject } from './stage.ts';
import { STATEFUL_SETS } from './stateful-sets.ts';
import { VALIDATION } from './validation.ts';
import { WATCHES } from './watches.ts';
import { WRITES } from './writes.ts';

/** The groups of scenarios. Those that wait longest come first. */
const SCENARIOS = [STATEFUL_SETS, PODS, JOBS, CRON_JOBS, DELETION, WATCHES, VALIDATION, APPLY, WRITES];

/**
 * Defines the tests of what our programs and the simulation expect of Kubernetes. They run concurrently.
 * @param subject called once for each test
 */
export function testKubernetesContract(subject: () => Subject): void {
  for (const [index, [name, scenario]] of SCENARIOS.flatMap((group) => Object.entries(group)).entries()) {
    test.concurrent(name, async () => {
      using stage = new Stage(subject(), `case${index}`);
      await scenario(stage);
    });
  }
}
