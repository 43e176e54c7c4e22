import { type AuthClient, gaxios, gcpMetadata, GoogleAuth, JWT } from 'google-auth-library';
import { Failure, messageOf } from '../../base/failure.ts';
import { untilAborted, withTimeout } from '../../base/time.ts';
import { formatDuration } from '../../base/units.ts';
import { joinWords, words } from '../../base/words.ts';
import { directAgent } from '../common/connection.ts';
import { connectionFailure, isRetryableStatus, LoginFailure } from '../common/failure.ts';
import type { Proxies } from '../common/proxy.ts';
import type { StoreContext, StoreTransport } from '../common/transport.ts';
import { CLOCK, CREDENTIALS, IDENTITY_HOLDER, THE_SECRET } from '../common/wording.ts';
import { accountIn, impersonate, isGoogle, routeKey, SCOPES } from './accounts.ts';

/** Gives the headers that authenticate a request. */
export type GcsIdentity = (signal: AbortSignal) => Promise<Record<string, string>>;

/**
 * The first identity that there is: `credentials.json` in the Secret; none at an http endpoint (an emulator, and a
 * token would cross the network in clear text); the identity of the environment, which Google calls Application Default
 * Credentials: a file named by GOOGLE_APPLICATION_CREDENTIALS, or the metadata server of GKE; none if the endpoint is
 * not Google's.
 * @param account the service account to impersonate, if any
 * @throws {Failure} `config` if `credentials.json` cannot be used, naming its field, or has another name
 */
export function identityFor(endpoint: URL, context: StoreContext, account?: string): GcsIdentity {
  const { credentials, transport } = context;
  const store = account === undefined ? endpoint : undefined;
  const acting = (source: AuthClient): AuthClient =>
    withTransport(account === undefined ? source : impersonate(source, { account }), transport);
  const json = credentials['credentials.json'];
  if (json !== undefined) {
    const client = acting(accountIn(json, store));
    return bounded(() => client.getRequestHeaders(), context);
  }
  const [misnamed] = Object.entries(credentials).find(([, value]) => value.startsWith('{')) ?? [];
  if (misnamed !== undefined) {
    throw new Failure('config', 'credentials: credentials.json is missing', {
      hint: words`${THE_SECRET} has ${misnamed}, which looks like that file. Rename it to credentials.json.`,
    });
  }
  if (endpoint.protocol === 'http:') return () => Promise.resolve({});
  const find = async (): Promise<AuthClient> => acting(await defaultAccount(store));
  const mayBeAnonymous = account === undefined && !isGoogle(endpoint);
  return bounded(fromEnvironment(find, mayBeAnonymous), context);
}

/**
 * Makes a client, and the clients that it impersonates with, fetch their tokens through the proxy and with the CA of
 * the store.
 */
function withTransport(client: AuthClient, transport: StoreTransport): AuthClient {
  // The library creates these without our options: the token exchange of federation always, the other if it reads the
  // file itself.
  const { stsCredential, sourceClient } = client as {
    stsCredential?: Pick<AuthClient, 'transporter'>;
    sourceClient?: AuthClient;
  };
  for (const { transporter } of stsCredential ? [client, stsCredential] : [client])
    transporter.defaults.agent = (url) => transport.loginAgentFor(url);
  if (sourceClient) withTransport(sourceClient, transport);
  return client;
}

type Source = () => Promise<Headers>;

/** How the library reports that it found neither a file nor a metadata server. */
const NO_IDENTITY = 'Could not load the default credentials';

function fromEnvironment(find: () => Promise<AuthClient>, mayBeAnonymous: boolean): Source {
  let client: AuthClient | undefined;
  return async () => {
    try {
      client ??= await find();
      return await client.getRequestHeaders();
    } catch (error) {
      if (!messageOf(error).startsWith(NO_IDENTITY)) throw error;
      if (mayBeAnonymous) return new Headers();
      // The library looks for a metadata server only once, and that can start after the pod.
      gcpMetadata.resetIsAvailableCache();
      throw error;
    }
  };
}

/** Application Default Credentials. */
async function defaultAccount(store: URL | undefined): Promise<AuthClient> {
  // Requests to the metadata server take no options, and would use HTTPS_PROXY. Only they use this shared client.
  gaxios.instance.defaults.agent ??= directAgent;
  // Without a project the library queries several servers for one, and nothing here needs it.
  const auth = new GoogleAuth({ projectId: 'unused', scopes: [...SCOPES] });
  const client = await auth.getClient();
  if (!(client instanceof JWT)) return client;
  return routeKey(client, (auth.jsonContent as { token_uri?: string } | null)?.token_uri, store);
}

/** An identity that waits for its source no longer than the store's timeout: token services can be silent for ever. */
function bounded(source: Source, { timeout, transport }: StoreContext): GcsIdentity {
  const late = (): Failure =>
    new Failure('store-login', `no Google credentials: no response for ${formatDuration(timeout)}`, {
      hint:
        'Allow egress to the token service: oauth2.googleapis.com for a key or a user, ' +
        'sts.googleapis.com for federation, ' +
        'iamcredentials.googleapis.com for impersonation, or the metadata server.',
    });
  return async (signal) => {
    try {
      const pending = untilAborted(async () => source(), signal);
      return Object.fromEntries(await withTimeout(pending, timeout, late));
    } catch (error) {
      signal.throwIfAborted();
      throw explain(error, transport.proxies);
    }
  };
}

function explain(error: unknown, proxies: Proxies): Failure {
  if (error instanceof Failure) return error;
  const host = URL.parse(String((error as { config?: { url?: URL } }).config?.url))?.host;
  const message = messageOf(error);
  return (
    connectionFailure(error, `Google's token service${host ? ` at ${host}` : ''}`, proxies) ??
    new LoginFailure(`no Google credentials: ${message}`, {
      retryable: isRetryable(error),
      hint: message.includes('invalid_grant')
        ? joinWords([
            'Check that the key or login in credentials.json was not deleted, disabled or revoked, ',
            words`and that ${CLOCK} is right.`,
          ])
        : words`Put credentials.json in ${CREDENTIALS}, or bind ${IDENTITY_HOLDER} to a Google service account.`,
      cause: error,
    })
  );
}

function isRetryable(error: unknown): boolean {
  const { status } = error as { readonly status?: unknown };
  return typeof status === 'number' ? isRetryableStatus(status) : messageOf(error).startsWith(NO_IDENTITY);
}
