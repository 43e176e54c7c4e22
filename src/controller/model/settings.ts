import { audienceIn } from '../../api/audience.ts';
import { type ClusterSpec, DEFAULT_OPENBAO_VERSION } from '../../api/cluster/spec.ts';
import { requireVariable } from '../../base/environment.ts';

/** The operator's settings. */
export interface OperatorSettings {
  /** Namespace of the operator itself. */
  readonly namespace: string;
  /** ServiceAccount whose token logs in to OpenBao; it may review tokens and nothing else. */
  readonly loginAccount: string;
  /** Image of backup Jobs, unless a cluster names one. */
  readonly executorImage: string;
  /** Image of OpenBao without its tag, unless a cluster names one. */
  readonly openbaoImage: string;
  /** Image of Vault without its tag, for rehearsals of external servers; undefined for the public one. */
  readonly vaultImage?: string | undefined;
  /** Version of OpenBao that a cluster runs when it names none: the default of the CRD. */
  readonly openbaoVersion: string;
  /** Digests of that image by version, where they are pinned. */
  readonly openbaoDigests: Readonly<Record<string, string>>;
  /** Names of Secrets to pull images with, unless a cluster names its own. */
  readonly imagePullSecrets: readonly string[];
  /** Audience of the tokens that backups log in with: OPENBAO_JWT_AUDIENCE. */
  readonly audience: string;
  /** `openshift` assigns the user and groups of pods, and refuses others. */
  readonly platform?: string | undefined;
  /** Whether the chart's admission policy verifies the user in a request for an emergency login. */
  readonly verifiesUsers?: boolean;
  /** The address of the API server as pods get it; undefined outside of a pod. */
  readonly kubernetesApi?: { readonly host: string; readonly port: number } | undefined;
}

/** Name of the lease for leader election, in the operator's namespace. */
export const LEASE = 'openbao-operator';

/**
 * The operator's settings from its environment, as the chart sets it.
 * @throws {Failure} `config`, naming the variable that is missing
 */
export function operatorSettings(env: NodeJS.ProcessEnv): OperatorSettings {
  const need = (name: string): string => requireVariable(env, name);
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = env;
  return {
    namespace: need('POD_NAMESPACE'),
    loginAccount: need('OPERATOR_LOGIN_ACCOUNT'),
    executorImage: need('OPERATOR_EXECUTOR_IMAGE'),
    openbaoImage: env.OPERATOR_OPENBAO_IMAGE ?? 'openbao/openbao',
    vaultImage: env.OPERATOR_VAULT_IMAGE,
    openbaoVersion: env.OPERATOR_OPENBAO_VERSION || DEFAULT_OPENBAO_VERSION,
    openbaoDigests: Object.fromEntries(
      namesIn(env.OPERATOR_OPENBAO_DIGESTS).map((pin) => pin.split('@') as [string, string]),
    ),
    imagePullSecrets: namesIn(env.OPERATOR_IMAGE_PULL_SECRETS),
    audience: audienceIn(env),
    platform: env.OPERATOR_PLATFORM,
    verifiesUsers: env.OPERATOR_VERIFIES_USERS === 'true',
    kubernetesApi: host === undefined ? undefined : { host, port: Number(port) },
  };
}

/** The image of a version of OpenBao, by its digest where that is known. */
export function imageOf(version: string, { openbaoImage, openbaoDigests }: OperatorSettings): string {
  const digest = openbaoDigests[version];
  return `${openbaoImage}:${version}${digest === undefined ? '' : `@${digest}`}`;
}

/** The image of OpenBao that a cluster asks for. */
export function wantedImage({ image, version }: ClusterSpec, settings: OperatorSettings): string {
  return image ?? imageOf(version, settings);
}

/** A spec with the pull secrets of the operator where it names none. */
export function withPullSecrets(spec: ClusterSpec, { imagePullSecrets }: OperatorSettings): ClusterSpec {
  return { ...spec, imagePullSecrets: spec.imagePullSecrets ?? imagePullSecrets.map((name) => ({ name })) };
}

/** The namespaces to watch; undefined for all. */
export function watchedNamespaces(env: NodeJS.ProcessEnv): readonly string[] | undefined {
  const names = namesIn(env.WATCH_NAMESPACES);
  return names.length === 0 ? undefined : names;
}

const namesIn = (list = ''): string[] => list.split(',').filter((name) => name !== '');
