import { SERVER_ENV } from '../../api/sandbox.ts';
import type { Settings } from '../../api/settings.ts';
import { type Seal, variablesOf } from '../../sandbox/seal-configuration.ts';
import { withoutLastSlash } from './server-addresses.ts';

/**
 * Variables that clouds give to a pod with a workload identity, and those that lead through a proxy. A seal needs them
 * as the store does.
 */
const SHARED = [
  /^AWS_(ROLE_ARN|WEB_IDENTITY_TOKEN_FILE|(DEFAULT_)?REGION|STS_REGIONAL_ENDPOINTS|CONTAINER_\w+)$/,
  /^AZURE_(CLIENT_ID|TENANT_ID|FEDERATED_TOKEN_FILE|AUTHORITY_HOST)$/,
  /^ALIBABA_CLOUD_(ROLE_ARN|OIDC_\w+)$/,
  /^GOOGLE_APPLICATION_CREDENTIALS$/,
  /^(HTTPS?|NO)_PROXY$/i,
];

/** Variables with which Vault goes on reading data that it is about to drop, such as policies with a repeated field. */
const OF_OLD_DATA = /^VAULT_ALLOW_PENDING_REMOVAL_\w+$/;

/** Variables that only a seal reads, and the CAs of the system. */
const OF_SEALS = [
  /^(BAO|VAULT)_(\w+_SEAL|AZUREKEYVAULT|OCIKMS|KMIP|HSM)_\w+$/,
  /^(\w+KMS|AZUREKEYVAULT|TRANSIT)_WRAPPER_\w+$/,
  /^(AWS_KMS_ENDPOINT|GOOGLE_(PROJECT|REGION)|AZURE_(ENVIRONMENT|AD_RESOURCE)|SOFTHSM2_CONF|SSL_CERT_(FILE|DIR))$/,
];

/** For each seal of a cloud: the variables with its login, and the provider of the store that reads them too. */
const CLOUDS: Readonly<Record<string, { readonly login: RegExp; readonly provider?: string }>> = {
  awskms: { login: /^(AWS_\w+|HOME)$/, provider: 's3' },
  gcpckms: { login: /^(GOOGLE_\w+|HOME)$/, provider: 'gcs' },
  azurekeyvault: { login: /^(AZURE_\w+|HOME)$/, provider: 'azure' },
  alicloudkms: { login: /^((ALICLOUD|ALIBABA_CLOUD)_\w+|HOME)$/ },
  ocikms: { login: /^(OCI_\w+|HOME)$/ },
};

const TRANSIT_LOGIN = /^(BAO|VAULT)_(TOKEN|NAMESPACE|CACERT|CAPATH|CLIENT_CERT|CLIENT_KEY|TLS_SERVER_NAME)$/;

/**
 * The variables of a sandbox: those that its seal would read on a server, unless they belong to the store or to the
 * live cluster. The prefix {@link SERVER_ENV} passes any other.
 */
export function sandboxEnvironment(
  settings: Settings,
  env: NodeJS.ProcessEnv,
  seal: Seal | undefined,
): Record<string, string> {
  // A Job gets the variables of its seal with the prefix.
  const isOfSeal = seal === undefined || settings.jobName !== undefined ? () => false : readBy(seal, settings, env);
  const all = Object.entries(env).map(([name, value = '']) => [name, value] as const);
  return Object.fromEntries([
    ...all.filter(([name]) => [...SHARED, OF_OLD_DATA].some((each) => each.test(name)) || isOfSeal(name)),
    ...all.flatMap(([name, value]) =>
      name.startsWith(SERVER_ENV) ? [[name.slice(SERVER_ENV.length), value] as const] : [],
    ),
  ]);
}

function readBy(seal: Seal, settings: Settings, env: NodeJS.ProcessEnv): (name: string) => boolean {
  const cloud = CLOUDS[seal.type];
  const patterns = [
    ...OF_SEALS,
    ...(cloud === undefined || usesStore(settings, cloud.provider) ? [] : [cloud.login]),
    ...(seal.type === 'transit' && isLoginOf(seal, settings, env) ? [TRANSIT_LOGIN] : []),
  ];
  const named = variablesOf(seal);
  return (name) => named.includes(name) || patterns.some((pattern) => pattern.test(name));
}

function usesStore({ bucket, azureContainer, provider = 's3' }: Settings, wanted: string | undefined): boolean {
  return (bucket ?? azureContainer) !== undefined && provider === wanted;
}

/**
 * Whether the token in the environment is the login to this transit seal. A token that comes with the address of
 * another server is the login to the live cluster, and must not be sent to the seal.
 */
function isLoginOf({ options }: Seal, settings: Settings, env: NodeJS.ProcessEnv): boolean {
  const prefixed = [`${SERVER_ENV}BAO_TOKEN`, `${SERVER_ENV}VAULT_TOKEN`];
  if (options.token !== undefined || prefixed.some((name) => env[name])) return false;
  const plain = (address: unknown): string => withoutLastSlash(String(address));
  return [settings.address, env.BAO_ADDR, env.VAULT_ADDR, env.BAO_AGENT_ADDR, env.VAULT_AGENT_ADDR]
    .flat()
    .every((address) => !address || plain(address) === plain(options.address));
}
