import { withLeader } from '../../openbao/leader.ts';
import { login } from '../../openbao/login.ts';
import { namespaceIn } from '../../recovery/common/paths.ts';
import { withProduct } from '../../recovery/live/identity.ts';
import { LeaderNode } from '../../recovery/live/leader.ts';
import { type LiveSession, readPermissions } from '../../recovery/live/permissions.ts';
import { clusterAccess } from '../config/server.ts';
import { loginCredentials, requireLoginSettings } from '../config/server-login.ts';
import type { CommandInput } from './command.ts';

/** Connects to the live server, logs in, does some work there, and logs out. */
export type WithLiveServer = <T>(work: (session: LiveSession) => Promise<T>) => Promise<T>;

/**
 * The server that the settings name. This sends no request, so call it before a search, and use the result afterwards.
 * @throws {Failure} `config` if the address or the credentials are missing
 */
export function liveServerOf({ settings, env, log, signal }: CommandInput): WithLiveServer {
  const cluster = clusterAccess(settings, { env, log, needsAddress: true, obeysNamespace: true });
  requireLoginSettings(settings, env);
  return (work) =>
    withLeader(cluster, { signal, mustBeOnly: true, orStandby: true }, async (node) => {
      // An agent may have replaced the token during the search.
      const session = await login(node, loginCredentials(settings, env), signal);
      try {
        using leader = new LeaderNode(node, { log, signal });
        const live = await withProduct({ node: leader, token: session.token, namespace: namespaceIn(env), signal });
        const permissions = await readPermissions(live).catch(session.explain);
        return await work({ live, permissions });
      } finally {
        await session.end();
      }
    });
}
