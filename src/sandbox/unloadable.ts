import { Failure } from '../base/failure.ts';

/** The `reason` of the failure of a sandbox that has unsealed a backup, and cannot load its data. */
export const UNLOADABLE = 'unloadable';

/**
 * Whether a sandbox could not load a backup, so that an older one is worth a try. That is no damage, and marks no
 * backup: another program, or one with the plugins of the servers, may load the same data.
 */
export function isUnloadable(error: unknown): boolean {
  return error instanceof Failure && error.reason === UNLOADABLE;
}
