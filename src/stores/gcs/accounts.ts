import { createPrivateKey } from 'node:crypto';
import {
  type AuthClient,
  DEFAULT_UNIVERSE,
  ExternalAccountAuthorizedUserClient,
  ExternalAccountClient,
  type ExternalAccountClientOptions,
  Impersonated,
  JWT,
  UserRefreshClient,
} from 'google-auth-library';
import { Failure, messageOf } from '../../base/failure.ts';

const CLOUD_PLATFORM = 'https://www.googleapis.com/auth/cloud-platform';

/** The scopes that `@google-cloud/storage` requests. The roles of the account limit what a token can do. */
export const SCOPES: readonly string[] = [
  'https://www.googleapis.com/auth/iam',
  CLOUD_PLATFORM,
  'https://www.googleapis.com/auth/devstorage.full_control',
];

/** Hosts in the `token_uri` of keys as Google issues them, today and in the past. */
const TOKEN_HOSTS = ['oauth2.googleapis.com', 'accounts.google.com', 'www.googleapis.com'];

/** Whether an endpoint is Google's own, which includes regional and Private Service Connect endpoints. */
export function isGoogle({ hostname }: URL): boolean {
  return /(^|\.)googleapis\.com\.?$/.test(hostname);
}

/**
 * Sets how a service account key gets its tokens. By default it is exchanged at Google's token service.
 * @param key the client of the key; it is changed and returned
 * @param tokenUri the key's `token_uri`, which the library ignores; it is used if it names another token service
 * @param store the endpoint that gets the tokens; undefined if they are used to impersonate another account
 */
export function routeKey(key: JWT, tokenUri: string | undefined, store: URL | undefined): JWT {
  const url = URL.parse(tokenUri ?? '');
  if (url !== null && !TOKEN_HOSTS.includes(url.hostname)) {
    key.transporter.interceptors.request.add({
      resolved: (request) => Promise.resolve({ ...request, url }),
    });
  } else if (store !== undefined && !isGoogle(store) && key.universeDomain === DEFAULT_UNIVERSE) {
    // An emulator has to work without Google. If the endpoint is a gateway to Google, a self-signed token needs this
    // scope.
    key.useJWTAccessWithScope = true;
    key.scopes = [CLOUD_PLATFORM];
  }
  return key;
}

/** The project to bill, as all clients of the library take it. */
interface Billing {
  readonly quotaProjectId?: string;
}

/** The service account to impersonate. */
export interface Impersonation {
  /** The email address of the service account. */
  readonly account: string;
  /** Service accounts in between, each of which may impersonate the next one. */
  readonly delegates?: readonly string[];
  /** The service that issues the tokens; Google's own if undefined. */
  readonly endpoint?: string;
}

/** `source`, impersonating a service account that allows it. */
export function impersonate(
  source: AuthClient,
  { account, delegates = [], endpoint }: Impersonation,
  options: Billing = {},
): AuthClient {
  return quietly(
    () =>
      new Impersonated({
        ...options,
        sourceClient: source,
        targetPrincipal: account,
        targetScopes: [...SCOPES],
        delegates: [...delegates],
        ...(endpoint !== undefined && { endpoint }),
      }),
  );
}

/**
 * Keeps the library from printing that the addresses in a file from an untrusted source can be malicious. These come
 * from the Secret of the owner of the backups.
 */
/* eslint-disable no-console -- nothing is printed here */
function quietly<T>(make: () => T): T {
  const { warn } = console;
  console.warn = () => undefined;
  try {
    return make();
  } finally {
    console.warn = warn;
  }
}
/* eslint-enable no-console */

/**
 * The account in a `credentials.json`, of any type that `gcloud` writes.
 * @param store the endpoint that gets its tokens; undefined if they are used to impersonate another account
 * @throws {Failure} `config`, naming the field that is wrong
 */
export function accountIn(text: string, store?: URL): AuthClient {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    // The parser shows the text around the error, which can be a part of the key.
    const [position] = /at position .*/.exec(messageOf(error)) ?? [];
    throw unusable(position === undefined ? 'is not JSON' : `is not JSON (${position})`);
  }
  return accountOf(new Fields(json), store);
}

