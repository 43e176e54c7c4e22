import { type BackupSpec, backupTimeout } from '../../api/cluster/backup.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { AWS_TOKEN_FILE, type GivenSetting } from '../../api/cluster/variables.ts';
import { PERMIT, PERMIT_VARIABLES } from '../../api/permit.ts';
import { retentionSettings } from '../../api/retention-settings.ts';
import { forOwnVersion, OWN_VERSION } from '../../api/same-version.ts';
import { type SettingName, SETTINGS } from '../../api/settings.ts';
import { settingsFrom } from '../../api/target-settings.ts';
import { parseDuration } from '../../base/units.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import { OPERATOR_VERSION } from '../../health/other-version.ts';
import type { Job } from '../../kube/kinds.ts';
import { caSecretOf, type ClusterNames, type Component, labelsOf, serverAddresses } from '../../model/names.ts';
import { backupResources } from './job-resources.ts';
import { podSecurity } from './security-context.ts';

type JobSpec = NonNullable<Job['spec']>;
type PodSpec = NonNullable<JobSpec['template']['spec']>;
type Volume = NonNullable<PodSpec['volumes']>[number];
type Container = PodSpec['containers'][number];
type Env = NonNullable<Container['env']>[number];

/** The input for an executor pod. */
export interface ExecutorInput {
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
  readonly backup: BackupSpec;
  readonly image: string;
  /** Audience of the projected token: OPENBAO_JWT_AUDIENCE of the operator. */
  readonly audience: string;
  /** Size of the latest backup, as far as it is known. */
  readonly bytes?: number | undefined;
  /** UID of the OpenBaoCluster. */
  readonly origin?: string;
  /** Key of a backup that the user has accepted despite a suspected data loss. */
  readonly accepted?: string | undefined;
  /** Whether the restore goes into the cluster's own servers. */
  readonly takesOver?: true;
  /** ServiceAccount of the pod; that of the cluster's backups when left out. */
  readonly account?: string;
  /** Whether the pod needs no OpenBao: it then gets neither its addresses nor a login. */
  readonly isOffline?: boolean;
  /** The component label of the pod, which selects its network policy; `backup` by default. */
  readonly component?: Component;
  /**
   * Whether the pod replaces or deletes data. It then waits for the operator's {@link PERMIT}, and an executor of
   * another minor version refuses its command.
   */
  readonly needsPermit?: boolean;
  /** The time that the Job gets beyond `backup.timeout`, for the size of its data. */
  readonly extraMs?: number;
  readonly extras?: PodExtras;
}

/**
 * What a pod needs beyond the executor's own settings. Lists are appended, and `resources` replace those of a backup.
 */
export type PodExtras = Pick<PodSpec, 'initContainers' | 'volumes'> &
  Pick<Container, 'resources' | 'env' | 'envFrom' | 'volumeMounts'>;

/** Time for a run to shut down and write its report after its own deadline. */
const SHUTDOWN_GRACE_MS = 60_000;

/** Where volumes are mounted, by their names. */
const FOLDERS = {
  ca: '/var/run/openbao/ca',
  client: '/var/run/openbao/client',
  credentials: '/var/run/openbao/credentials',
  token: '/var/run/openbao/token',
  approle: '/var/run/openbao/approle',
  jwt: '/var/run/secrets/tokens',
  aws: '/var/run/secrets/aws',
} as const;

/** Keeps autoscalers from evicting a run. `spec.backup.podAnnotations` can override it. */
const NOT_EVICTED = {
  'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
  'karpenter.sh/do-not-disrupt': 'true',
} as const;

const PERMIT_ENV: readonly Env[] = [
  { name: PERMIT_VARIABLES.own, valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } },
  {
    name: PERMIT_VARIABLES.permitted,
    valueFrom: { fieldRef: { fieldPath: `metadata.annotations['${PERMIT}']` } },
  },
];

/** A Job that runs the executor once, with these arguments. */
export function executorJob(input: ExecutorInput, ...args: readonly string[]): JobSpec {
  const { names, backup, component = 'backup', extraMs = 0 } = input;
  const seconds = Math.ceil(
    (parseDuration(backupTimeout(backup, input.bytes), 'spec.backup.timeout') + extraMs + SHUTDOWN_GRACE_MS) / 1_000,
  );
  return {
    backoffLimit: 0,
    // A pod that no node has room for must not block later runs. It may wait as long as it may run.
    activeDeadlineSeconds: 2 * seconds,
    // A drained node does not fail the backup: it is retried on another one.
    podFailurePolicy: {
      rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
    },
    template: {
      metadata: podMetadata(backup, {
        labels: labelsOf(names.cluster, component),
        annotations: { ...membersFor(input), [OPERATOR_VERSION]: OWN_VERSION },
      }),
      spec: {
        ...podSpec(input, args),
        // A Job's own deadline deletes the pod, and its report with it: this one comes first.
        activeDeadlineSeconds: seconds,
      },
    },
  };
}

