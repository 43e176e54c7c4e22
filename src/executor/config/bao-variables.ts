/** What `bao` lacks in this shell to reach the server that the executor uses. */
import type { Settings } from '../../api/settings.ts';
import { baoVariable } from '../../base/environment.ts';
import { withoutPassword } from '../../base/urls.ts';
import type { BaoVariables } from '../../printed/bao.ts';

/** The variables for printed commands; none in a Job, whose reader has a shell of their own. */
export function variablesForCommands(settings: Settings, env: NodeJS.ProcessEnv): BaoVariables {
  const { address = [], caFile, tlsServerName, clientCert, clientKey, jobName } = settings;
  if (jobName !== undefined) return {};
  // Any server passes a request on to the leader.
  const server = address.find((each) => each === baoVariable(env, 'ADDR')) ?? address[0];
  const wanted = {
    ADDR: server,
    CACERT: caFile,
    TLS_SERVER_NAME: tlsServerName,
    CLIENT_CERT: clientCert,
    CLIENT_KEY: clientKey,
  };
  const lacking = Object.entries(wanted).flatMap(([name, value]): [string, string][] =>
    value === undefined || value === baoVariable(env, name) ? [] : [[name, withoutPassword(value)]],
  );
  return Object.fromEntries(lacking);
}
