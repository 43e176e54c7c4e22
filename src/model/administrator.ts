/** The first administrator of a cluster without `selfInit`: a user of an auth method of type userpass. */
export const ADMIN = { mount: 'userpass', username: 'admin', policy: 'admin' } as const;

/** Key of the password in the Secret of the first administrator. */
export const PASSWORD = 'password';

/** Key of the Secret that {@link adminTokenSecret} names. */
export const ADMIN_TOKEN = 'token';

/**
 * The Secret in which an administrator gives the operator a token, so that it can create or repair its logins and those
 * of backups. It is deleted as soon as it was used.
 */
export function adminTokenSecret(cluster: string): string {
  return `${cluster}-admin-token`;
}
