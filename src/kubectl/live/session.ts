import { action, commandOf } from '../../advice/actions.ts';
import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import { Failure } from '../../base/failure.ts';
import { warning, type Words } from '../../base/words.ts';
import type { Stored } from '../../kube/object.ts';
import { DEFAULT_ADDRESS, serverAddress } from '../../openbao/environment/address.ts';
import { clientOptionsIn, type Warn } from '../../openbao/environment/client-options.ts';
import { tokenIn } from '../../openbao/environment/saved-token.ts';
import { unobeyedIn, type Variable, variableIn } from '../../openbao/environment/variables.ts';
import { OpenBaoNode } from '../../openbao/node.ts';
import type { ClientOptions } from '../../openbao/route.ts';
import { verifyToken } from '../../openbao/token.ts';
import { BAO } from '../../printed/bao.ts';
import { namespaceIn } from '../../recovery/common/paths.ts';
import { ignoreForbidden } from '../../recovery/live/permissions.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import { type Access } from '../connection/access.ts';
import { type Endpoint, forwardTo } from './port-forward.ts';

/** Milliseconds for each request. */
const TIMEOUT_MS = 30_000;
const REVOKE_TIMEOUT_MS = 3_000;

/** Logs in, and returns a token that is revoked when the session ends. */
export type SessionLogin = (endpoint: Endpoint) => Promise<string>;

/** The live OpenBao, as the plugin has connected to it. */
export interface PluginSession extends LiveServer {
  readonly node: OpenBaoNode;
  /**
   * The same server over a port-forward of its own, if `node` uses one. A large response delays all others of its
   * port-forward.
   */
  readonly connectAgain: () => Promise<OpenBaoNode>;
}

/** What a session gets from its command. */
export interface LiveSessionInput {
  readonly env: NodeJS.ProcessEnv;
  readonly log: (line: Words) => void;
  readonly signal: AbortSignal;
  /** For a user without a token: finds a login to the cluster's own servers, if there is one. */
  readonly findLogin?: () => Promise<SessionLogin | undefined>;
}

/**
 * Connects as `bao` does in this environment, with its token. Without BAO_ADDR it uses `kubectl port-forward`.
 * @throws {Failure} `config` without a token or a login, or if the servers cannot be reached
 */
export async function withLiveServer<T>(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  input: LiveSessionInput,
  work: (live: PluginSession) => Promise<T>,
): Promise<T> {
  const { env, log, signal } = input;
  const warn = (line: Words): void => log(warning(line));
  for (const line of unobeyedIn(env)) warn(line);
  const common = {
    namespace: namespaceIn(env),
    cluster: { name: cluster.metadata.name, isExternal: isExternal(cluster) },
    signal,
  };
  const { given, token, source } = serverIn(env, isExternal(cluster), warn);
  await using resources = new AsyncDisposableStack();
  const connect = ({ address, close, ...options }: Endpoint & ClientOptions): OpenBaoNode => {
    resources.defer(close);
    return resources.adopt(new OpenBaoNode({ ...options, timeout: TIMEOUT_MS }, address), (node) => node.close());
  };
  const forward = async (): Promise<OpenBaoNode> => connect(await forwardTo(access, cluster, signal));
  if (given !== undefined || token !== '') {
    const node = given === undefined ? await forward() : connect(endpointAt(given, env, warn));
    const connectAgain = given === undefined ? forward : () => Promise.resolve(node);
    if (given === undefined) await requireAccepted(node, { token, source, hint: loginHint(access, cluster) }, signal);
    if (token !== '' || (await addsToken(node, signal))) return await work({ node, connectAgain, token, ...common });
  }
  const logIn = await requireLogin(cluster, input, loginHint(access, cluster));
  // The password goes only to the cluster that it belongs to.
  if (given !== undefined) warn(`${given.name} is not obeyed: you have no token for it`);
  const endpoint = await forwardTo(access, cluster, signal);
  const node = connect(endpoint);
  const own = resources.adopt(await logIn(endpoint), (made) => revoke(node, made));
  return await work({ node, connectAgain: forward, token: own, ...common });
}