function accountOf(fields: Fields, store?: URL): AuthClient {
  const type = fields.text('type');
  switch (type) {
    case 'service_account':
      return serviceAccount(fields, store);
    case 'authorized_user':
      return new UserRefreshClient({
        ...commonOptions(fields),
        clientId: fields.text('client_id'),
        clientSecret: fields.text('client_secret'),
        refreshToken: fields.text('refresh_token'),
        ...(fields.has('token_uri') && { endpoints: { oauth2TokenUrl: fields.text('token_uri') } }),
      });
    case 'impersonated_service_account':
      return impersonate(
        accountOf(fields.inner('source_credentials')),
        { ...fields.role('service_account_impersonation_url'), delegates: fields.texts('delegates') },
        billingOptions(fields),
      );
    case 'external_account':
      return federated(fields.json);
    case 'external_account_authorized_user':
      for (const name of ['client_id', 'client_secret', 'refresh_token']) fields.text(name);
      return quietly(() => new ExternalAccountAuthorizedUserClient(fields.json as never));
    default:
      throw unusable(`field ${fields.path('type')} is "${type}", which is not supported`);
  }
}

function serviceAccount(fields: Fields, store: URL | undefined): AuthClient {
  const key = new JWT({
    ...commonOptions(fields),
    email: fields.text('client_email'),
    key: fields.privateKey('private_key'),
    ...(fields.has('private_key_id') && { keyId: fields.text('private_key_id') }),
    scopes: [...SCOPES],
  });
  return routeKey(key, fields.url('token_uri'), store);
}

function billingOptions(fields: Fields): Billing {
  return fields.has('quota_project_id') ? { quotaProjectId: fields.text('quota_project_id') } : {};
}

function commonOptions(fields: Fields): Billing & { readonly universeDomain: string } {
  return {
    ...billingOptions(fields),
    universeDomain: fields.optional('universe_domain') ?? DEFAULT_UNIVERSE,
  };
}

function federated(json: Json): AuthClient {
  try {
    const options = { ...json, scopes: [...SCOPES] } as ExternalAccountClientOptions;
    const client = quietly(() => ExternalAccountClient.fromJSON(options));
    if (client) return client;
  } catch (error) {
    throw unusable(messageOf(error));
  }
  throw unusable('is no external account');
}

type Json = Readonly<Record<string, unknown>>;

/** The fields of a JSON object in the file; each error names the one that is wrong. */
class Fields {
  readonly json: Json;
  readonly #prefix: string;

  /** @param prefix path of the object in the file, with a trailing dot; empty for the whole file */
  constructor(json: unknown, prefix = '') {
    if (typeof json !== 'object' || json === null) {
      throw unusable(prefix === '' ? 'is not a JSON object' : `field ${prefix.slice(0, -1)} is missing`);
    }
    this.json = json as Json;
    this.#prefix = prefix;
  }

  path(name: string): string {
    return `${this.#prefix}${name}`;
  }

  /** Whether a field has a value: those that are not needed can be empty. */
  has(name: string): boolean {
    return Boolean(this.json[name]);
  }

  text(name: string): string {
    const value = this.json[name];
    if (typeof value !== 'string' || value === '') throw unusable(`field ${this.path(name)} is missing`);
    return value;
  }

  optional(name: string): string | undefined {
    return this.has(name) ? this.text(name) : undefined;
  }

  url(name: string): string | undefined {
    const value = this.optional(name);
    if (value === undefined || /^https?:$/.test(URL.parse(value)?.protocol ?? '')) return value;
    throw unusable(`field ${this.path(name)} is not a URL`);
  }

  texts(name: string): string[] {
    const value = this.json[name] ?? [];
    if (Array.isArray(value) && value.every((each) => typeof each === 'string')) return value;
    throw unusable(`field ${this.path(name)} is not a list of texts`);
  }

  inner(name: string): Fields {
    return new Fields(this.json[name], `${this.path(name)}.`);
  }

  privateKey(name: string): string {
    const pem = this.text(name);
    try {
      createPrivateKey(pem);
      return pem;
    } catch {
      throw unusable(`field ${this.path(name)} is not a private key in PEM form`);
    }
  }

  /** The service account in the address that issues its tokens, and the service there. */
  role(name: string): Pick<Impersonation, 'account' | 'endpoint'> {
    const address = /^(https?:\/\/[^/]+)\/.*\/serviceAccounts\/([^/]+):generateAccessToken$/.exec(this.text(name));
    const [, endpoint, account] = address ?? [];
    if (endpoint === undefined || account === undefined) {
      throw unusable(`field ${this.path(name)} names no service account`);
    }
    return { account: decodeURIComponent(account), endpoint };
  }
}

function unusable(what: string): Failure {
  return new Failure('config', `credentials.json: ${what}`, {
    hint: "Use the service account's JSON key file as Google Cloud created it.",
  });
}
