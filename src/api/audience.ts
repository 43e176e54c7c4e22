/** Default audience of the tokens that backups log in with. OPENBAO_JWT_AUDIENCE overrides it. */
export const DEFAULT_AUDIENCE = 'openbao-internal';

/**
 * The configured audience. The controller requests tokens for it, and the provisioner reports it in the status of
 * tenants.
 */
export function audienceIn(env: NodeJS.ProcessEnv): string {
  // Empty counts as not set: a chart value that was left out must not result in tokens without an audience.
  return env.OPENBAO_JWT_AUDIENCE || DEFAULT_AUDIENCE;
}
