import { SETTINGS, type Settings } from '../../api/settings.ts';
import { readCertificates } from '../../base/certificates.ts';
import { Failure } from '../../base/failure.ts';
import { flag, warning, type Words } from '../../base/words.ts';
import { DEFAULT_ADDRESS, serverAddress } from '../../openbao/environment/address.ts';
import { clientOptionsIn, type Warn } from '../../openbao/environment/client-options.ts';
import { OF_THE_CONNECTION, unobeyedIn, variableIn } from '../../openbao/environment/variables.ts';
import type { ClusterAccess } from '../../openbao/node.ts';
import type { ClientOptions } from '../../openbao/route.ts';
import { readSecretFolder } from './secret-folder.ts';
import { addressesOf, hasOwnLogin, isFromVariable, overridesFile, withoutLastSlash } from './server-addresses.ts';
import { missingSetting, type RunSettings } from './settings.ts';

/** A path, and the setting or variable that has it. */
interface ServerFile {
  readonly name: Words;
  readonly value: string;
}

const REQUEST_TIMEOUT_MS = 10_000;

/** What {@link clusterAccess} needs besides the settings. */
export interface ClusterAccessInput {
  readonly env: NodeJS.ProcessEnv;
  /** Gets a warning for each variable of `bao` that is not obeyed. */
  readonly log: (line: Words) => void;
  /** Whether the address has no default and must be unambiguous, as for a command that replaces data. */
  readonly needsAddress?: boolean;
  /** Whether the command's paths are relative to BAO_NAMESPACE. */
  readonly obeysNamespace?: boolean;
}

/**
 * How the OpenBao servers are reached: by the settings, and where they are silent, as `bao` or `vault` would in this
 * environment.
 * @throws {Failure} `config`
 */
export function clusterAccess(settings: RunSettings, input: ClusterAccessInput): ClusterAccess {
  const warn: Warn = (line) => input.log(warning(line));
  const { env, others } = withoutOtherServer(settings, input.env);
  for (const line of [...unobeyedIn(env), ...others, ...unusedIn(settings, env, input)]) warn(line);
  const addresses = requireAddresses(settings, input, warn);
  const file = (name: 'caFile' | 'clientCert' | 'clientKey'): ServerFile | undefined => {
    const { flag: own, env: variable } = SETTINGS[name];
    const value = settings[name];
    return value === undefined ? undefined : { name: value === env[variable] ? variable : flag(own), value };
  };
  const files = { caFile: file('caFile'), clientCert: file('clientCert'), clientKey: file('clientKey') };
  const extraCas = files.caFile === undefined ? storeCas(settings) : [];
  const options = clientOptionsIn(env, { addresses, ...files, extraCas, serverName: settings.tlsServerName }, warn);
  if (input.needsAddress === true)
    for (const line of [...overriddenByFile(settings, env), ...unverifiedRoute(addresses, options)]) warn(line);
  return {
    ...options,
    addresses,
    timeout: REQUEST_TIMEOUT_MS,
    hints: {
      'no-leader': overrideHint(settings, env),
      'server-unreachable': options.proxy === undefined ? proxyHint(addresses, env) : undefined,
    },
  };
}

function requireAddresses(settings: RunSettings, { env, needsAddress }: ClusterAccessInput, warn: Warn): string[] {
  const { name, addresses } = addressesOf(settings, env);
  if (needsAddress === true) requireOneServer(name, env);
  if (overridesFile(settings)) {
    const conflict = `BAO_ADDR names another server than ${settings.config ?? ''}`;
    const hint = 'Unset BAO_ADDR to use the address in the file, or name the server with --address.';
    if (needsAddress === true) throw new Failure('config', conflict, { hint });
    warn(`${conflict}, and takes precedence. ${hint}`);
  }
  if (addresses.length > 0) return addresses.map((address) => serverAddress(address, name));
  if (needsAddress === true) throw missingSetting('address');
  warn(`neither --address nor BAO_ADDR is set: using ${DEFAULT_ADDRESS}, as bao does`);
  return [DEFAULT_ADDRESS];
}

/**
 * Refuses an agent that replaces another address: it may lead to a different cluster than the user has chosen.
 * @param used name of the flag or variable with the addresses
 */