/** Labels and annotations of the pod of a Job: those of the user beside ours. */
export function podMetadata(
  backup: Pick<BackupSpec, 'podLabels' | 'podAnnotations'> | undefined,
  ours: { readonly labels: Record<string, string>; readonly annotations?: Record<string, string> },
): JobSpec['template']['metadata'] {
  return {
    labels: { ...backup?.podLabels, ...ours.labels },
    annotations: { ...NOT_EVICTED, ...backup?.podAnnotations, ...ours.annotations },
  };
}

/** Where the pod of a Job runs: as set in `spec.backup`, or else like the members. Images are for Linux only. */
export function placementOf(
  spec: ClusterSpec,
  backup: Pick<BackupSpec, 'tolerations' | 'nodeSelector' | 'priorityClassName'> | undefined = spec.backup,
): Pick<PodSpec, 'tolerations' | 'nodeSelector' | 'priorityClassName'> {
  return {
    tolerations: backup?.tolerations ?? spec.tolerations,
    nodeSelector: { 'kubernetes.io/os': 'linux', ...(backup?.nodeSelector ?? spec.nodeSelector) },
    priorityClassName: backup?.priorityClassName,
  };
}

function podSpec(input: ExecutorInput, args: readonly string[]): PodSpec {
  const { names, spec, backup, account = names.backupAccount, extras = {} } = input;
  // Without a version, the executor takes a request for JSON for that of another plugin.
  const namesVersion = input.needsPermit === true || args.includes('--output=json');
  return {
    serviceAccountName: account,
    automountServiceAccountToken: false,
    restartPolicy: 'Never',
    schedulingGates: input.needsPermit === true ? [{ name: PERMIT }] : undefined,
    securityContext: podSecurity(spec),
    initContainers: extras.initContainers,
    containers: [executorContainer(input, namesVersion ? forOwnVersion(args) : args)],
    volumes: [...volumes(input), ...(extras.volumes ?? [])],
    ...placementOf(spec, backup),
    imagePullSecrets: spec.imagePullSecrets,
  };
}

function executorContainer(input: ExecutorInput, args: readonly string[]): Container {
  const { spec, backup, image, extras = {} } = input;
  const mounts = volumes(input).map(({ name }) => ({
    name,
    mountPath: FOLDERS[name as keyof typeof FOLDERS],
    readOnly: true,
  }));
  return {
    name: EXECUTOR,
    image,
    args,
    env: [...environment(input), ...(input.needsPermit === true ? PERMIT_ENV : []), ...(extras.env ?? [])],
    envFrom: extras.envFrom,
    resources: extras.resources ?? backupResources(spec, backup),
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    volumeMounts: [...mounts, ...(extras.volumeMounts ?? [])],
  };
}

function volumes({ names, spec, backup, audience, isOffline = false }: ExecutorInput): Volume[] {
  const { target } = backup;
  const ca = isOffline ? undefined : caSecretOf(names, spec);
  return [
    ...(ca === undefined
      ? []
      : [{ name: 'ca', secret: { secretName: ca, items: [{ key: 'ca.crt', path: 'ca.crt' }] } }]),
    ...(target.credentialsSecretRef === undefined ? [] : [secret('credentials', target.credentialsSecretRef.name)]),
    ...(isOffline ? [] : [loginVolume(backup, audience), ...clientVolumes(spec)]),
    ...(target.roleArn === undefined ? [] : [identity('aws', 'sts.amazonaws.com')]),
  ];
}

function clientVolumes({ external }: ClusterSpec): Volume[] {
  return external?.clientCertSecretRef ? [secret('client', external.clientCertSecretRef.name)] : [];
}

/** What pods log in to OpenBao with. */
function loginVolume({ tokenSecretRef, appRoleSecretRef }: BackupSpec, audience: string): Volume {
  if (tokenSecretRef !== undefined) return secret('token', tokenSecretRef.name);
  if (appRoleSecretRef !== undefined) return secret('approle', appRoleSecretRef.name);
  return identity('jwt', audience);
}

