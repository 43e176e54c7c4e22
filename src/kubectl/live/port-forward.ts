import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { action, commandOf } from '../../advice/actions.ts';
import { awaitsDiskChoice } from '../../api/cluster/disk-check.ts';
import { type OpenBaoCluster, specOf } from '../../api/cluster/resource.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { isRefusal } from '../../kube/failure.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { API_PORT, servedCaSecretOf } from '../../model/names.ts';
import { type Access } from '../connection/access.ts';
import { showPrompts } from '../connection/kubectl.ts';

/** An address at which OpenBao can be reached until `close` is called. */
export interface Endpoint {
  readonly address: string;
  readonly ca: string | undefined;
  readonly close: () => void;
}

/** How a command uses a port-forward. */
interface Forwarding {
  /** The CA, if it is known already. It saves a request that needs the connection to Kubernetes. */
  readonly knownCa?: string | undefined;
  /** Whether BAO_ADDR is no way around a failure. */
  readonly ignoresAddress?: boolean;
}

/**
 * Forwards a local port to the leader of a cluster.
 * @throws {Failure} `config` if that fails, or the servers are external
 */
export async function forwardTo(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  signal: AbortSignal,
  { knownCa, ignoresAddress = false }: Forwarding = {},
): Promise<Endpoint> {
  const spec = specOf(cluster, cluster.status?.version);
  const { name } = cluster.metadata;
  if (spec.external !== undefined) {
    throw new Failure('config', `BAO_ADDR is not set, and the servers of ${name} are external`, {
      hint: 'Set BAO_ADDR to an address at which you reach them, such as that of a port-forward.',
    });
  }
  const ca = knownCa ?? (await readAuthority(access, cluster, servedCaSecretOf(cluster, spec) ?? ''));
  const args = ['port-forward', ...access.flags, targetOf(cluster), `:${API_PORT}`];
  const child = spawn('kubectl', args, { stdio: ['inherit', 'pipe', 'pipe'], signal });
  const hidePrompts = showPrompts(child.stderr);
  const errors: string[] = [];
  createInterface(child.stderr).on('line', (line) => errors.push(line));
  const port = await new Promise<string | undefined>((resolve) => {
    createInterface(child.stdout).on('line', (line) => resolve(/127\.0\.0\.1:(\d+) ->/.exec(line)?.[1]));
    child.once('close', () => resolve(undefined));
    child.once('error', (error) => {
      errors.push(messageOf(error));
      resolve(undefined);
    });
  });
  hidePrompts();
  // A credential plugin may outlive kubectl and hold the pipe.
  if (port === undefined) child.stderr.destroy();
  signal.throwIfAborted();
  const close = (): void => void child.kill();
  if (port !== undefined) return { address: `https://localhost:${port}`, ca, close };
  close();
  throw forwardFailure(access, name, errors.join('; '), ignoresAddress);
}

/**
 * What to forward to: the Service, or the leader's pod while the Service selects no member. A person then has to look
 * at the disks in order to choose.
 */
function targetOf({ metadata: { name }, status }: Stored<OpenBaoCluster>): string {
  return awaitsDiskChoice(status?.diskCheck) && status?.leader ? `pod/${status.leader}` : `service/${name}`;
}

/** Explains why `kubectl port-forward` has ended with these errors. */
export function forwardFailure(
  access: Pick<Access, 'typed'>,
  name: string,
  errors: string,
  ignoresAddress: boolean,
): Failure {
  const status = `See: ${commandOf(action('status', { cluster: name }), access.typed)}`;
  // kubectl waits for a pod of the Service, which selects the leader.
  if (errors.includes('timed out waiting for the condition'))
    return new Failure('config', `${name} has no leader to connect to`, { hint: status });
  const fix = errors.includes('is forbidden')
    ? 'Check that you may get services, get and list pods, and create pods/portforward in this namespace.'
    : status;
  return new Failure('config', `the port-forward to ${name}: ${errors || 'no response'}`, {
    hint: ignoresAddress ? fix : 'Set BAO_ADDR to an address at which you reach OpenBao.',
  });
}

async function readAuthority(
  { client }: Access,
  { metadata: { namespace } }: Stored<OpenBaoCluster>,
  name: string,
): Promise<string | undefined> {
  try {
    const secret = await client.get(Secret, { namespace, name });
    return secret && textIn(secret, 'ca.crt');
  } catch (error) {
    if (!isRefusal(error, 'Forbidden')) throw error;
    throw new Failure('kubernetes-refused', `Secret ${name}: you may not read the CA certificate of OpenBao`, {
      hint: 'Set BAO_ADDR and BAO_CACERT, as you do for bao.',
      cause: error,
    });
  }
}
