/** How the plugin hands unseal keys to the Job of a partial restore: through files in the memory of its pod. */

/** The files in that folder. Each appears whole, by a rename. */
export const TYPED_KEYS = {
  folder: '/var/run/openbao/typed-keys',
  /** The executor writes into it how many keys it needs. */
  request: 'threshold',
  /** The plugin writes the keys into it, or nothing if its user has none. */
  keys: 'keys',
} as const;
