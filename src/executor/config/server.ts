import { SETTINGS, type Settings } from '../../api/settings.ts';
import { readCertificates } from '../../base/certificates.ts';
import { Failure } from '../../base/failure.ts';
import { readText } from '../../base/given-text.ts';
import { urlProblem, withoutPassword, withPlainScheme } from '../../base/urls.ts';
import type { Credentials } from '../../openbao/login.ts';
import type { ClusterAccess } from '../../openbao/node.ts';
import { missingSetting, requireSetting } from './settings.ts';
import { readNamedFile } from '../../base/named-file.ts';
import { readSecretFolder } from './secret-folder.ts';

const REQUEST_TIMEOUT = 10_000;

/** How the OpenBao servers are reached. */
export function clusterAccess(settings: Settings): ClusterAccess {
  const addresses = requireSetting(settings, 'address').map(serverUrl);
  const { caFile } = settings;
  return {
    addresses,
    timeout: REQUEST_TIMEOUT,
    ...(caFile === undefined ? storeCas(settings) : { ca: authoritiesIn(caFile) }),
  };
}

/** Without a CA of its own, OpenBao may have a certificate from the store's `caCert`: one company CA often signs both. */
function storeCas({ credentialsDir }: Settings): Pick<ClusterAccess, 'extraCas'> {
  try {
    const pem = credentialsDir === undefined ? undefined : readSecretFolder(credentialsDir)['caCert'];
    return pem ? { extraCas: readCertificates(pem, 'caCert') } : {};
  } catch {
    return {}; // Opening the store reports it.
  }
}

function serverUrl(given: string): string {
  const problem = urlProblem(given) ?? (/\/\/[^/]+\/*$/.test(given) ? undefined : 'has a path');
  if (problem === undefined) return withPlainScheme(given);
  throw new Failure('config', `--address: "${withoutPassword(given)}" ${problem}`, {
    hint: 'Write it like https://openbao-0.openbao:8200, with commas between several.',
  });
}

function authoritiesIn(file: string): string {
  return readCertificates(readNamedFile(file, '--ca-file', 'pem'), `--ca-file: ${file}`).join('');
}

/**
 * What to log in to OpenBao with. Read again for every login, since Kubernetes replaces projected tokens while a pod runs.
 * The token in BAO_TOKEN counts only where no other login is given.
 */
export function loginCredentials(settings: Settings, env: NodeJS.ProcessEnv): Credentials {
  const { jwtRole, tokenFile, roleIdFile } = settings;
  const logins = {
    '--jwt-role': jwtRole,
    '--token-file': tokenFile,
    '--role-id-file': roleIdFile,
    BAO_ROLE_ID: env.BAO_ROLE_ID || undefined,
  };
  const given = Object.entries(logins).flatMap(([name, value]) => (value === undefined ? [] : [name]));
  if (given.length > 1) {
    throw new Failure('config', `${given.join(' and ')} are both given`, { hint: 'Remove one of them.' });
  }
  if (jwtRole !== undefined) return jwtCredentials(settings, jwtRole);
  const roleId = secretOf('roleIdFile', 'BAO_ROLE_ID', settings, env);
  const secretId = secretOf('secretIdFile', 'BAO_SECRET_ID', settings, env);
  if (roleId !== undefined) {
    const mount = settings.appRoleMount ?? SETTINGS.appRoleMount.default;
    return { kind: 'approle', mount, roleId, ...(secretId !== undefined && { secretId }) };
  }
  const token = secretOf('tokenFile', 'BAO_TOKEN', settings, env);
  if (token !== undefined) return { kind: 'token', token };
  if (secretId !== undefined) throw missingSetting('roleIdFile');
  throw new Failure('config', 'no login for OpenBao is configured', {
    hint:
      'Set --jwt-role (spec.backup.jwtAuthRole), --role-id-file (spec.backup.appRoleSecretRef), --token-file ' +
      '(spec.backup.tokenSecretRef), or BAO_TOKEN.',
  });
}

function jwtCredentials({ jwtFile, jwtMount }: Settings, role: string): Credentials {
  const jwt = readNamedFile(jwtFile ?? SETTINGS.jwtFile.default, '--jwt-file', 'line');
  return { kind: 'jwt', role, jwt, mount: jwtMount ?? SETTINGS.jwtMount.default };
}

/** A secret from the file that a setting names, else from a variable that contains it; undefined if there is neither. */
function secretOf(
  name: 'tokenFile' | 'roleIdFile' | 'secretIdFile',
  variable: string,
  settings: Settings,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const file = settings[name];
  if (file !== undefined) return readNamedFile(file, `--${SETTINGS[name].flag}`, 'line');
  return readText(Buffer.from(env[variable] ?? ''), variable, 'line') || undefined;
}
