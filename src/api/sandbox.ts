/** What operator and executor agree on about a sandbox. It has no schemas, which would slow the executor's start. */

/** Disk space to reserve, as a multiple of the backup size. A sandbox and its spool were measured at up to 3.9. */
export const SPACE_FACTOR = 5;

/**
 * Variables with this prefix are passed to the sandbox without it: the seal may need other credentials than the store.
 */
export const SERVER_ENV = 'REHEARSAL_ENV_';
