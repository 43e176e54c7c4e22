import type { Random } from '../../src/base/testing/oracle.ts';
import type { Clock } from '../../src/kube/clock.ts';
import type { Ref } from '../../src/kube/object.ts';
import { ApiServer } from './api-server.ts';
import type { ControllerContext } from './controllers/context.ts';
import { syncCronJobs } from './controllers/cron-jobs.ts';
import { collectGarbage, syncNamespaces } from './controllers/garbage.ts';
import { syncJobs } from './controllers/jobs.ts';
import { syncStatefulSets } from './controllers/stateful-sets.ts';
import { syncVolumes } from './controllers/volumes.ts';
import { Kubelet } from './kubelet/kubelet.ts';
import type { Runtime } from './kubelet/runtime.ts';
import { Refusal } from './objects.ts';
import type { ControlPlane } from './rest.ts';
import { TokenSigner } from './tokens.ts';
import { Watches } from './watches.ts';

const CONTROLLERS = [syncNamespaces, collectGarbage, syncCronJobs, syncJobs, syncStatefulSets, syncVolumes];

/**
 * A Kubernetes cluster with one node: its API server, the controllers that we depend on, and a kubelet. The tests in
 * `contract/` hold it to a real one. It does not simulate:
 * - permissions, admission policies, Pod Security, quotas, and the CEL rules of CRDs except that a restore is immutable
 * - most defaults and checks of built-in kinds, their unknown fields, and pages of lists
 * - server-side apply within lists: each has one owner, except finalizers
 * - evictions, retries of Jobs, further containers, updates of mounted files, and the growth or protection of volumes
 */
export class Kubernetes implements ControlPlane {
  /** Milliseconds from a change until the controllers and the kubelet react. */
  reaction = 200;
  readonly api: ApiServer;
  readonly watches: Watches;
  readonly tokens: TokenSigner;
  readonly kubelet: Kubelet;
  readonly #clock: Clock;
  readonly #random: Random;
  #wakeUp = { at: Infinity, cancel: (): void => undefined };

  /** @param clock in milliseconds since the epoch */
  constructor(clock: Clock, random: Random, runtime: Runtime) {
    this.#clock = clock;
    this.#random = random;
    this.api = new ApiServer(clock, random);
    this.watches = new Watches(this.api);
    this.tokens = new TokenSigner(clock);
    this.kubelet = new Kubelet({ api: this.api, tokens: this.tokens, clock, runtime });
    this.api.onChange(({ kind }) => {
      if (kind !== 'Event') this.#wakeAt(clock.now() + this.reaction);
    });
  }

  readonly logOf = (pod: Ref): string => this.kubelet.containerOf(pod)?.log() ?? '';

  #wakeAt(time: number): void {
    if (time <= this.#clock.now() || time >= this.#wakeUp.at) return;
    this.#wakeUp.cancel();
    this.#wakeUp = { at: time, cancel: this.#clock.after(time - this.#clock.now(), () => this.#sync()) };
  }

  #sync(): void {
    this.#wakeUp = { at: Infinity, cancel: () => undefined };
    const context: ControllerContext = {
      api: this.api,
      now: this.#clock.now(),
      wakeAt: (time) => this.#wakeAt(time),
      suffix: () => this.#random.text('bcdfghjklmnpqrstvwxz2456789', 5, 5),
    };
    for (const sync of CONTROLLERS) {
      try {
        sync(context);
      } catch (error) {
        // Nothing can be created in a namespace that is being deleted.
        if (!(error instanceof Refusal) || error.code !== 403) throw error;
      }
    }
    this.kubelet.sync();
  }
}