function secret(name: keyof typeof FOLDERS, secretName: string): Volume {
  return { name, secret: { secretName, defaultMode: 0o440 } };
}

/** A token of the pod's ServiceAccount, which Kubernetes renews. */
function identity(name: keyof typeof FOLDERS, audience: string): Volume {
  const serviceAccountToken = { path: 'openbao-token', audience, expirationSeconds: 3_600 };
  return { name, projected: { sources: [{ serviceAccountToken }] } };
}

/** Annotation of pods with the addresses of the servers. */
const MEMBERS = 'openbao.org/members';

/** The annotation with the servers' addresses. It can be updated before a suspended Job starts. */
export function membersFor({
  names,
  spec,
  isOffline = false,
}: Pick<ExecutorInput, 'names' | 'spec' | 'isOffline'>): Record<string, string> {
  return isOffline ? {} : { [MEMBERS]: serverAddresses(names, spec).join() };
}

/** A setting of the executor that the operator gives as a value. */
type Given = Exclude<GivenSetting, 'address' | 'jobName'>;

type Values = Partial<Record<Given, string | number | boolean | undefined>>;

/** How the executor reaches OpenBao, and logs in. */
function serverSettings({ names, spec, backup, isOffline }: ExecutorInput): Values {
  if (isOffline === true) return {};
  return {
    caFile: caSecretOf(names, spec) && `${FOLDERS.ca}/ca.crt`,
    ...externalTlsSettings(spec, backup),
    jwtRole: backup.jwtAuthRole,
    tokenFile: backup.tokenSecretRef && `${FOLDERS.token}/token`,
    jwtMount: backup.jwtAuthRole && backup.authPath,
    ...(backup.appRoleSecretRef && {
      roleIdFile: `${FOLDERS.approle}/roleId`,
      secretIdFile: `${FOLDERS.approle}/secretId`,
      appRoleMount: backup.authPath,
    }),
  };
}

/** The settings of the executor as variables: only what the user set, so that its own defaults stay in one place. */
function environment(input: ExecutorInput): Env[] {
  const { names, backup, origin, accepted, isOffline = false } = input;
  const { target, retention } = backup;
  const values: Values = {
    ...serverSettings(input),
    ...settingsFrom(target),
    credentialsDir: target.credentialsSecretRef && FOLDERS.credentials,
    namespace: names.namespace,
    cluster: names.cluster,
    origin,
    ...retentionSettings(retention),
    acceptedBackup: accepted,
    takeOver: input.takesOver,
    timeBudget: backupTimeout(backup, input.bytes),
    reportFile: '/dev/termination-log',
  };
  const given = Object.entries(values).filter(([, value]) => value !== undefined && value !== '');
  return [
    ...(target.roleArn === undefined ? [] : [{ name: AWS_TOKEN_FILE, value: `${FOLDERS.aws}/openbao-token` }]),
    ...given.map(([name, value]) => ({ name: SETTINGS[name as Given].env, value: String(value) })),
    ...(isOffline
      ? []
      : [
          {
            name: SETTINGS.address.env,
            valueFrom: { fieldRef: { fieldPath: `metadata.annotations['${MEMBERS}']` } },
          },
        ]),
    {
      name: SETTINGS.jobName.env,
      valueFrom: { fieldRef: { fieldPath: "metadata.labels['batch.kubernetes.io/job-name']" } },
    },
    ...(backup.env ?? []),
  ];
}

/** The executor's settings for the TLS of external servers. A Job with another login, such as a restore, keeps that. */
export function externalTlsSettings(
  { external }: Pick<ClusterSpec, 'external'>,
  backup: BackupSpec,
): Partial<Record<SettingName, string | undefined>> {
  const { tlsServerName, clientCertSecretRef, certAuthRole } = external ?? {};
  const otherLogin = backup.jwtAuthRole ?? backup.tokenSecretRef ?? backup.appRoleSecretRef;
  const logsIn = certAuthRole !== undefined && otherLogin === undefined;
  return {
    tlsServerName,
    ...(clientCertSecretRef && {
      clientCert: `${FOLDERS.client}/tls.crt`,
      clientKey: `${FOLDERS.client}/tls.key`,
    }),
    ...(logsIn && { certRole: certAuthRole, certMount: backup.authPath }),
  };
}
