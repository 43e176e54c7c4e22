import type { Agent } from 'node:http';
import { isIP } from 'node:net';
import { AnonymousCredential, StorageSharedKeyCredential } from '@azure/storage-blob';
import type { StoreCredentials } from '../../api/credentials.ts';
import type { Target } from '../../api/target.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { untilAborted, withTimeout } from '../../base/time.ts';
import { formatDuration } from '../../base/units.ts';
import { field, type Words, words } from '../../base/words.ts';
import { directAgent } from '../common/connection.ts';
import type { StoreContext, StoreTransport } from '../common/transport.ts';
import { CREDENTIALS, IDENTITY_HOLDER } from '../common/wording.ts';

/** The address of a storage account, and the login to it. */
export interface Account {
  /** Without a slash at its end. */
  readonly service: string;
  readonly credential: StorageSharedKeyCredential | AnonymousCredential | TokenSource;
  /** A shared access signature, which goes into each address. */
  readonly signature?: string;
}

/**
 * The storage account of a target, with the first login that there is: `accountKey` or `connectionString` in the
 * credentials Secret, its `sasToken`, the service principal with its `tenantId`, `clientId` and `clientSecret`, the
 * identity of the pod.
 * @throws {Failure} `config` for credentials that are malformed, or for another account
 */
export function accountFor({ azure, endpoint }: Target, context: StoreContext): Account {
  const { credentials } = context;
  const name = azure.storageAccount ?? '';
  const { accountKey, connectionString, sasToken } = credentials;
  if (accountKey && connectionString) {
    throw new Failure('config', 'credentials: accountKey and connectionString are both given', {
      hint: words`Keep one of them in ${CREDENTIALS}.`,
    });
  }
  if (connectionString) return fromConnectionString(connectionString, name, endpoint);
  const service = blobService(endpoint, name);
  if (accountKey) return { service, credential: sharedKey(name, accountKey, 'accountKey') };
  if (sasToken) return withSignature(service, sasToken, 'sasToken');
  const principal = principalIn(credentials);
  if (service.startsWith('http:')) {
    throw new Failure('config', `credentials: ${service} needs accountKey, connectionString or sasToken`, {
      hint: 'Other logins send a token, which is only done over https.',
    });
  }
  const credential = principal ? servicePrincipal(principal, service, context) : podIdentity(context);
  return { service, credential };
}

function principalIn(secret: StoreCredentials): ServicePrincipal | undefined {
  const { tenantId, clientId, clientSecret } = secret;
  if (tenantId && clientId && clientSecret) return { tenantId, clientId, clientSecret };
  const missing = (['tenantId', 'clientId', 'clientSecret'] as const).filter((key) => !secret[key]);
  if (missing.length === 3) return undefined;
  throw new Failure('config', `credentials: ${missing.join(' and ')} is missing`, {
    hint: 'A service principal logs in with tenantId, clientId and clientSecret.',
  });
}

/**
 * An account that logs in with a shared access signature, as the portal shows it, with or without its question mark.
 */
function withSignature(service: string, text: string, field: string): Account {
  const signature = text.trim().replace(/^\?/, '');
  if (new URLSearchParams(signature).has('sig')) {
    return { service, credential: new AnonymousCredential(), signature };
  }
  throw new Failure('config', `${field}: is not a shared access signature, which contains sig=…`, {
    hint: 'Copy the whole SAS token. It begins with sv= or sp=.',
  });
}

function fromConnectionString(text: string, name: string, endpoint: string | undefined): Account {
  const fields = parseConnectionString(text);
  const account = fields.get('accountname');
  if (account !== undefined && account !== name) {
    throw new Failure('config', `connectionString: is for the account ${account}, not for ${name}`, {
      hint: words`Correct ${field('target.azure.storageAccount')}, or use the connection string of that account.`,
    });
  }
  const protocol = fields.get('defaultendpointsprotocol') ?? 'https';
  const suffix = fields.get('endpointsuffix') ?? 'core.windows.net';
  const service = blobService(endpoint ?? fields.get('blobendpoint') ?? `${protocol}://${name}.blob.${suffix}`, name);
  const key = fields.get('accountkey');
  if (key !== undefined) return { service, credential: sharedKey(name, key, 'connectionString: AccountKey') };
  const signature = fields.get('sharedaccesssignature');
  if (signature) return withSignature(service, signature, 'connectionString: SharedAccessSignature');
  throw new Failure('config', 'connectionString: has neither AccountKey nor SharedAccessSignature', {
    hint: 'Copy the whole text from the page "Access keys" of the storage account.',
  });
}

/** `Name=value` separated by semicolons; values may have further equals signs. */
function parseConnectionString(text: string): Map<string, string> {
  const fields = text.trim().split(';').filter(Boolean);
  return new Map(
    fields.map((field) => {
      const [name = ''] = field.split('=', 1);
      return [name.trim().toLowerCase(), field.slice(name.length + 1).trim()];
    }),
  );
}

function sharedKey(account: string, key: string, field: string): StorageSharedKeyCredential {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(key.trim())) {
    throw new Failure('config', `${field}: is not an access key, which is base64`, {
      hint: 'Copy key1 or key2 from the page "Access keys" of the storage account.',
    });
  }
  return new StorageSharedKeyCredential(account, key.trim());
}

/**
 * The address of an account's blob service, without a trailing slash.
 *
 * Azure has the account in the host name (`account.blob.core.windows.net`). Emulators, whose host is an IP address or a
 * name without dots, expect it as the first part of the path. Any other host is a custom domain for that very account,
 * unless the endpoint has a path.
 */
