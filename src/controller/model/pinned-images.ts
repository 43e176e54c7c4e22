import { conditionMessage } from '../../advice/advice.ts';
import { adviceOnImages } from '../../advice/on-images.ts';
import { IMAGE_FIELDS, type PinnedImage } from '../../api/cluster/pinned-images.ts';
import type { Finding } from '../../api/condition.ts';
import { podOf } from '../../health/job-outcome.ts';
import { isTrue } from '../../kube/conditions.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { isPartOf } from '../../model/names.ts';
import type { ReadContext } from './context.ts';

/** The reasons for which a container waits if the kubelet cannot get its image. */
const NOT_PULLED: ReadonlySet<string | undefined> = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'RegistryUnavailable',
  'SignatureValidationFailed',
]);

/** The result of an attempt to pull an image. */
type Pull = Pick<PinnedImage, 'problem'>;

/** What the cluster's pods show of the images that its spec pins. One that no node has tried is left out. */
export function pinnedImagesOf(ctx: ReadContext): PinnedImage[] {
  const { image, backup } = ctx.spec;
  return [
    observePin(ctx, IMAGE_FIELDS.server, image),
    pinnedExecutorOf(ctx),
    observePin(ctx, IMAGE_FIELDS.rehearsal, backup?.rehearsal?.image),
  ].filter((pinned) => pinned !== undefined);
}

/**
 * What the cluster's pods show of the pinned executor image. Its last result outlasts the pods, since a Job is started
 * until one has run the image.
 */
export function pinnedExecutorOf(ctx: ReadContext): PinnedImage | undefined {
  const field = IMAGE_FIELDS.executor;
  const image = ctx.spec.backup?.executorImage;
  const stored = ctx.cluster.status?.pinnedImages?.find((each) => each.field === field && each.image === image);
  return observePin(ctx, field, image) ?? stored;
}

/**
 * The message of a condition on the first of these images that cannot be pulled, with the patch that removes its pin.
 */
export function pullMessage({ names }: ReadContext, ...pinned: readonly PinnedImage[]): string | undefined {
  const [advice] = adviceOnImages(names.cluster, pinned);
  return advice && conditionMessage(advice, names.namespace);
}

/** The condition `ImagesPulled`, once a pull has failed. */
export function pulledFindings(ctx: ReadContext, pinned: readonly PinnedImage[]): Finding[] {
  const type = 'ImagesPulled';
  const message = pullMessage(ctx, ...pinned);
  if (message !== undefined) return [{ type, status: 'False', reason: 'PullFailed', message }];
  return ctx.cluster.status?.conditions?.some((condition) => condition.type === type)
    ? [
        {
          type,
          status: 'True',
          reason: 'NoPullFails',
          message: 'no pod waits for an image that the spec pins',
        },
      ]
    : [];
}

function observePin(
  { operator, names }: ReadContext,
  field: PinnedImage['field'],
  image: string | undefined,
): PinnedImage | undefined {
  if (image === undefined) return undefined;
  const pods = operator.pods.list(names.namespace).filter((pod) => isPartOf(names.cluster, pod));
  const jobs = operator.jobs.list(names.namespace).filter((job) => isPartOf(names.cluster, job));
  const pulls = [
    ...pods.flatMap((pod) => pullsIn(pod, containersWith(image, pod.spec))),
    // A webhook may have redirected the image of a pod, and a pod that has ended may be gone.
    ...jobs.flatMap((job): Pull[] => {
      const containers = containersWith(image, job.spec?.template.spec);
      const pod = podOf(job, pods);
      if (pod !== undefined) return pullsIn(pod, containers);
      return containers.length > 0 && isTrue(job.status?.conditions, 'Complete') ? [{}] : [];
    }),
  ];
  const pull = pulls.find(({ problem }) => problem !== undefined) ?? pulls[0];
  return pull && { field, image, ...pull };
}

function containersWith(image: string, spec: Pod['spec']): string[] {
  const { initContainers = [], containers = [] } = spec ?? {};
  return [...initContainers, ...containers].filter((each) => each.image === image).map(({ name }) => name);
}

function pullsIn({ status = {} }: Stored<Pod>, containers: readonly string[]): Pull[] {
  const { initContainerStatuses = [], containerStatuses = [] } = status;
  return [...initContainerStatuses, ...containerStatuses]
    .filter(({ name }) => containers.includes(name))
    .flatMap(({ state: { waiting = {}, running, terminated } = {} }): Pull[] => {
      if (NOT_PULLED.has(waiting.reason))
        return status.phase === 'Failed' ? [] : [{ problem: waiting.message ?? waiting.reason }];
      // The kubelet also reports a container as terminated if its pod was deleted before it could start.
      const hasRun = terminated !== undefined && terminated.reason !== 'ContainerStatusUnknown';
      return running !== undefined || hasRun ? [{}] : [];
    });
}
