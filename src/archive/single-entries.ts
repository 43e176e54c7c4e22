/** The objects outside mounts that are one entry each. */
import type { PartialKind } from '../api/partial-restore.ts';
import { STORED } from './engine-storage.ts';
import { bytesField } from './protobuf.ts';

const { oidcTokens, oidcProvider } = STORED.identity;

/** Where the objects of one kind are. */
export interface SingleKind {
  readonly kind: PartialKind;
  /** The folder in the storage, relative to the namespace, or to its identity store. */
  readonly folder: string;
  readonly isInIdentityStore?: true;
  /** The path of `folder` in the API. */
  readonly path: string;
  /** Set if the key has an ID, and the name is this field of a protobuf message. */
  readonly nameField?: number;
  /** Turns the rest of a key into the rest of its path, if the two differ. */
  readonly pathOf?: (name: string) => string;
}

/** The entries of external plugins, by type of plugin, name and version. */
export const PLUGIN_CATALOG = 'core/plugin-catalog/';
/** The methods for MFA at login, by their IDs. */
export const MFA_METHODS = 'sys/login-mfa/method/';
/** The enforcements of MFA at login, by their IDs. */
export const MFA_ENFORCEMENTS: SingleKind = {
  kind: 'mfa',
  folder: 'sys/login-mfa/enforcement/',
  path: 'identity/mfa/login-enforcement/',
  nameField: 1,
};
/** The keys for TOTP at login, by the IDs of method and entity. */
export const MFA_KEYS = 'sys/mfa/totpkeys/';
/** In an identity store: the public keys for OIDC, by the IDs that the named keys have for them. */
export const OIDC_PUBLIC_KEYS = `${oidcTokens}public_keys/`;

/** The connections to key services. */
export const EXTERNAL_KEY_CONFIGS: SingleKind = {
  kind: 'externalKey',
  folder: 'sys/external-keys/configs/',
  path: 'sys/external-keys/configs/',
};
/** The mappings of external keys, by the name of their connection and their own. */
export const EXTERNAL_KEY_MAPPINGS: SingleKind = {
  ...EXTERNAL_KEY_CONFIGS,
  folder: 'sys/external-keys/keys/',
  pathOf: (name) => name.replace('/', '/keys/'),
};

const oidc = (folder: string, name: string): SingleKind => ({
  kind: 'oidc',
  folder,
  isInIdentityStore: true,
  path: `identity/oidc/${name}/`,
});

/** All kinds that a merge knows. */
export const SINGLE_KINDS: readonly SingleKind[] = [
  { kind: 'policy', folder: 'sys/policy/', path: 'sys/policies/acl/' },
  { kind: 'passwordPolicy', folder: 'sys/password_policy/', path: 'sys/policies/password/' },
  { kind: 'tokenRole', folder: 'sys/token/roles/', path: 'auth/token/roles/' },
  { kind: 'plugin', folder: PLUGIN_CATALOG, path: 'sys/plugins/catalog/' },
  { kind: 'workflow', folder: 'workflows/', path: 'sys/workflows/manage/' },
  EXTERNAL_KEY_CONFIGS,
  EXTERNAL_KEY_MAPPINGS,
  { kind: 'quota', folder: 'sys/quotas/rate-limit/', path: 'sys/quotas/rate-limit/' },
  { kind: 'mfa', folder: MFA_METHODS, path: 'identity/mfa/method/' },
  MFA_ENFORCEMENTS,
  oidc(`${oidcTokens}named_keys/`, 'key'),
  oidc(`${oidcTokens}roles/`, 'role'),
  ...['assignment', 'client', 'provider', 'scope'].map((name) => oidc(`${oidcProvider}${name}/`, name)),
];

/** The paths of what a server creates in every namespace by itself, and what grants nothing. */
export const OF_EVERY_NAMESPACE =
  /^(?:sys\/policies\/acl\/(?:response-wrapping|control-group)|identity\/oidc\/(?:assignment\/allow_all|(?:provider|key)\/default))$/;

/** The kinds that a partial restore brings back, and that no other part of a comparison has. */
export const COMPARED_KINDS = SINGLE_KINDS.filter(({ kind }) => !['policy', 'passwordPolicy', 'quota'].includes(kind));

/**
 * The name of an object, and its path in the API, relative to its namespace.
 * @param rest its key below the folder of its kind
 */
export function nameSingle(
  { path, nameField, pathOf }: SingleKind,
  rest: string,
  read: () => Buffer,
): { readonly name: string; readonly path: string } {
  const name = nameField ? String(bytesField(read(), nameField)) : rest;
  return { name, path: path + (pathOf?.(name) ?? name) };
}
