import type { TextForm } from '../base/given-text.ts';
import type { Provider } from './target.ts';

/** Every key that the Secret with the credentials of a store may have, with the form of its value. */
export const CREDENTIAL_KEYS = {
  accessKeyId: 'name',
  secretAccessKey: 'password',
  sessionToken: 'line',
  region: 'line',
  'credentials.json': 'fields',
  accountKey: 'line',
  connectionString: 'fields',
  sasToken: 'line',
  tenantId: 'line',
  clientId: 'line',
  clientSecret: 'name',
  caCert: 'pem',
  proxy: 'line',
} as const satisfies Record<string, TextForm>;

/** A key of the Secret with the credentials of a store. */
export type CredentialKey = keyof typeof CREDENTIAL_KEYS;

/**
 * The contents of the Secret with the credentials of a store. Keys that no store knows are let through, so that
 * messages can name what was found instead.
 */
export type StoreCredentials = Readonly<Partial<Record<CredentialKey, string>>>;

/** The keys that one provider reads. */
interface ProviderKeys {
  /** The sets of keys that are each enough to log in. */
  readonly logins: readonly (readonly CredentialKey[])[];
  /** Keys of two logins that must not both be there: it would not be clear which of them to use. */
  readonly exclusive?: readonly CredentialKey[];
  /** Keys that do not log in. A Secret with only these leaves the login to the identity of the pod. */
  readonly options: readonly CredentialKey[];
}

/** The keys that each provider reads. A `file` needs none. */
export const PROVIDER_KEYS: Readonly<Record<Exclude<Provider, 'file'>, ProviderKeys>> = {
  s3: { logins: [['accessKeyId', 'secretAccessKey']], options: ['region', 'caCert', 'proxy'] },
  gcs: { logins: [['credentials.json']], options: ['caCert', 'proxy'] },
  azure: {
    logins: [['accountKey'], ['connectionString'], ['sasToken'], ['tenantId', 'clientId', 'clientSecret']],
    exclusive: ['accountKey', 'connectionString'],
    options: ['caCert', 'proxy'],
  },
};

/** The keys in a Secret that are about the login to a store. */
export function loginKeysIn(provider: keyof typeof PROVIDER_KEYS, keys: readonly string[]): string[] {
  const options: readonly string[] = PROVIDER_KEYS[provider].options;
  return keys.filter((key) => !options.includes(key));
}
