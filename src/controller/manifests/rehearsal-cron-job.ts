import { rehearsalSchema, type RehearsalSpec, rehearsalTimeout } from '../../api/cluster/rehearsal.ts';
import type { PartialSpec } from '../../api/restore.ts';
import { SERVER_ENV } from '../../api/sandbox.ts';
import { SETTINGS } from '../../api/settings.ts';
import { TYPED_KEYS } from '../../api/typed-keys.ts';
import { scheduleProblem } from '../../health/schedule.ts';
import { TARGET, targetUrl } from '../../health/target.ts';
import type { CronJob, Job, ServiceAccount } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { type ClusterNames, labelsOf } from '../../model/names.ts';
import { copyProgramTo, PROGRAM_COPIER, UPGRADE_TO_NEXT, withNextProgram } from '../../model/sandbox-programs.ts';
import { withDigest } from '../model/job-digest.ts';
import { NEVER } from './backup-cron-job.ts';
import { type ExecutorInput, executorJob, type PodExtras } from './executor-pod.ts';
import { rehearsalResources } from './job-resources.ts';
import { notifyVariables } from './notify-variables.ts';
import { isProxy, NO_PROXY, withExceptions } from './proxy.ts';
import { type RehearsalSeal, rehearsalSeal, type SealInput } from './rehearsal-seal.ts';
import { CONFINED, registryVariables } from './stateful-set.ts';

type PodSpec = NonNullable<NonNullable<Job['spec']>['template']['spec']>;
type Container = PodSpec['containers'][number];
type Mount = NonNullable<Container['volumeMounts']>[number];

/** The input for a rehearsal. */
export interface RehearsalJobInput extends ExecutorInput, SealInput {
  /** Key of the older backup that the last rehearsal has read. */
  readonly verifiedLast?: string | undefined;
}

/** The sandbox's folder. OpenBao also spools the snapshot there. */
const WORK = '/tmp';
const PROGRAM = `${WORK}/server`;
const UNSEAL_KEYS = '/var/run/openbao/unseal-keys';
const PLUGINS = `${WORK}/plugins`;

/**
 * The CronJob that rehearses restores; `kubectl create job --from=cronjob/<cluster>-rehearsal` starts one on demand.
 * Its pods have no access to the OpenBao of the cluster.
 */
export function rehearsalCronJob(input: RehearsalJobInput): KubeManifest<CronJob> {
  const { names, spec, backup, rehearsal } = input;
  const { timeZone } = backup;
  const isValid = scheduleProblem({ schedule: rehearsal.schedule, timeZone }) === undefined;
  const schedule = isValid ? rehearsal.schedule : undefined;
  const labels = labelsOf(names.cluster, 'rehearsal');
  // What changes with each run is not part of the digest.
  const { metadata } = withDigest({
    metadata: { labels, annotations: { [TARGET]: targetUrl(backup.target) } },
    spec: rehearsalJob({ ...input, bytes: undefined, verifiedLast: undefined }),
  });
  return {
    metadata: { name: names.rehearsal, namespace: names.namespace, labels },
    spec: {
      schedule: schedule ?? NEVER,
      timeZone: schedule && timeZone,
      suspend: schedule === undefined || spec.paused,
      concurrencyPolicy: 'Forbid',
      startingDeadlineSeconds: 3_600,
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 3,
      jobTemplate: { metadata, spec: rehearsalJob(input) },
    },
  };
}

/**
 * The pod of `kubectl openbao recover` and `compare` for a cluster without rehearsals, in a CronJob that never runs.
 */
export function readerCronJob(input: Omit<RehearsalJobInput, 'rehearsal'>): KubeManifest<CronJob> {
  const cronJob = rehearsalCronJob({ ...input, rehearsal: rehearsalSchema.parse({}) });
  return { ...cronJob, metadata: { ...cronJob.metadata, name: input.names.reader } };
}

/**
 * A Job that looks into the beginning of a backup, in the pod of rehearsals.
 * @param timeout a duration
 * @param args of the executor
 */
