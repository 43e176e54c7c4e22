import { expect } from '@jest/globals';
import { controllerReference } from '../../../src/kube/apply.ts';
import { CronJob, Job } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { timestamp } from '../objects.ts';
import type { Scenarios, Stage } from './stage.ts';
import { hasEnded, jobOf, podSpec } from './workloads.ts';

const HOUR = 3_600_000;

/**
 * A daily CronJob whose Jobs are suspended, and complete at once when resumed. No scenario waits for a time: runs are
 * missed ones.
 */
class Schedule {
  readonly cronJob: Stored<CronJob>;
  readonly #stage: Stage;

  private constructor(stage: Stage, cronJob: Stored<CronJob>) {
    this.#stage = stage;
    this.cronJob = cronJob;
  }

  static async create(stage: Stage, more: object = {}): Promise<Schedule> {
    const { client, ref, labels } = stage;
    const { spec: job } = jobOf(stage, podSpec({ exit: 0 }), { suspend: true });
    const jobTemplate = { metadata: { labels }, spec: job };
    const spec = {
      schedule: '0 0 1 1 *',
      timeZone: 'UTC',
      suspend: true,
      concurrencyPolicy: 'Forbid',
      jobTemplate,
    };
    const cronJob = await client.create(CronJob, { metadata: ref, spec: { ...spec, ...more } });
    const schedule = new Schedule(stage, cronJob);
    await client.applyStatus(CronJob, ref, { lastScheduleTime: timestamp(schedule.#timeOf(10)) });
    return schedule;
  }

  /** Moves the schedule to some hours ago, and returns the Job of that run and its time. */
  async miss(hoursAgo: number, suspend = false): Promise<Stage['ref'] & { readonly time: string }> {
    const time = this.#timeOf(hoursAgo);
    const schedule = `0 ${new Date(time).getUTCHours()} * * *`;
    const { client, ref } = this.#stage;
    await client.patch(CronJob, ref, { spec: { schedule, suspend: true } });
    // After a change of the schedule alone, the real controller waits for the next run.
    await client.patch(CronJob, ref, { spec: { suspend } });
    return { ...this.#stage.named(String(time / 60_000)), time: timestamp(time) };
  }

  /** Lets a Job run to its end. */
  async finish(job: Stage['ref']): Promise<void> {
    await this.#stage.client.patch(Job, job, { spec: { suspend: false } });
    await this.#stage.untilIs(Job, job, hasEnded);
  }

  #timeOf(hoursAgo: number): number {
    return (Math.floor(Date.parse(this.cronJob.metadata.creationTimestamp) / HOUR) - hoursAgo) * HOUR;
  }
}

/** CronJobs. */
export const CRON_JOBS: Scenarios = {
  async 'a CronJob makes up for a missed run, and Forbid holds the next until that has ended'(stage) {
    const schedule = await Schedule.create(stage);
    const first = await schedule.miss(3);
    expect((await stage.untilIs(Job, first)).metadata).toMatchObject({
      labels: stage.labels,
      annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': first.time },
      ownerReferences: [{ uid: schedule.cronJob.metadata.uid, controller: true }],
    });
    const { status } = await stage.untilIs(CronJob, stage.ref, (one) => one.status?.lastScheduleTime === first.time);
    expect(status?.active).toMatchObject([{ name: first.name }]);
    const second = await schedule.miss(2);
    await stage.idle();
    expect(await stage.client.get(Job, second)).toBeUndefined();
    await schedule.finish(first);
    await stage.untilIs(Job, second);
    await stage.untilIs(CronJob, stage.ref, (one) => one.status?.lastSuccessfulTime !== undefined);
  },

  async 'a Job that is created by hand holds no run, but counts for the history'(stage) {
    const schedule = await Schedule.create(stage, { successfulJobsHistoryLimit: 1 });
    const manual = stage.named('manual');
    await stage.client.create(Job, {
      metadata: { ...manual, ownerReferences: [controllerReference(schedule.cronJob)] },
      spec: jobOf(stage, podSpec({ exit: 0 }), { suspend: true }).spec,
    });
    const scheduled = await schedule.miss(3);
    await stage.untilIs(Job, scheduled);
    await schedule.finish(manual);
    // The history is ordered by start times, which are in seconds.
    await stage.idle();
    await schedule.finish(scheduled);
    await stage.untilGone(Job, manual);
    expect(await stage.client.get(Job, scheduled)).toBeDefined();
  },

  async 'a Job counts for the history only once the CronJob controls it'(stage) {
    const { cronJob } = await Schedule.create(stage, { successfulJobsHistoryLimit: 0 });
    const manual = stage.named('manual');
    await stage.client.create(Job, {
      metadata: { ...manual, ownerReferences: [{ ...controllerReference(cronJob), controller: false }] },
      spec: jobOf(stage, podSpec({ exit: 0 })).spec,
    });
    await stage.untilIs(Job, manual, ({ status }) => status?.completionTime !== undefined);
    await stage.idle();
    await stage.client.patch(Job, manual, { metadata: { ownerReferences: [controllerReference(cronJob)] } });
    await stage.untilGone(Job, manual);
  },

  async 'no run starts while a CronJob is suspended, or after its starting deadline'(stage) {
    const schedule = await Schedule.create(stage, { startingDeadlineSeconds: 3 * 3_600 });
    await schedule.miss(5);
    await stage.idle();
    await schedule.miss(1, true);
    await stage.idle();
    expect(await stage.client.list(Job, stage.selection)).toEqual([]);
    await stage.untilIs(Job, await schedule.miss(1));
  },
};
