import { baoVariable } from '../../base/environment.ts';
import { Failure } from '../../base/failure.ts';

/** A variable of `bao` that has a value. */
export interface Variable {
  /** As the user has set it: with `BAO_` or with `VAULT_`. */
  readonly name: string;
  readonly value: string;
}

/** `BAO_<name>` or `VAULT_<name>`, whichever `bao` would read. */
export function variableIn(env: NodeJS.ProcessEnv, name: string): Variable | undefined {
  const value = baoVariable(env, name);
  if (value === undefined) return undefined;
  return { name: `${env[`BAO_${name}`] === undefined ? 'VAULT' : 'BAO'}_${name}`, value };
}

/**
 * Whether a switch is on, in the spellings of Go.
 * @throws {Failure} `config` for any other text
 */
export function isOn(variable: Variable | undefined): boolean {
  if (variable === undefined || /^(0|f|F|false|FALSE|False)$/.test(variable.value)) return false;
  if (/^(1|t|T|true|TRUE|True)$/.test(variable.value)) return true;
  throw new Failure('config', `${variable.name}: "${variable.value}" is neither true nor false`);
}

/** Variables that change how a server is reached, or who the client is. */
export const OF_THE_CONNECTION = [
  'CLIENT_CERT',
  'CLIENT_KEY',
  'CLIENT_CERT_BYTES',
  'CLIENT_KEY_BYTES',
  'TLS_SERVER_NAME',
  'SKIP_VERIFY',
  'PROXY_ADDR',
  'HTTP_PROXY',
  'HEADERS',
] as const;

const OBEYED = [
  ...OF_THE_CONNECTION,
  ...['ADDR', 'AGENT_ADDR', 'CACERT', 'CACERT_BYTES', 'CAPATH'],
  ...['TOKEN', 'TOKEN_PATH', 'CONFIG_PATH', 'NAMESPACE'],
];

/** The other variables of the clients of `bao` and `vault`, with what applies instead. */
const NOT_OBEYED: Readonly<Record<string, string>> = {
  CLIENT_TIMEOUT: 'requests have fixed timeouts, and a snapshot has its time budget',
  MAX_RETRIES: 'the number of attempts is fixed',
  RATE_LIMIT: 'a request is repeated when the server limits the rate',
  SRV_LOOKUP: 'give the address with its port',
  WRAP_TTL: 'responses are never wrapped',
  MFA: 'use a login without a second factor',
  DISABLE_REDIRECTS: 'redirects are never followed',
};

/** A line for each variable that `bao` or `vault` would obey and we do not. It never shows a value. */
export function unobeyedIn(env: NodeJS.ProcessEnv): string[] {
  const overridden = OBEYED.flatMap((name) => {
    const bao = env[`BAO_${name}`];
    const vault = env[`VAULT_${name}`];
    if (bao === undefined || !vault || bao === vault) return [];
    const why = bao === '' ? 'is set, though empty' : 'has another value';
    return [`VAULT_${name} is not obeyed: BAO_${name} ${why}, and takes precedence as it does for bao`];
  });
  const unsupported = Object.entries(NOT_OBEYED).flatMap(([name, instead]) =>
    [`BAO_${name}`, `VAULT_${name}`].filter((each) => env[each]).map((each) => `${each} is not obeyed: ${instead}`),
  );
  return [...overridden, ...unsupported];
}