export function readingJobSpec(
  input: Omit<RehearsalJobInput, 'rehearsal'>,
  timeout: string,
  args: readonly string[],
): NonNullable<Job['spec']> {
  const { serviceAccountTemplate, resources, env } = input.backup.rehearsal ?? {};
  return rehearsalJob({ ...input, rehearsal: { serviceAccountTemplate, resources, env, timeout } }, args);
}

/**
 * The Job that rehearses an upgrade.
 * @param backup the argument that names it
 * @param next image of the new version
 */
export function upgradeRehearsalJobSpec(
  input: Omit<RehearsalJobInput, 'rehearsal'>,
  backup: string,
  next: string,
): NonNullable<Job['spec']> {
  return withNextProgram(rehearsalJob(withoutNotifications(input), ['rehearse', UPGRADE_TO_NEXT, backup]), () => next);
}

function withoutNotifications(input: Omit<RehearsalJobInput, 'rehearsal'>): RehearsalJobInput {
  return {
    ...input,
    rehearsal: { ...(input.backup.rehearsal ?? rehearsalSchema.parse({})), notifySecretRef: undefined },
  };
}

/**
 * The Job of a partial restore: the pod of rehearsals, with a login and a route to OpenBao.
 * @param keys where those of a Shamir seal come from
 */
export function mergingJobSpec(
  input: Omit<RehearsalJobInput, 'rehearsal'>,
  args: readonly string[],
  keys: KeySource,
): NonNullable<Job['spec']> {
  const pod = sandboxPod(withoutNotifications(input));
  // The network policies around external servers are the user's, and admit the pods of backups.
  const component = input.spec.external === undefined ? 'partial-restore' : 'backup';
  const folder = keyFolder(keys);
  if (folder === undefined) return executorJob({ ...pod, component }, ...args);
  const { volumes = [], volumeMounts = [] } = pod.extras;
  const extras = { ...pod.extras, volumes: [...volumes, folder.volume], volumeMounts: [...volumeMounts, folder.mount] };
  return executorJob({ ...pod, component, extras }, ...args, folder.flag);
}

type KeySource = Pick<PartialSpec, 'unsealKeysSecretRef' | 'typedUnsealKeys'>;

/** The volume in which a pod gets unseal keys, and the flag that makes the executor look there. */
function keyFolder({
  unsealKeysSecretRef: secret,
  typedUnsealKeys,
}: KeySource):
  | { readonly volume: NonNullable<PodSpec['volumes']>[number]; readonly mount: Mount; readonly flag: string }
  | undefined {
  const name = 'unseal-keys';
  if (secret !== undefined) {
    return {
      volume: { name, secret: { secretName: secret.name, defaultMode: 0o440 } },
      mount: { name, mountPath: UNSEAL_KEYS, readOnly: true },
      flag: `--${SETTINGS.unsealKeysFile.flag}=${UNSEAL_KEYS}/keys`,
    };
  }
  if (typedUnsealKeys !== true) return undefined;
  return {
    volume: { name, emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } },
    mount: { name, mountPath: TYPED_KEYS.folder },
    flag: `--typed-keys=${TYPED_KEYS.folder}`,
  };
}

/**
 * The identity of rehearsals, if they have their own: with the right to use the seal, that of backups could read every
 * backup.
 */
export function rehearsalAccount(
  names: ClusterNames,
  rehearsal: RehearsalSpec | undefined,
): KubeManifest<ServiceAccount> | undefined {
  const { metadata } = rehearsal?.serviceAccountTemplate ?? {};
  return (
    metadata && {
      metadata: {
        name: names.rehearsalAccount,
        namespace: names.namespace,
        annotations: metadata.annotations,
        labels: { ...metadata.labels, ...labelsOf(names.cluster, 'rehearsal') },
      },
      automountServiceAccountToken: false,
    }
  );
}

function rehearsalJob(input: RehearsalJobInput, args: readonly string[] = ['rehearse']): NonNullable<Job['spec']> {
  return executorJob({ ...sandboxPod(input), isOffline: true, component: 'rehearsal' }, ...args);
}

