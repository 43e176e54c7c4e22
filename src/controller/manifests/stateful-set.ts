import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { StatefulSet } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { AUDIT_LABEL, AUDIT_VOLUME } from '../../model/audit-volume.ts';
import {
  API_PORT,
  certificateOf,
  type ClusterNames,
  KEPT,
  labelsOf,
  RAFT_PORT,
  selectorOf,
} from '../../model/names.ts';
import { sealPluginOf } from '../../model/seal-plugin.ts';
import {
  CERTIFICATE,
  IMAGE,
  PATHS,
  PROXY,
  type ProxyState,
  RESTART_ON,
  SERVER,
  SERVER_GROUP_ID,
  SERVER_USER_ID,
  TURN,
  writableMounts,
} from '../../model/server-pod.ts';
import { CONFIGURATION_FILE } from './configuration.ts';
import { memberPlacement } from './member-placement.ts';
import { type ContainerVariable, NO_PROXY, withExceptions } from './proxy.ts';
import { podSecurity } from './security-context.ts';

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;
type ClaimTemplate = NonNullable<NonNullable<StatefulSet['spec']>['volumeClaimTemplates']>[number];
type Container = PodSpec['containers'][number];
/** A container as a spec describes it: Kubernetes checks the rest of its fields. */
type UserContainer = NonNullable<ClusterSpec['sidecars']>[number];

/** The input for the members' StatefulSet. */
export interface MembersInput {
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
  /** Members to run now: one until OpenBao is set up. */
  readonly replicas: number;
  readonly image: string;
  /** What the existing StatefulSet has. Kubernetes does not allow changes to it: it stays, and the claims grow. */
  readonly dataClaim?: ClusterSpec['storage'] | undefined;
  /**
   * The claim of each member for its audit log, which cannot be changed either. Without it, `spec.auditStorage` gets a
   * temporary folder.
   */
  readonly auditClaim?: ClusterSpec['auditStorage'];
  /** See {@link TURN}; 0 unless given. */
  readonly turn?: number;
  /**
   * Changes when members have to restart: they read their configuration, and in some versions their certificate, only
   * at startup.
   */
  readonly restartOn: string;
  /** The Secret with the static seal keys, if it is not the usual one. */
  readonly keySecret?: string | undefined;
  /** Digest of the certificate that members are to have, and since when. */
  readonly certificate?: readonly [digest: string, since: string];
  /** See {@link PROXY}. */
  readonly proxy?: ProxyState | undefined;
}

/**
 * How long a member may take until its first response. OpenBao first reads its whole database, and a member that is
 * killed meanwhile has to begin again.
 */
const START_SECONDS = 3_600;

/**
 * The path that checks a member's health. While a snapshot blocks a cluster, reads and writes hang for seconds: no
 * reason to kill a member.
 */
const HEALTH = '/v1/sys/health?standbyok=true';
/** Like {@link HEALTH}, but it also succeeds for a sealed or uninitialized member. */
const ALIVE = `${HEALTH}&uninitcode=200&sealedcode=200`;

/** The StatefulSet of a cluster's members. The operator decides which member is replaced when, hence OnDelete. */
export function statefulSet(input: MembersInput): KubeManifest<StatefulSet> {
  const { names, spec, replicas, image, dataClaim = spec.storage, turn = 0, certificate, auditClaim } = input;
  const labels = selectorOf(names.cluster, 'server');
  return {
    metadata: {
      name: names.members,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'server'),
      annotations: {
        [TURN]: String(turn),
        [IMAGE]: image,
        ...(input.proxy !== undefined && { [PROXY]: input.proxy }),
        ...(certificate !== undefined && { [CERTIFICATE]: certificate.join(' ') }),
      },
    },
    spec: {
      replicas,
      serviceName: names.internal,
      podManagementPolicy: 'Parallel',
      updateStrategy: { type: 'OnDelete' },
      // Only the operator deletes volumes: those of members that it takes out, and all by spec.deletionPolicy.
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain', whenDeleted: 'Retain' },
      selector: { matchLabels: labels },
      template: {
        metadata: {
          labels: { ...spec.podLabels, ...labelsOf(names.cluster, 'server') },
          annotations: { ...spec.podAnnotations, [RESTART_ON]: input.restartOn, [IMAGE]: image },
        },
        spec: podSpec(input),
      },
      volumeClaimTemplates: [
        claimTemplate({ name: 'data', labels }, dataClaim),
        ...(auditClaim === undefined
          ? []
          : [
              claimTemplate(
                { name: AUDIT_VOLUME, labels: { ...labels, ...AUDIT_LABEL }, annotations: KEPT },
                auditClaim,
              ),
            ]),
      ],
    },
  };
}

function claimTemplate(
  metadata: ClaimTemplate['metadata'],
  { size, storageClassName }: ClusterSpec['storage'],
): ClaimTemplate {
  const resources = { requests: { storage: size } };
  return { metadata, spec: { accessModes: ['ReadWriteOnce'], storageClassName, resources } };
}

/**
 * The volume with the members' configuration. During the set-up the file in the Secret hides that of the ConfigMap:
 * Kubernetes takes the last of two with one name.
 */
function configurationVolume(names: ClusterNames): NonNullable<PodSpec['volumes']>[number] {
  const sources = [{ configMap: { name: names.config } }, { secret: { name: names.bootstrap, optional: true } }];
  return { name: 'config', projected: { sources } };
}

/** The credentials with which OpenBao downloads the plugin of its seal, if there are any. */
export function registryVolumes(spec: ClusterSpec, image: string): NonNullable<PodSpec['volumes']> {
  const secretName = sealPluginOf(spec, image)?.pullSecretRef?.name;
  const items = [{ key: '.dockerconfigjson', path: 'config.json' }];
  return secretName === undefined ? [] : [{ name: 'registry', secret: { secretName, items } }];
}

