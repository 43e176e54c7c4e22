/** How the pod of a rehearsal gets the programs of its sandboxes. */
import type { Job } from '../kube/kinds.ts';

type JobSpec = NonNullable<Job['spec']>;
type Container = NonNullable<JobSpec['template']['spec']>['containers'][number];

/** Name of the init container that copies the server's program out of its image. */
export const PROGRAM_COPIER = 'openbao';
/** Name of the init container that copies the new version's program in the rehearsal of an upgrade. */
export const NEXT_PROGRAM_COPIER = 'next-openbao';

const NEXT_FOLDER = '/var/run/openbao/next';
/** The flag with which the executor takes the program of {@link withNextProgram}. */
export const UPGRADE_TO_NEXT = `--upgrade-to=${NEXT_FOLDER}/server`;

/** A script that copies the server's program out of its image. */
export function copyProgramTo(path: string): string {
  return `cp "$(command -v bao || command -v vault)" ${path}`;
}

/**
 * The Job of a rehearsal with a second program.
 * @param imageAfter gives its image for that of the first program
 */
export function withNextProgram(job: JobSpec, imageAfter: (image: string) => string): JobSpec {
  const { initContainers = [], containers = [], volumes = [] } = job.template.spec ?? {};
  const mount = { name: 'next', mountPath: NEXT_FOLDER };
  const copiers = initContainers
    .filter(({ name }) => name === PROGRAM_COPIER)
    .map((first) => ({
      ...first,
      name: NEXT_PROGRAM_COPIER,
      image: imageAfter(first.image ?? ''),
      command: ['sh', '-c', copyProgramTo(`${NEXT_FOLDER}/server`)],
      volumeMounts: [mount],
    }));
  const spec = {
    ...job.template.spec,
    initContainers: [...initContainers, ...copiers],
    containers: containers.map((each) => ({ ...withRoom(each), volumeMounts: [...(each.volumeMounts ?? []), mount] })),
    volumes: [...volumes, { name: mount.name, emptyDir: {} }],
  };
  return { ...job, template: { ...job.template, spec } };
}

/**
 * Raises a container's disk limit by 1 GiB for a second program. The default limit is in whole GiB, and has room for
 * one program.
 */
function withRoom(container: Container): Container {
  const { resources } = container;
  const [, gibibytes] = /^(\d+)Gi$/.exec(String(resources?.limits?.['ephemeral-storage'])) ?? [];
  if (gibibytes === undefined) return container;
  const limits = { ...resources?.limits, 'ephemeral-storage': `${Number(gibibytes) + 1}Gi` };
  return { ...container, resources: { ...resources, limits } };
}
