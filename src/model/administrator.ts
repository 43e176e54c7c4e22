/** The first administrator of a cluster without `selfInit`: a user of an auth method of type userpass. */
export const ADMIN = { mount: 'userpass', username: 'admin', policy: 'admin' } as const;

/** Key of the password in the Secret of that administrator. */
export const PASSWORD = 'password';