function sandboxPod(input: RehearsalJobInput): ExecutorInput & { readonly extras: PodExtras } {
  const { names, backup, rehearsal, bytes } = input;
  return {
    ...input,
    backup: { ...backup, timeout: rehearsalTimeout(rehearsal, bytes), retention: {} },
    ...(rehearsal.serviceAccountTemplate && { account: names.rehearsalAccount }),
    extras: sandboxExtras(input),
  };
}

/** What the pod needs to run the sandbox: OpenBao's program, a work folder and the seal. */
function sandboxExtras(input: RehearsalJobInput): PodExtras {
  const seal = rehearsalSeal(input);
  const resources = rehearsalResources(input);
  const work: Mount = { name: 'work', mountPath: WORK };
  return {
    initContainers: [
      ...seal.initContainers.map((one) => ({ resources, ...one })),
      {
        name: PROGRAM_COPIER,
        image: input.server,
        command: copyPrograms(seal.plugin),
        resources,
        securityContext: { ...CONFINED, readOnlyRootFilesystem: true },
        terminationMessagePolicy: 'FallbackToLogsOnError',
        volumeMounts: [work, ...(seal.plugin === undefined ? [] : seal.mounts)],
      },
    ],
    resources,
    env: [
      ...settingsOf(input, seal),
      ...serverVariables(input),
      ...notifyVariables('rehearse', input.names.rehearsal, input.rehearsal.notifySecretRef),
    ],
    envFrom: credentialsOf(input),
    volumeMounts: [work, ...seal.mounts],
    volumes: [{ name: 'work', emptyDir: { sizeLimit: resources.limits?.['ephemeral-storage'] } }, ...seal.volumes],
  };
}

/** A command that copies the server out of its image, and the plugin of the seal if that is a file. */
function copyPrograms(plugin: string | undefined): string[] {
  const server = copyProgramTo(PROGRAM);
  if (plugin === undefined) return ['sh', '-c', server];
  return ['sh', '-c', `${server} && mkdir -p ${PLUGINS} && cp "$0" ${PLUGINS}`, plugin];
}

function settingsOf(
  { rehearsal: { secretPath }, verifiedLast }: RehearsalJobInput,
  seal: RehearsalSeal,
): Container['env'] & object {
  const settings = [
    [SETTINGS.serverBinary, PROGRAM],
    [SETTINGS.workDir, WORK],
    [SETTINGS.sealFile, seal.file],
    [SETTINGS.pluginDir, seal.plugin && PLUGINS],
    [SETTINGS.knownSecret, secretPath],
    [SETTINGS.verifiedLast, verifiedLast?.split('/').at(-1)],
  ] as const;
  return settings.flatMap(([{ env: name }, value]) => (value === undefined ? [] : [{ name, value }]));
}

/** Variables of the members, with which they reach their seal, and those for rehearsals, which take precedence. */
function serverVariables({ names, spec, backup, rehearsal, server }: RehearsalJobInput): Container['env'] & object {
  const all = [...registryVariables(spec, server), ...(spec.env ?? []), ...(rehearsal.env ?? [])];
  const own = [...new Map(all.map((variable) => [variable.name, variable])).values()];
  const variables = own.map((variable) => ({ ...variable, name: `${SERVER_ENV}${variable.name}` }));
  // The sandbox also gets the proxy of the store, and the credentials of the seal may name one.
  const { env: ofStore = [] } = backup;
  const hasCredentials = spec.unseal.credentialsSecretRef !== undefined;
  if (spec.external !== undefined || !(hasCredentials || [...own, ...ofStore].some(isProxy))) return variables;
  const others = [
    ...(hasCredentials ? NO_PROXY.map((name) => `${SERVER_ENV}${name}`) : []),
    ...ofStore.map(({ name }) => name).filter((name) => NO_PROXY.includes(name)),
  ];
  return withExceptions(variables, names, { prefix: SERVER_ENV, others });
}

/** The credentials of the members' seal. */
function credentialsOf({ spec: { unseal } }: RehearsalJobInput): Container['envFrom'] {
  const { credentialsSecretRef: ref } = unseal;
  return ref && [{ prefix: SERVER_ENV, secretRef: { name: ref.name } }];
}