/** How a user gets a token. Without the tunnel of `login`, `bao login` does not reach a managed cluster. */
export function loginHint(access: Pick<Access, 'typed'>, cluster: OpenBaoCluster): string {
  if (isExternal(cluster)) return `Run ${BAO.logIn()}, or set BAO_TOKEN.`;
  const login = commandOf(action('logIn', { cluster: cluster.metadata.name }), access.typed);
  return `Set BAO_TOKEN, or repeat the command in the shell of \`${login}\`, which shows how to log in.`;
}

/**
 * Fails unless the server accepts the token. Without BAO_ADDR, nothing says that the token is meant for this cluster.
 */
async function requireAccepted(
  node: OpenBaoNode,
  { token, source, hint }: { readonly token: string; readonly source: string; readonly hint: string },
  signal: AbortSignal,
): Promise<void> {
  try {
    // Every token with the policy `default` may do this, in any namespace.
    await node.request('GET', 'auth/token/lookup-self', { token, signal });
  } catch (error) {
    ignoreForbidden(error);
    const message = `this cluster does not accept the token from ${source}: it has expired, or is of another server`;
    throw new Failure('server-forbidden', message, { hint, cause: error });
  }
}

async function requireLogin(
  cluster: Stored<OpenBaoCluster>,
  { findLogin, env }: LiveSessionInput,
  hint: string,
): Promise<SessionLogin> {
  const logIn = isExternal(cluster) ? undefined : await findLogin?.();
  if (logIn !== undefined) return logIn;
  if (!isExternal(cluster) || variableIn(env, 'ADDR') !== undefined)
    throw new Failure('config', 'you have no token for OpenBao', { hint });
  throw new Failure('config', 'you have no token for OpenBao, and BAO_ADDR is not set', {
    hint: `Set BAO_ADDR to an address at which you reach the external servers. ${hint}`,
  });
}

/** Revokes a token. If this fails, the token expires unused: no other process has it. */
async function revoke(node: OpenBaoNode, token: string): Promise<void> {
  const signal = AbortSignal.timeout(REVOKE_TIMEOUT_MS);
  await node.request('POST', 'auth/token/revoke-self', { token, signal }).catch(() => undefined);
}

/**
 * The address and the token that the environment gives. An agent may lead to any cluster, so it is used only where
 * there is no other way.
 */
function serverIn(
  env: NodeJS.ProcessEnv,
  isExternalCluster: boolean,
  warn: Warn,
): { readonly given: Variable | undefined; readonly token: string; readonly source: string } {
  const address = variableIn(env, 'ADDR');
  const agent = variableIn(env, 'AGENT_ADDR');
  const { value: token = '', name: source = '' } = tokenIn(env, address?.value ?? DEFAULT_ADDRESS) ?? {};
  if (agent === undefined) return { given: address, token, source };
  if (token === '' || (address === undefined && isExternalCluster)) return { given: agent, token, source };
  warn(`${agent.name} is not obeyed: you have a token of your own`);
  return { given: address, token, source };
}

function endpointAt({ name, value }: Variable, env: NodeJS.ProcessEnv, warn: Warn): Endpoint & ClientOptions {
  const address = serverAddress(value, name);
  const options = clientOptionsIn(env, { addresses: [address], caFile: variableIn(env, 'CACERT') }, warn);
  return { ...options, ca: options.ca, address, close: () => undefined };
}

/** Whether an agent or a proxy responds at an address, and adds a token of its own. */
async function addsToken(node: OpenBaoNode, signal: AbortSignal): Promise<boolean> {
  try {
    await verifyToken(node, { kind: 'token', token: '' }, signal);
    return true;
  } catch (error) {
    if (error instanceof Failure && error.code === 'config') return false;
    throw error;
  }
}
