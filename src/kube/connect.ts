import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { KubeConnection } from './connection.ts';

/** Where a pod finds the identity of its ServiceAccount. */
export const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/**
 * The operator's connection: the one file that KUBECONFIG names; in a pod, its ServiceAccount; else ~/.kube/config.
 * @throws {Failure} `config` when the file cannot be used
 */
export async function connectToKubernetes(env: NodeJS.ProcessEnv): Promise<KubeConnection> {
  const { KUBECONFIG: file, KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = env;
  if (host && !file) return inCluster(host, port);
  // Loaded only when needed: it takes 20 MB of memory.
  const { fromKubeconfig } = await import('./kubeconfig.ts');
  return fromKubeconfig(file || join(homedir(), '.kube/config'));
}

/**
 * Connects with the token and CA that the kubelet keeps up to date in `folder`. Both are read for each request, which
 * takes microseconds. A `KubeConfig` would do the same for 20 MB more memory.
 */
export function inCluster(host: string, port: string, folder = SERVICE_ACCOUNT): KubeConnection {
  return {
    server: new URL(`https://${host.includes(':') ? `[${host}]` : host}:${port}`),
    async credentials() {
      const [token, ca] = await Promise.all([
        readFile(join(folder, 'token'), 'utf8'),
        readFile(join(folder, 'ca.crt'), 'utf8'),
      ]);
      return { ca, headers: { authorization: `Bearer ${token.trim()}` } };
    },
  };
}
