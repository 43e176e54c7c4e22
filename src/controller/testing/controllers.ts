import type { ApiServer } from '../../../simulation/kubernetes/api-server.ts';
import { syncCronJobs } from '../../../simulation/kubernetes/controllers/cron-jobs.ts';
import { collectGarbage } from '../../../simulation/kubernetes/controllers/garbage.ts';
import { syncJobs } from '../../../simulation/kubernetes/controllers/jobs.ts';
import { syncStatefulSets } from '../../../simulation/kubernetes/controllers/stateful-sets.ts';
import { syncVolumes } from '../../../simulation/kubernetes/controllers/volumes.ts';
import { Kubelet } from '../../../simulation/kubernetes/kubelet/kubelet.ts';
import type { Runtime } from '../../../simulation/kubernetes/kubelet/runtime.ts';
import { TokenSigner } from '../../../simulation/kubernetes/tokens.ts';
import type { SimulatedClock } from '../../../simulation/machine/clock.ts';

/** Runs the simulated controllers and kubelet at the API server of a fixture, in the second after each change. */
export function runControllers(api: ApiServer, clock: SimulatedClock, runtime: Runtime): Kubelet {
  const kubelet = new Kubelet({ api, clock, runtime, tokens: new TokenSigner(clock) });
  const planned = new Set<number>();
  const wakeAt = (time: number): void => {
    if (time <= clock.now() || planned.has(time)) return;
    planned.add(time);
    clock.after(time - clock.now(), () => {
      const context = { api, now: clock.now(), wakeAt, suffix: () => String(api.version) };
      for (const sync of [collectGarbage, syncCronJobs, syncJobs, syncStatefulSets, syncVolumes]) sync(context);
      kubelet.sync();
    });
  };
  api.onChange(({ kind, now }) => {
    // Most writes are to a status of ours, which no controller reads.
    if (!kind.startsWith('OpenBao') || now === undefined) wakeAt((Math.floor(clock.now() / 1_000) + 1) * 1_000);
  });
  return kubelet;
}
