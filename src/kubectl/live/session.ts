import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { namespaceIn } from '../../recovery/kv-path.ts';
import { baoVariable } from '../../base/environment.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoNode } from '../../openbao/node.ts';
import type { Access } from '../connection/access.ts';
import { forwardTo } from './port-forward.ts';

/** Milliseconds for each request. */
const TIMEOUT = 30_000;

/** The running OpenBao of a cluster, with the user's token. */
export interface LiveServer {
  readonly node: Pick<OpenBaoNode, 'request' | 'address'>;
  readonly token: string;
  /** The user's namespace of OpenBao, with a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/**
 * Connects as `bao` does: by BAO_ADDR, BAO_CACERT, BAO_NAMESPACE and BAO_TOKEN, or the token of the last `bao login`. Without BAO_ADDR
 * it uses `kubectl port-forward`.
 * @throws {Failure} `config` without a token, or if the servers cannot be reached
 */
export async function withLiveServer<T>(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { env, signal }: { readonly env: NodeJS.ProcessEnv; readonly signal: AbortSignal },
  work: (live: LiveServer) => Promise<T>,
): Promise<T> {
  const token = baoVariable(env, 'TOKEN') ?? savedToken();
  if (token === undefined) {
    throw new Failure('config', 'you have no token for OpenBao', {
      hint: 'Run bao login, or set BAO_TOKEN.',
    });
  }
  const namespace = namespaceIn(env);
  const given = baoVariable(env, 'ADDR');
  const { address, ca, close } =
    given === undefined
      ? await forwardTo(access, cluster, signal)
      : { address: given, ca: fileIn(baoVariable(env, 'CACERT')), close: () => undefined };
  const node = new OpenBaoNode({ timeout: TIMEOUT, ...(ca !== undefined && { ca }) }, address);
  try {
    return await work({ node, token, namespace, signal });
  } finally {
    node.close();
    close();
  }
}

/** The token that `bao login` has saved. */
function savedToken(): string | undefined {
  try {
    return readFileSync(join(homedir(), '.vault-token'), 'utf8').trim() || undefined;
  } catch {
    return undefined;
  }
}

function fileIn(path: string | undefined): string | undefined {
  try {
    return path && readFileSync(path, 'utf8');
  } catch (error) {
    throw new Failure('config', `BAO_CACERT: ${messageOf(error)}`, { cause: error });
  }
}
