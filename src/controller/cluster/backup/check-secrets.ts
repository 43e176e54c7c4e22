import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { UnusableSecret } from '../../../api/cluster/status.ts';
import { loginKeysIn, PROVIDER_KEYS } from '../../../api/credentials.ts';
import { textIn } from '../../../kube/secret-value.ts';
import type { ReadContext } from '../../model/context.ts';
import { isTriedByJob } from './restored-login.ts';

type Target = BackupSpec['target'];

/** The state of the Secrets that backups refer to. */
export interface SecretsCheck {
  /** What is wrong with the first of {@link unusable}, including the field that refers to it. */
  readonly problem: string | undefined;
  readonly unusable: readonly UnusableSecret[];
  /** Changes with the credentials of the store, and with those that a Job tries at OpenBao. */
  readonly version: string;
}

/** What is wrong with a Secret. */
interface Problem extends Pick<UnusableSecret, 'missingKeys'> {
  /** Continues "Secret x". */
  readonly message: string;
}

/** The keys of a Secret that have a value; undefined if it does not exist. */
type Keys = readonly string[] | undefined;

/** Checks that the Secrets that backups refer to exist and have the required keys. */
export async function checkSecrets(
  ctx: ReadContext,
  { target, tokenSecretRef, appRoleSecretRef }: BackupSpec,
): Promise<SecretsCheck> {
  const needs =
    (...required: readonly string[]) =>
    (keys: Keys) =>
      lacks(required, keys);
  const store = await checkSecret(ctx, 'spec.backup.target.credentialsSecretRef', target.credentialsSecretRef, (keys) =>
    credentialsProblem(target, keys),
  );
  const all = [
    store,
    await checkSecret(ctx, 'spec.backup.tokenSecretRef', tokenSecretRef, needs('token')),
    await checkSecret(ctx, 'spec.backup.appRoleSecretRef', appRoleSecretRef, needs('roleId', 'secretId')),
    await checkSecret(ctx, 'spec.external.caSecretRef', ctx.spec.external?.caSecretRef, needs('ca.crt')),
    await checkSecret(
      ctx,
      'spec.external.clientCertSecretRef',
      ctx.spec.external?.clientCertSecretRef,
      needs('tls.crt', 'tls.key'),
    ),
  ];
  const versions = (isTriedByJob(ctx) ? all : [store]).map(({ version }) => version);
  return {
    problem: all.find(({ problem }) => problem !== undefined)?.problem,
    unusable: all.flatMap(({ unusable }) => unusable),
    version: versions.filter(Boolean).join(),
  };
}

/** Checks the Secret that a field refers to. */
export async function checkSecret(
  { secrets }: ReadContext,
  field: string,
  ref: { readonly name: string } | undefined,
  problemOf: (keys: Keys) => Problem | undefined,
): Promise<SecretsCheck> {
  if (ref === undefined) return { problem: undefined, unusable: [], version: '' };
  const { name } = ref;
  const secret = await secrets.get(name);
  const version = secret?.metadata.resourceVersion ?? '';
  const problem = problemOf(
    secret && Object.keys(secret.data ?? {}).filter((key) => textIn(secret, key) !== undefined),
  );
  if (problem === undefined) return { problem, unusable: [], version };
  const { message, ...keys } = problem;
  return {
    problem: `${field}: Secret ${name} ${message}`,
    unusable: [{ field, name, exists: secret !== undefined, ...keys }],
    version,
  };
}

/** What is wrong with the credentials of a store. Without any key that logs in, the identity of the pod is used. */
export function credentialsProblem(target: Target, keys: Keys): Problem | undefined {
  const { logins, exclusive = [] } = PROVIDER_KEYS[target.provider];
  const [usual = []] = logins;
  const choice = logins.map((login) => login.join(' and ')).join(', or ');
  if (keys === undefined) return lacks(usual, keys, choice);
  const given = loginKeysIn(target.provider, keys);
  if (given.length === 0) return undefined;
  if (target.roleArn !== undefined) {
    return {
      message: `has ${given.join(', ')}, which cannot be combined with target.roleArn. Remove one of them`,
    };
  }
  if (exclusive.length > 0 && hasAll(given, exclusive)) {
    return { message: `has both ${exclusive.join(' and ')}. Keep one of them` };
  }
  if (logins.some((login) => hasAll(given, login))) return undefined;
  const partial = logins.find((login) => login.some((key) => given.includes(key)));
  return lacks(partial ?? usual, given, choice);
}

function hasAll(keys: readonly string[], required: readonly string[]): boolean {
  return required.every((key) => keys.includes(key));
}

function lacks(required: readonly string[], keys: Keys, all = required.join(' and ')): Problem | undefined {
  if (keys === undefined) return { message: `does not exist. Create it with ${all}`, missingKeys: [...required] };
  const missingKeys = required.filter((key) => !keys.includes(key));
  if (missingKeys.length === 0) return undefined;
  const has = keys.length === 0 ? 'nothing' : keys.join(', ');
  return {
    message: `lacks the key ${missingKeys.join(' and ')} (it has ${has}). It needs ${all}`,
    missingKeys,
  };
}
