import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import { namespaceIn } from '../../recovery/kv-path.ts';
import { Failure } from '../../base/failure.ts';
import type { Stored } from '../../kube/object.ts';
import { DEFAULT_ADDRESS, serverAddress } from '../../openbao/environment/address.ts';
import { clientOptionsIn, type Warn } from '../../openbao/environment/client-options.ts';
import { tokenIn } from '../../openbao/environment/saved-token.ts';
import { unobeyedIn, variableIn, type Variable } from '../../openbao/environment/variables.ts';
import type { ClientOptions } from '../../openbao/route.ts';
import { verifyToken } from '../../openbao/token.ts';
import { OpenBaoNode } from '../../openbao/node.ts';
import type { Access } from '../connection/access.ts';
import { forwardTo, type Endpoint } from './port-forward.ts';

/** Milliseconds for each request. */
const TIMEOUT = 30_000;

/** The running OpenBao of a cluster, with the user's token. */
export interface LiveServer {
  readonly node: Pick<OpenBaoNode, 'request' | 'address'>;
  /** Empty where an agent adds its own. */
  readonly token: string;
  /** The user's namespace of OpenBao, with a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/** What a session gets from its command. */
export interface LiveInput {
  readonly env: NodeJS.ProcessEnv;
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Connects as `bao` does in this environment, with its token. Without BAO_ADDR it uses `kubectl port-forward`.
 * @throws {Failure} `config` without a token, or if the servers cannot be reached
 */
export async function withLiveServer<T>(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { env, log, signal }: LiveInput,
  work: (live: LiveServer) => Promise<T>,
): Promise<T> {
  const warn: Warn = (line) => log(`warning: ${line}`);
  for (const line of unobeyedIn(env)) warn(line);
  const { given, token } = serverIn(env, isExternal(cluster), warn);
  if (given === undefined && token === '') throw noToken();
  const namespace = namespaceIn(env);
  const { address, close, ...options } =
    given === undefined ? await forwardTo(access, cluster, signal) : endpointAt(given, env, warn);
  const node = new OpenBaoNode({ ...options, timeout: TIMEOUT }, address);
  try {
    if (token === '') await requireAgent(node, signal);
    return await work({ node, token, namespace, signal });
  } finally {
    node.close();
    close();
  }
}

/** An agent may lead to any cluster, so it is used only where there is no other way. */
function serverIn(
  env: NodeJS.ProcessEnv,
  isExternalCluster: boolean,
  warn: Warn,
): { readonly given: Variable | undefined; readonly token: string } {
  const [address, agent] = [variableIn(env, 'ADDR'), variableIn(env, 'AGENT_ADDR')];
  const token = tokenIn(env, address?.value ?? DEFAULT_ADDRESS)?.value ?? '';
  if (agent === undefined) return { given: address, token };
  if (token === '' || (address === undefined && isExternalCluster)) return { given: agent, token };
  warn(`${agent.name} is not obeyed: you have a token of your own`);
  return { given: address, token };
}

function endpointAt({ name, value }: Variable, env: NodeJS.ProcessEnv, warn: Warn): Endpoint & ClientOptions {
  const address = serverAddress(value, name);
  const options = clientOptionsIn(env, { addresses: [address], caFile: variableIn(env, 'CACERT') }, warn);
  return { ...options, ca: options.ca, address, close: () => undefined };
}

async function requireAgent(node: OpenBaoNode, signal: AbortSignal): Promise<void> {
  try {
    await verifyToken(node, { kind: 'token', token: '' }, signal);
  } catch (error) {
    throw error instanceof Failure && error.code === 'config' ? noToken() : error;
  }
}

function noToken(): Failure {
  return new Failure('config', 'you have no token for OpenBao', { hint: 'Run bao login, or set BAO_TOKEN.' });
}
