import type { RequestOptions } from 'node:https';
import { KubeConfig } from '@kubernetes/client-node';
import { Failure, messageOf } from '../base/failure.ts';
import type { KubeConnection, KubeCredentials } from './connection.ts';

/** Connects with the current context of a kubeconfig file, with any kind of authentication. */
export function fromKubeconfig(file: string): KubeConnection {
  const config = new KubeConfig();
  try {
    config.loadFromFile(file);
  } catch (error) {
    throw new Failure('config', `kubeconfig ${file}: ${messageOf(error)}`, { cause: error });
  }
  const cluster = config.getCurrentCluster();
  if (cluster === null) {
    throw new Failure('config', `kubeconfig ${file}: its current context names no cluster`);
  }
  return {
    server: new URL(cluster.server),
    async credentials() {
      const options: RequestOptions = {};
      await config.applyToHTTPSOptions(options);
      // Its agent is needed only for a proxy: it does not reuse connections.
      if (cluster.proxyUrl === undefined) delete options.agent;
      return options as KubeCredentials;
    },
  };
}