/** The variables that point OpenBao to {@link registryVolumes}. */
export function registryVariables(spec: ClusterSpec, image: string): NonNullable<Container['env']> {
  return registryVolumes(spec, image).map(() => ({ name: 'DOCKER_CONFIG', value: PATHS.registry }));
}

function podSpec({ names, spec, image, keySecret = names.unsealKey, proxy, auditClaim }: MembersInput): PodSpec {
  const { resources, affinity } = memberPlacement(names, spec);
  return {
    serviceAccountName: names.cluster,
    // OpenBao takes BAO_* for its settings, and a Service may be called bao.
    enableServiceLinks: false,
    // A leader steps down when it is stopped; a snapshot that is being read may delay that.
    terminationGracePeriodSeconds: 60,
    securityContext: podSecurity(spec, {
      runAsUser: SERVER_USER_ID,
      runAsGroup: SERVER_GROUP_ID,
      fsGroup: SERVER_GROUP_ID,
    }),
    shareProcessNamespace: spec.shareProcessNamespace,
    initContainers: spec.initContainers?.map(sidecarOf),
    containers: [server(names, { ...spec, resources }, { image, proxy }), ...(spec.sidecars ?? []).map(sidecarOf)],
    volumes: [
      configurationVolume(names),
      { name: 'tls', secret: { secretName: certificateOf(names, spec) } },
      ...(spec.unseal.type === 'static'
        ? [{ name: 'unseal', secret: { secretName: keySecret, defaultMode: 0o440 } }]
        : []),
      ...registryVolumes(spec, image),
      // OpenBao spools a snapshot there before it restores it.
      { name: 'tmp', emptyDir: {} },
      ...(spec.auditStorage !== undefined && auditClaim === undefined ? [{ name: AUDIT_VOLUME, emptyDir: {} }] : []),
      ...((spec.volumes ?? []) as NonNullable<PodSpec['volumes']>),
    ],
    affinity,
    tolerations: spec.tolerations,
    topologySpreadConstraints: spec.topologySpreadConstraints as PodSpec['topologySpreadConstraints'],
    nodeSelector: spec.nodeSelector,
    priorityClassName: spec.priorityClassName,
    imagePullSecrets: spec.imagePullSecrets,
  };
}

/** A container's security context for the Pod Security level `restricted`. */
export const CONFINED = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };

/** A user's container, with {@link CONFINED} as its default `securityContext`. */
export function sidecarOf(container: UserContainer): Container {
  return { securityContext: CONFINED, ...container };
}

/** The variables of OpenBao in a member, without the exceptions from a proxy. */
export function memberVariables(names: ClusterNames, spec: ClusterSpec, image: string): ContainerVariable[] {
  const host = `$(POD_NAME).${names.internal}.${names.namespace}.svc`;
  const field = (name: string, fieldPath: string) => ({ name, valueFrom: { fieldRef: { fieldPath } } });
  return [
    field('POD_NAME', 'metadata.name'),
    field('BAO_RAFT_NODE_ID', 'metadata.name'),
    field('BAO_K8S_POD_NAME', 'metadata.name'),
    field('BAO_K8S_NAMESPACE', 'metadata.namespace'),
    { name: 'BAO_API_ADDR', value: `https://${host}:${API_PORT}` },
    { name: 'BAO_CLUSTER_ADDR', value: `https://${host}:${RAFT_PORT}` },
    ...registryVariables(spec, image),
    ...(spec.env ?? []),
  ];
}

function server(
  names: ClusterNames,
  spec: ClusterSpec,
  { image, proxy }: Pick<MembersInput, 'image' | 'proxy'>,
): Container {
  const variables = memberVariables(names, spec, image);
  const { credentialsSecretRef: credentials } = spec.unseal;
  const probe = { scheme: 'HTTPS', port: API_PORT };
  return {
    name: SERVER,
    image,
    // Up to 2.6, OpenBao drops some settings if it is given a folder in place of the file.
    command: ['bao', 'server', `-config=${PATHS.config}/${CONFIGURATION_FILE}`],
    env: proxy === 'exempt' ? withExceptions(variables, names, { others: credentials ? NO_PROXY : [] }) : variables,
    envFrom: credentials && [{ secretRef: { name: credentials.name } }],
    ports: [
      { name: 'api', containerPort: API_PORT },
      { name: 'raft', containerPort: RAFT_PORT },
    ],
    startupProbe: {
      httpGet: { ...probe, path: ALIVE },
      periodSeconds: 1,
      failureThreshold: START_SECONDS,
    },
    readinessProbe: { httpGet: { ...probe, path: HEALTH }, periodSeconds: 3, timeoutSeconds: 3 },
    // While a restore writes the data of a large backup, the leader does not respond for many minutes, and must not be
    // killed.
    livenessProbe: {
      httpGet: { ...probe, path: ALIVE },
      periodSeconds: 10,
      timeoutSeconds: 10,
      failureThreshold: 360,
    },
    // OpenBao prints why its set-up failed, and exits.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: spec.resources,
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
    volumeMounts: [
      { name: 'config', mountPath: PATHS.config, readOnly: true },
      { name: 'tls', mountPath: PATHS.tls, readOnly: true },
      ...(spec.unseal.type === 'static' ? [{ name: 'unseal', mountPath: PATHS.unseal, readOnly: true }] : []),
      ...registryVolumes(spec, image).map(({ name }) => ({
        name,
        mountPath: PATHS.registry,
        readOnly: true,
      })),
      ...writableMounts(spec),
      ...(spec.volumeMounts ?? []),
    ],
  };
}
