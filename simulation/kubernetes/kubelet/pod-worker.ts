import type { Clock } from '../../../src/kube/clock.ts';
import { Pod, type PodPhase } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { contentOf, filesWith } from '../../machine/files.ts';
import type { Json } from '../json.ts';
import { isTerminating } from '../objects.ts';
import { type ContainerSpec, filesOf, type InputSources, MissingInput, variablesOf } from './container-input.ts';
import type { Container, Runtime } from './runtime.ts';

/** What the workers of a node share. */
export interface NodeContext extends InputSources {
  readonly clock: Clock;
  readonly runtime: Runtime;
}

/** Milliseconds until a readiness probe notices a change. */
const PROBE_PERIOD_MS = 2_000;
/** Milliseconds until Kubernetes notices a dead node, and from then until it deletes its pods. */
const NODE_GRACE_MS = 50_000;
const TOLERATION_MS = 300_000;
const RESTART_BACKOFF_MS = { first: 10_000, longest: 300_000 };
/** The most bytes of a termination message. The kubelet keeps the end of a longer one. */
const MESSAGE_BYTES = 4_096;
const LOG_MESSAGE_BYTES = 2_048;
const LATE = {
  phase: 'Failed',
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
};

/** Runs the first container of one pod, and writes its status. Other containers are not simulated. */
export class PodWorker {
  container: Container | undefined;
  readonly #context: NodeContext;
  readonly #pod: Stored<Pod>;
  readonly #spec: ContainerSpec;
  readonly #volume: string | undefined;
  #state: 'waiting' | 'running' | 'stopping' | 'backoff' | 'ended' = 'waiting';
  #restarts = 0;
  #cancelTimer = (): void => undefined;
  #cancelDeadline = (): void => undefined;
  /** Whether it was stopped at the pod's `activeDeadlineSeconds`. */
  #isLate = false;
  /** Whether its node is dead, and so reports nothing. */
  #isSilent = false;

