import { SETTINGS, type Settings } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { readText } from '../../base/given-text.ts';
import { readNamedFile } from '../../base/named-file.ts';
import { flag, joinWords, words } from '../../base/words.ts';
import { DEFAULT_ADDRESS } from '../../openbao/environment/address.ts';
import { plainToken, tokenIn } from '../../openbao/environment/saved-token.ts';
import { variableIn } from '../../openbao/environment/variables.ts';
import type { Credentials } from '../../openbao/login.ts';
import { noLogin } from '../../openbao/token.ts';
import { addressesOf } from './server-addresses.ts';
import { missingSetting } from './settings.ts';

/**
 * What to log in to OpenBao with. Read again for every login, since Kubernetes replaces projected tokens while a pod
 * runs. The token that `bao` would use counts only where no other login is given. Without that either, an agent may add
 * its own.
 */
export function loginCredentials(settings: Settings, env: NodeJS.ProcessEnv): Credentials {
  requireOneLogin(settings, env);
  const { jwtRole, certRole, tokenFile } = settings;
  if (jwtRole !== undefined) return jwtCredentials(settings, jwtRole);
  if (certRole !== undefined) return certCredentials(settings, env, certRole);
  if (tokenFile !== undefined) {
    const token = plainToken(
      readNamedFile(tokenFile, flag('token-file'), 'line'),
      words`${flag('token-file')}: ${tokenFile}`,
    );
    return { kind: 'token', token, isReplaceable: true };
  }
  return appRoleCredentials(settings, env) ?? foundToken(settings, env);
}

/**
 * Checks the settings of the login, before any slow work.
 * @throws {Failure} `config`, as {@link loginCredentials}
 */
export function requireLoginSettings(settings: Settings, env: NodeJS.ProcessEnv): void {
  loginCredentials(settings, env);
}

function requireOneLogin({ jwtRole, tokenFile, roleIdFile, certRole }: Settings, env: NodeJS.ProcessEnv): void {
  const logins = [
    [flag('jwt-role'), jwtRole],
    [flag('token-file'), tokenFile],
    [flag('role-id-file'), roleIdFile],
    [flag('cert-role'), certRole],
    ['BAO_ROLE_ID', env.BAO_ROLE_ID || undefined],
  ] as const;
  const given = logins.flatMap(([name, value]) => (value === undefined ? [] : [name]));
  if (given.length > 1) {
    throw new Failure('config', words`${joinWords(given, ' and ')} are both given`, {
      hint: 'Remove one of them.',
    });
  }
}

function jwtCredentials({ jwtFile, jwtMount }: Settings, role: string): Credentials {
  const jwt = readNamedFile(jwtFile ?? SETTINGS.jwtFile.default, flag('jwt-file'), 'line');
  return { kind: 'jwt', role, jwt, mount: jwtMount ?? SETTINGS.jwtMount.default };
}

function certCredentials({ clientCert, certMount }: Settings, env: NodeJS.ProcessEnv, role: string): Credentials {
  const certificate = clientCert ?? variableIn(env, 'CLIENT_CERT') ?? variableIn(env, 'CLIENT_CERT_BYTES');
  if (certificate === undefined) throw missingSetting('clientCert');
  return { kind: 'cert', role, mount: certMount ?? SETTINGS.certMount.default };
}

function appRoleCredentials(settings: Settings, env: NodeJS.ProcessEnv): Credentials | undefined {
  const roleId = secretOf('roleIdFile', 'BAO_ROLE_ID', settings, env);
  const secretId = secretOf('secretIdFile', 'BAO_SECRET_ID', settings, env);
  if (roleId !== undefined) {
    const mount = settings.appRoleMount ?? SETTINGS.appRoleMount.default;
    return { kind: 'approle', mount, roleId, ...(secretId !== undefined && { secretId }) };
  }
  // Half an AppRole must not fall back to whatever token is saved.
  if (secretId !== undefined && !env.BAO_TOKEN) throw missingSetting('roleIdFile');
  return undefined;
}

function foundToken(settings: Settings, env: NodeJS.ProcessEnv): Credentials {
  const [address] = addressesOf(settings, env).addresses;
  const found = tokenIn(env, address ?? DEFAULT_ADDRESS);
  if (found === undefined && address === undefined) throw noLogin();
  if (found === undefined) return { kind: 'token', token: '' };
  return { kind: 'token', token: found.value, ...(found.name !== 'BAO_TOKEN' && { source: found.name }) };
}

/**
 * A secret from the file that a setting names, else from a variable that contains it; undefined if there is neither.
 */
function secretOf(
  name: 'roleIdFile' | 'secretIdFile',
  variable: string,
  settings: Settings,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const file = settings[name];
  if (file !== undefined) return readNamedFile(file, flag(SETTINGS[name].flag), 'line');
  return readText(Buffer.from(env[variable] ?? ''), variable, 'line') || undefined;
}
