import { list } from '../../api/setting-parsers.ts';
import type { Settings } from '../../api/settings.ts';
import { flag, type Words } from '../../base/words.ts';
import { variableIn } from '../../openbao/environment/variables.ts';
import type { RunSettings } from './settings.ts';

/** Addresses as they were given, and the setting or variable that has them. */
export interface GivenAddresses {
  readonly name: Words;
  readonly addresses: readonly string[];
}

/**
 * The addresses of the servers; none if nothing names them. As for `bao`, an agent replaces `BAO_ADDR`, unless a login
 * is given too. It never replaces the address of a flag or of the configuration file: it may lead to another cluster.
 */
export function addressesOf(settings: RunSettings, env: NodeJS.ProcessEnv): GivenAddresses {
  const { address } = settings;
  const agent = mustUseGivenAddress(settings, env) ? undefined : variableIn(env, 'AGENT_ADDR');
  const variable = agent ?? (address === undefined ? variableIn(env, 'ADDR') : undefined);
  if (variable === undefined) return { name: flag('address'), addresses: address ?? [] };
  return { name: variable.name, addresses: list(variable.value) };
}

function mustUseGivenAddress(settings: RunSettings, env: NodeJS.ProcessEnv): boolean {
  if (settings.address === undefined) return false;
  return settings.namedAddress !== undefined || !isFromVariable(settings, env) || hasOwnLogin(settings, env);
}

/** Whether `BAO_ADDR` replaces the addresses of the configuration file with one that the file does not have. */
export function overridesFile({ address = [], namedAddress }: RunSettings): boolean {
  const named = namedAddress?.map(withoutLastSlash);
  return named !== undefined && address.some((each) => !named.includes(withoutLastSlash(each)));
}

/** An address in the form in which addresses are compared. */
export function withoutLastSlash(url = ''): string {
  return url.replace(/\/+$/, '');
}

/** Whether the address of the settings is that of `BAO_ADDR`. */
export function isFromVariable({ address }: Settings, env: NodeJS.ProcessEnv): boolean {
  return address?.join() === list(env.BAO_ADDR ?? '').join();
}

/** Whether a login is given by a setting or a `BAO_` variable, and not merely found. */
export function hasOwnLogin(settings: Settings, env: NodeJS.ProcessEnv): boolean {
  const { jwtRole, tokenFile, roleIdFile, certRole } = settings;
  return [jwtRole, tokenFile, roleIdFile, certRole, env.BAO_ROLE_ID, env.BAO_TOKEN].some(Boolean);
}