  constructor(context: NodeContext, pod: Stored<Pod>, volume: string | undefined) {
    const [spec] = pod.spec?.containers ?? [];
    if (spec === undefined) throw new Error(`the pod ${pod.metadata.name} has no container`);
    this.#context = context;
    this.#pod = pod;
    this.#spec = spec;
    this.#volume = volume;
    this.#report(
      { phase: 'Pending', startTime: context.api.now() },
      { state: { waiting: { reason: 'ContainerCreating' } } },
    );
    const deadline = pod.spec?.activeDeadlineSeconds;
    if (deadline !== undefined) this.#cancelDeadline = context.clock.after(deadline * 1_000, () => this.#expire());
  }

  /** Whether its container runs. */
  get isRunning(): boolean {
    return this.#state === 'running' || this.#state === 'stopping';
  }

  /** Starts or stops the container, as the pod asks. */
  sync(pod: Stored<Pod>): void {
    if (this.#isSilent) return;
    if (!isTerminating(pod)) {
      if (hasInvalidImage(pod)) this.#refuseImage();
      else if (this.#state === 'waiting') this.#start(pod);
    } else if (this.#state === 'running') this.#stop(pod.metadata.deletionGracePeriodSeconds ?? 0);
    else if (!this.isRunning) this.#context.api.delete(Pod, pod.metadata, { gracePeriodSeconds: 0 });
  }

  /**
   * Ends all without a report, as the death of its node does. Kubernetes marks the pod late, and its deletion never
   * ends.
   */
  die(): void {
    const { api, clock } = this.#context;
    const { metadata } = this.#pod;
    this.#isSilent = true;
    this.end();
    const later = (delay: number, change: (pod: Stored<Pod>) => void): void =>
      void clock.after(delay, () => {
        const pod = api.get(Pod, metadata);
        if (pod?.metadata.uid === metadata.uid) change(pod);
      });
    later(NODE_GRACE_MS, ({ status }) => {
      const ready = { type: 'Ready', status: 'False', lastTransitionTime: api.now() };
      api.patchStatus(Pod, metadata, { conditions: [ready, ...(status?.conditions?.slice(1) ?? [])] });
    });
    later(NODE_GRACE_MS + TOLERATION_MS, () => api.delete(Pod, metadata));
  }

  /** Ends all, since the pod is gone. */
  end(): void {
    this.#cancelTimer();
    this.#cancelDeadline();
    this.#state = 'ended';
    this.container?.kill();
  }

  #start(pod: Stored<Pod>): void {
    const { api, clock, runtime } = this.#context;
    const spec = this.#spec;
    const input = inputOf(this.#context, pod, spec);
    if ('waiting' in input) {
      this.#report({}, { state: input });
      return;
    }
    const startedAt = api.now();
    this.#state = 'running';
    this.#report({ phase: 'Running' }, { state: { running: { startedAt } } });
    const restarts = this.#restarts;
    const probed = (isReady: boolean): void => {
      if (this.#state === 'running' && restarts === this.#restarts) this.#report({}, { ready: isReady });
    };
    this.container = runtime({
      pod,
      spec,
      volume: this.#volume,
      ...input,
      setReady: (isReady) => clock.after(PROBE_PERIOD_MS, () => probed(isReady)),
      exited: (code) => clock.after(0, () => this.#exited(code, startedAt)),
    });
  }

  /**
   * Ends the container and reports an invalid image: a container ends when its image is changed, and none starts from
   * an invalid name.
   */
  #refuseImage(): void {
    if (this.#state === 'ended') return;
    this.end();
    this.#report({}, { ready: false, state: { waiting: { reason: 'InvalidImageName' } } });
  }

  #expire(): void {
    this.#isLate = true;
    if (this.#state === 'running') this.#stop(this.#pod.spec?.terminationGracePeriodSeconds ?? 30);
    else if (!this.isRunning) this.#finish('Failed', {});
  }

  #finish(phase: PodPhase, container: Json): void {
    this.#cancelTimer();
    this.#cancelDeadline();
    this.#state = 'ended';
    this.#report(this.#isLate ? LATE : { phase }, { ready: false, ...container });
  }

  #stop(graceSeconds: number): void {
    this.#cancelTimer();
    this.#state = 'stopping';
    this.#cancelTimer = this.#context.clock.after(graceSeconds * 1_000, () => this.container?.kill());
    this.container?.terminate();
  }

  #exited(exitCode: number, startedAt: string): void {
    if (!this.isRunning) return;
    const { api, clock } = this.#context;
    this.#cancelTimer();
    const reason = exitCode === 0 ? 'Completed' : 'Error';
    const terminated = {
      exitCode,
      reason,
      startedAt,
      finishedAt: api.now(),
      message: this.#message(exitCode),
    };
    if (this.#state === 'stopping' || this.#pod.spec?.restartPolicy === 'Never') {
      this.#finish(exitCode === 0 ? 'Succeeded' : 'Failed', { state: { terminated } });
      return;
    }
    this.#state = 'backoff';
    const pause = Math.min(RESTART_BACKOFF_MS.first * 2 ** this.#restarts, RESTART_BACKOFF_MS.longest);
    this.#restarts += 1;
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    this.#report({}, { ready: false, state, lastState: { terminated }, restartCount: this.#restarts });
    this.#cancelTimer = clock.after(pause, () => {
      this.#state = 'waiting';
      this.sync(api.get(Pod, this.#pod.metadata) ?? this.#pod);
    });
  }

  #message(exitCode: number): string | undefined {
    const written = this.container && contentOf(this.container.start.files, '/dev/termination-log');
    if (written !== undefined) return written.subarray(-MESSAGE_BYTES).toString();
    const usesLog = exitCode !== 0 && this.#spec.terminationMessagePolicy === 'FallbackToLogsOnError';
    return usesLog ? this.container?.log().slice(-LOG_MESSAGE_BYTES) : undefined;
  }

  #report(fields: object, container: { readonly ready?: boolean; readonly [field: string]: unknown }): void {
    const { api } = this.#context;
    const pod = api.get(Pod, this.#pod.metadata);
    if (pod?.metadata.uid !== this.#pod.metadata.uid) return;
    const { containerStatuses: [before] = [], conditions: [readiness] = [] } = pod.status ?? {};
    const { name, image } = this.#spec;
    const now = { name, image, ready: false, restartCount: 0, ...before, ...container };
    const status = now.ready ? 'True' : 'False';
    const ready =
      readiness?.type === 'Ready' && readiness.status === status
        ? readiness
        : { type: 'Ready', status, lastTransitionTime: api.now() };
    const conditions = [ready, { ...ready, type: 'ContainersReady' }];
    api.patchStatus(Pod, pod.metadata, { ...fields, conditions, containerStatuses: [now] });
  }
}

/** Whether the image of a pod has capitals in the name of its repository, which is invalid. */
function hasInvalidImage({ spec }: Stored<Pod>): boolean {
  return /^[^/:@]*[A-Z][^/:@]*$/.test(spec?.containers[0]?.image ?? '');
}

/** What a container starts with, or its state while something is missing. */
function inputOf(
  sources: InputSources,
  pod: Stored<Pod>,
  spec: ContainerSpec,
): Pick<Container['start'], 'env' | 'files'> | { readonly waiting: Json } {
  let files: Record<string, Buffer> | undefined;
  try {
    files = filesOf(sources, pod, spec);
    return { env: variablesOf(sources, pod, spec), files: filesWith(files) };
  } catch (error) {
    if (!(error instanceof MissingInput)) throw error;
    // Only an event names a volume that cannot be mounted.
    if (files === undefined) return { waiting: { reason: 'ContainerCreating' } };
    return { waiting: { reason: 'CreateContainerConfigError', message: `secret ${error.message}` } };
  }
}
