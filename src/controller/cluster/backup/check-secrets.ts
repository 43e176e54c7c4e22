import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { loginKeysIn, PROVIDER_KEYS } from '../../../api/credentials.ts';
import { textIn } from '../../../kube/secret-value.ts';
import { isLoginTried } from '../../../model/backup/login.ts';
import type { ReadContext } from '../../model/context.ts';

type Target = BackupSpec['target'];

/** The Secrets of backups as they are now. */
export interface SecretsCheck {
  /** What is wrong with one of them, naming the field that refers to it; undefined when all is well. */
  readonly problem: string | undefined;
  /** Changes when the credentials of the store do, or those that a Job tries at OpenBao. */
  readonly version: string;
}

/** Checks that the Secrets that backups refer to exist and have the keys that are needed. They are never watched. */
export async function checkSecrets(
  ctx: ReadContext,
  { target, tokenSecretRef, appRoleSecretRef }: BackupSpec,
): Promise<SecretsCheck> {
  const needs =
    (...wanted: readonly string[]) =>
    (keys: readonly string[] | undefined) =>
      lacks(wanted, keys);
  const store = await check(ctx, 'backup.target.credentialsSecretRef', target.credentialsSecretRef, (keys) =>
    credentialsProblem(target, keys),
  );
  const server = [
    await check(ctx, 'backup.tokenSecretRef', tokenSecretRef, needs('token')),
    await check(ctx, 'backup.appRoleSecretRef', appRoleSecretRef, needs('roleId', 'secretId')),
    await check(ctx, 'external.caSecretRef', ctx.spec.external?.caSecretRef, needs('ca.crt')),
  ];
  const seen = isLoginTried(ctx.spec) ? [store, ...server] : [store];
  return {
    problem: [store, ...server].find(({ problem: problem }) => problem !== undefined)?.problem,
    version: seen
      .map(({ version }) => version)
      .filter(Boolean)
      .join(),
  };
}

/** Checks one of them. */
async function check(
  { secrets }: ReadContext,
  field: string,
  ref: { readonly name: string } | undefined,
  troubleWith: (keys: readonly string[] | undefined) => string | undefined,
): Promise<SecretsCheck> {
  if (ref === undefined) return { problem: undefined, version: '' };
  const secret = await secrets.get(ref.name);
  const problem = troubleWith(
    secret && Object.keys(secret.data ?? {}).filter((key) => textIn(secret, key) !== undefined),
  );
  return {
    problem: problem && `spec.${field}: Secret ${ref.name} ${problem}`,
    version: secret?.metadata.resourceVersion ?? '',
  };
}

/**
 * What is wrong with the credentials of a store, after "the Secret x"; undefined when they will do. Without any key that
 * logs in, the identity of the pod does.
 * @param keys of the Secret; undefined when there is none
 */
export function credentialsProblem(target: Target, keys: readonly string[] | undefined): string | undefined {
  const { logins, exclusive = [] } = PROVIDER_KEYS[target.provider];
  const choice = logins.map((login) => login.join(' and ')).join(', or ');
  if (keys === undefined) return lacks([], keys, choice);
  const given = loginKeysIn(target.provider, keys);
  if (given.length === 0) return undefined;
  if (target.roleArn !== undefined) {
    return `has ${given.join(', ')}, which cannot be combined with target.roleArn. Remove one of them`;
  }
  if (exclusive.length > 0 && isIn(given, exclusive)) {
    return `has both ${exclusive.join(' and ')}. Keep one of them`;
  }
  if (logins.some((login) => isIn(given, login))) return undefined;
  const begun = logins.find((login) => login.some((key) => given.includes(key)));
  return lacks(begun ?? logins[0] ?? [], given, choice);
}

function isIn(keys: readonly string[], set: readonly string[]): boolean {
  return set.every((key) => keys.includes(key));
}

function lacks(
  wanted: readonly string[],
  keys: readonly string[] | undefined,
  all = wanted.join(' and '),
): string | undefined {
  if (keys === undefined) return `does not exist. Create it with ${all}`;
  const missing = wanted.filter((key) => !keys.includes(key));
  if (missing.length === 0) return undefined;
  const has = keys.length === 0 ? 'nothing' : keys.join(', ');
  return `lacks the key ${missing.join(' and ')} (it has ${has}). It needs ${all}`;
}
