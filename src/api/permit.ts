import { Failure } from '../base/failure.ts';

/**
 * The name of the scheduling gate and of the annotation that make up a permit. A pod that replaces or deletes data runs
 * only with a permit for its own UID, since tools that restore a namespace create Jobs and pods again, with new UIDs.
 * The gate stops the pods of such a Job whatever their image. The annotation has the UID, and stops the copy of a pod
 * whose gate was open.
 */
export const PERMIT = 'openbao.org/permit';

/** The variables with the UID of a pod, and with the one in its permit. */
export const PERMIT_VARIABLES = { own: 'BACKUP_POD_UID', permitted: 'BACKUP_PERMITTED_POD_UID' } as const;

/** @throws {Failure} `config` in a pod that needs a permit and has none of its own */
export function requirePermit(env: Readonly<Record<string, string | undefined>>): void {
  const own = env[PERMIT_VARIABLES.own];
  if (!own || own === env[PERMIT_VARIABLES.permitted]) return;
  throw new Failure('config', 'the operator has not started this pod: it is a copy, and changes nothing', {
    hint: 'Delete it. To restore, create a new OpenBaoRestore.',
  });
}
