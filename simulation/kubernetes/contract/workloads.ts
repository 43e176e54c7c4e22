import type { Clock } from '../../../src/kube/clock.ts';
import type { Job, PersistentVolumeClaim, Pod, StatefulSet } from '../../../src/kube/kinds.ts';
import type { KubeManifest, Stored } from '../../../src/kube/object.ts';
import { contentOf } from '../../machine/files.ts';
import type { Runtime } from '../kubelet/runtime.ts';
import type { Stage } from './stage.ts';

type PodSpec = NonNullable<Pod['spec']>;
type JobSpec = NonNullable<Job['spec']>;
type ContainerState = NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number]['state'];

/** The image of all containers. A real node must have it. */
export const IMAGE = 'debian:bookworm-slim';

/** What a container does. It also prints `a log`, and reports the file `text` of the volume `input`. */
export interface Program {
  /** It ends at once with this code. Without it, it runs until SIGTERM, and then ends with 143. */
  readonly exit?: number;
  /** Seconds from SIGTERM to its end. */
  readonly linger?: number;
  /** Its termination message. */
  readonly message?: string;
}

const SCRIPT = `
trap 'sleep "\${linger:-0}"; exit 143' TERM
printf 'a log'
[ -z "$message" ] || printf %s "$message" > /dev/termination-log
[ ! -f /input/text ] || cat /input/text > /dev/termination-log
[ -z "$exit" ] || exit "$exit"
sleep 3600 & wait`;

/** Does in the simulated cluster what {@link SCRIPT} does in a real one. */
export function scriptRuntime(clock: Clock): Runtime {
  return (start) => {
    const { env, files, exited, setReady } = start;
    const message = contentOf(files, '/input/text') ?? env.message;
    if (message !== undefined) files.writeFileSync('/dev/termination-log', message);
    if (env.exit === undefined) setReady(true);
    else exited(Number(env.exit));
    return {
      start,
      terminate: () => clock.after(Number(env.linger ?? 0) * 1_000, () => exited(143)),
      kill: () => exited(137),
      log: () => 'a log',
    };
  };
}

/**
 * The spec of a pod that runs a program once, and mounts each of its volumes under its name.
 * @param container further fields of its container
 */
export function podSpec(program: Program = {}, more: Partial<PodSpec> = {}, container: object = {}): PodSpec {
  const main = {
    name: 'main',
    image: IMAGE,
    imagePullPolicy: 'Never',
    command: ['sh', '-c', SCRIPT],
    env: Object.entries(program).map(([name, value]) => ({ name, value: String(value) })),
    volumeMounts: more.volumes?.map(({ name }) => ({ name, mountPath: `/${name}` })),
    ...container,
  };
  return { restartPolicy: 'Never', containers: [main], ...more };
}

/** The scenario's pod. */
export function podOf({ ref, labels }: Stage, spec: PodSpec): KubeManifest<Pod> {
  return { metadata: { ...ref, labels }, spec };
}

/** The scenario's Job. Like ours, it is not retried. */
export function jobOf(
  { ref, labels }: Stage,
  spec: PodSpec,
  more: Partial<JobSpec> = {},
): KubeManifest<Job> & { readonly spec: JobSpec } {
  const podFailurePolicy = {
    rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
  };
  const template = { metadata: { labels }, spec };
  return { metadata: { ...ref, labels }, spec: { backoffLimit: 0, podFailurePolicy, template, ...more } };
}

/** The spec of a small claim. */
export const CLAIM: NonNullable<PersistentVolumeClaim['spec']> = {
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Mi' } },
};

/** The scenario's StatefulSet, with the policies that ours have, and a claim `data` for each pod. */
export function statefulSetOf(
  { ref, labels }: Stage,
  more: Partial<NonNullable<StatefulSet['spec']>> = {},
): KubeManifest<StatefulSet> {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const spec = {
    replicas: 1,
    serviceName: ref.name,
    selector: { matchLabels: labels },
    podManagementPolicy: 'Parallel',
    updateStrategy: { type: 'OnDelete' },
    template: { metadata: { labels }, spec: podSpec({}, { restartPolicy: 'Always' }, { volumeMounts }) },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }],
    ...more,
  };
  return { metadata: ref, spec };
}

/** The state of a pod's container. */
export function stateOf({ status }: Stored<Pod>): NonNullable<ContainerState> {
  return status?.containerStatuses?.[0]?.state ?? {};
}

/** The conditions of a Job that are true, with their reasons, as in `Failed DeadlineExceeded`. */
export function conditionsOf(job: Stored<Job> | undefined): string[] {
  const conditions = job?.status?.conditions?.filter(({ status }) => status === 'True') ?? [];
  return conditions.map(({ type, reason }) => `${type} ${reason ?? ''}`);
}

/** Whether a Job is complete or has failed. */
export function hasEnded(job: Stored<Job>): boolean {
  return conditionsOf(job).some((condition) => /^(Complete|Failed) /.test(condition));
}