export function blobService(endpoint: string | undefined, account: string): string {
  if (endpoint === undefined) return `https://${account}.blob.core.windows.net`;
  const { origin, hostname, pathname } = new URL(endpoint);
  const path = pathname.replace(/\/+$/, '');
  const isNumeric = isIP(hostname.replace(/^\[|\]$/g, '')) !== 0;
  const inPath = path === '' && (isNumeric || !hostname.includes('.'));
  return `${origin}${inPath ? `/${account}` : path}`;
}

/** Gives tokens for the store, when the storage client requests them. */
interface TokenSource {
  getToken(
    scopes: string | string[],
    options?: { readonly abortSignal?: AbortSignal },
  ): Promise<{ token: string; expiresOnTimestamp: number } | null>;
}

/** An application that is registered with Entra ID, and its secret. */
interface ServicePrincipal {
  readonly tenantId: string;
  readonly clientId: string;
  readonly clientSecret: string;
}

/** Microsoft's own authorities, which its library knows. */
const PUBLIC_AUTHORITY =
  /^https:\/\/login\.(microsoftonline\.(com|us)|partner\.microsoftonline\.cn|chinacloudapi\.cn)\//;

/** Authorities of the sovereign clouds, by the end of their stores' host names. */
const AUTHORITIES: readonly (readonly [string, string])[] = [
  ['.usgovcloudapi.net', 'https://login.microsoftonline.us'],
  ['.chinacloudapi.cn', 'https://login.chinacloudapi.cn'],
];

/**
 * The identity of the pod: workload identity where AZURE_FEDERATED_TOKEN_FILE names its token, else the managed
 * identity of the node.
 */
function podIdentity({ timeout, transport }: StoreContext, environment = process.env): TokenSource {
  return lazyTokenSource(() => findIdentity(environment, transport), timeout, {
    silence: 'Give accountKey, or allow egress to login.microsoftonline.com or to the metadata server 169.254.169.254.',
    refusal: words`Put accountKey in ${CREDENTIALS}, or give ${IDENTITY_HOLDER} an identity.`,
  });
}

/**
 * A service principal that logs in with its secret, at AZURE_AUTHORITY_HOST or the authority of the store's cloud.
 * @param service address of the store
 */
function servicePrincipal(
  { tenantId, clientId, clientSecret }: ServicePrincipal,
  service: string,
  { timeout, transport }: StoreContext,
): TokenSource {
  const { hostname } = new URL(service);
  const authorityHost = process.env['AZURE_AUTHORITY_HOST'] ?? AUTHORITIES.find(([end]) => hostname.endsWith(end))?.[1];
  const login = async (): Promise<TokenSource> => {
    const { ClientSecretCredential } = await import('@azure/identity');
    return new ClientSecretCredential(tenantId, clientId, clientSecret, {
      ...(authorityHost !== undefined && { authorityHost }),
      ...loginOptions(authorityHost, transport),
    });
  };
  return lazyTokenSource(login, timeout, {
    silence: `Allow egress to ${authorityHost ?? 'login.microsoftonline.com'}.`,
    refusal: words`Check tenantId, clientId and clientSecret in ${CREDENTIALS}; a clientSecret expires.`,
  });
}

/** What to do about a login that failed. */
interface Hints {
  readonly silence: string;
  readonly refusal: Words;
}

/**
 * Tokens of a source that is created when the first one is needed, with errors that name what failed.
 * @param timeout milliseconds to wait for a token
 */
function lazyTokenSource(make: () => Promise<TokenSource>, timeout: number, hints: Hints): TokenSource {
  let source: Promise<TokenSource> | undefined;
  const late = (): Failure =>
    new Failure('store-login', `no Azure token: no response for ${formatDuration(timeout)}`, {
      hint: hints.silence,
    });
  return {
    getToken: async (scopes, options = {}) => {
      source ??= make();
      const { abortSignal = new AbortController().signal } = options;
      const chosen = await source;
      try {
        // The library ignores the signal while it looks for the metadata server.
        const pending = untilAborted(() => chosen.getToken(scopes, options), abortSignal);
        return await withTimeout(pending, timeout, late);
      } catch (error) {
        abortSignal.throwIfAborted();
        if (error instanceof Failure) throw error;
        throw new Failure('store-login', `no Azure token: ${firstLine(messageOf(error))}`, {
          hint: hints.refusal,
          cause: error,
        });
      }
    },
  };
}

async function findIdentity(environment: NodeJS.ProcessEnv, transport: StoreTransport): Promise<TokenSource> {
  const { ManagedIdentityCredential, WorkloadIdentityCredential } = await import('@azure/identity');
  const clientId = environment['AZURE_CLIENT_ID'];
  if (!environment['AZURE_FEDERATED_TOKEN_FILE']) {
    // The library keeps its first agent for the whole process, so this cannot be the agent of a store.
    const agent = directAgent(
      environment['IDENTITY_ENDPOINT'] ?? environment['AZURE_POD_IDENTITY_AUTHORITY_HOST'] ?? '',
    );
    return new ManagedIdentityCredential({ ...(clientId && { clientId }), agent });
  }
  return new WorkloadIdentityCredential(loginOptions(environment['AZURE_AUTHORITY_HOST'], transport));
}

/** How the library reaches an authority; Microsoft's own if undefined. */
function loginOptions(
  authority: string | undefined,
  transport: StoreTransport,
): { disableInstanceDiscovery: boolean; agent: Agent } {
  return {
    disableInstanceDiscovery: isPrivate(authority),
    agent: transport.loginAgentFor({ protocol: 'https:' }, 'ALL_PROXY'),
  };
}

/** Whether an authority is not Microsoft's: the library would ask Microsoft about it. */
function isPrivate(authority: string | undefined): boolean {
  return authority !== undefined && !PUBLIC_AUTHORITY.test(`${authority}/`);
}

function firstLine(text: string): string {
  return text.split(/\r?\n/, 1)[0] ?? text;
}