function requireOneServer(used: Words, env: NodeJS.ProcessEnv): void {
  const agent = variableIn(env, 'AGENT_ADDR');
  const address = variableIn(env, 'ADDR');
  if (agent?.name !== used || address === undefined || address.value === agent.value) return;
  throw new Failure('config', `${address.name} and ${agent.name} are both set, and may lead to different clusters`, {
    hint: `Unset ${agent.name} to use the server in ${address.name}.`,
  });
}

/**
 * A warning if `VAULT_ADDR` names another server than the settings, since a user of `vault` may expect it to choose the
 * server. It is no error, since it may be the address of a seal.
 */
function overriddenByFile({ address = [], config }: Settings, env: NodeJS.ProcessEnv): string[] {
  const variable = variableIn(env, 'ADDR');
  if (config === undefined || address.length === 0 || variable?.name !== 'VAULT_ADDR') return [];
  if (address.map(withoutLastSlash).includes(withoutLastSlash(variable.value))) return [];
  return [`VAULT_ADDR names another server, and is not obeyed: --address and ${config} take precedence`];
}

/**
 * A warning if a proxy is used without TLS. An agent or server that is mistaken for an HTTP proxy ignores the address,
 * and responds for its own cluster.
 */
function unverifiedRoute(addresses: readonly string[], { proxy }: ClientOptions): string[] {
  if (proxy === undefined || !addresses.some((address) => address.startsWith('http:'))) return [];
  return [`the proxy ${new URL(proxy).origin} decides which server is reached: without TLS, that is not verified`];
}

/**
 * The environment without the `VAULT_` variables of another server's connection, and a warning for each. Settings with
 * an address and a login of their own must not get the certificate or proxy of another server, such as that of a seal.
 */
function withoutOtherServer(
  settings: Settings,
  env: NodeJS.ProcessEnv,
): { readonly env: NodeJS.ProcessEnv; readonly others: readonly string[] } {
  const { address = [] } = settings;
  const isOther =
    address.length > 0 && !['', ...address.map(withoutLastSlash)].includes(withoutLastSlash(env.VAULT_ADDR));
  if (!isOther || !hasOwnLogin(settings, env)) return { env, others: [] };
  const names = OF_THE_CONNECTION.map((name) => `VAULT_${name}`).filter((name) => env[name]);
  return {
    env: { ...env, ...Object.fromEntries(names.map((name) => [name, undefined])) },
    others: names.map((name) => `${name} is not obeyed: VAULT_ADDR names another server`),
  };
}

/** A line for each variable that has no effect with these settings. */
function unusedIn(settings: Settings, env: NodeJS.ProcessEnv, { obeysNamespace }: ClusterAccessInput): string[] {
  const agent = variableIn(env, 'AGENT_ADDR');
  const namespace = variableIn(env, 'NAMESPACE');
  const given = hasOwnLogin(settings, env) ? 'an address and a login are given' : '--address is given';
  return [
    ...(agent && agent.name !== addressesOf(settings, env).name ? [`${agent.name} is not obeyed: ${given}`] : []),
    ...(namespace && obeysNamespace !== true && !/^\/*(root)?\/*$/.test(namespace.value)
      ? [`${namespace.name} is not obeyed: a snapshot has all namespaces, and the login is in the root namespace`]
      : []),
  ];
}

function overrideHint(settings: Settings, env: NodeJS.ProcessEnv): string | undefined {
  const { config } = settings;
  return config !== undefined && isFromVariable(settings, env)
    ? `BAO_ADDR overrides any address in ${config}.`
    : undefined;
}

function proxyHint(addresses: readonly string[], env: NodeJS.ProcessEnv): string | undefined {
  const variable = addresses.some((address) => address.startsWith('https:')) ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const name = [variable, variable.toLowerCase()].find((each) => env[each]);
  return name && `${name} applies only to the store: if OpenBao is behind a proxy, set BAO_PROXY_ADDR.`;
}

/**
 * The certificates in the store's `caCert`. Without a CA of its own, OpenBao may have a certificate from that CA: one
 * company CA often signs both.
 */
function storeCas({ credentialsDir }: Settings): string[] {
  try {
    const pem = credentialsDir === undefined ? undefined : readSecretFolder(credentialsDir)['caCert'];
    return pem ? readCertificates(pem, 'caCert') : [];
  } catch {
    return []; // Opening the store reports it.
  }
}
