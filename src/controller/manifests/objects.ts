import { type Desired, desired, matches } from '../../kube/apply.ts';
import {
  ConfigMap,
  PodDisruptionBudget,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
  StatefulSet,
} from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { auditClaimIn, claimTemplateIn } from '../../model/audit-volume.ts';
import { type ClusterNames, labelsOf, memberNames } from '../../model/names.ts';
import { isBeingRestored } from '../../model/restores.ts';
import {
  certificateSince,
  imageIn,
  predatesDefaults,
  PROXY,
  type ProxyState,
  restartOnIn,
  SERVER,
} from '../../model/server-pod.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { wantedAuditClaim } from '../model/audit-claims.ts';
import { type ClusterContext, sizeOf } from '../model/context.ts';
import type { ClusterSecrets } from '../model/secrets.ts';
import { clientServices, disruptionBudget, internalService, memberAccount } from './access.ts';
import { CONFIGURATION_FILE, memberConfiguration, reloadsCertificate } from './configuration.ts';
import { type ContainerVariable, isProxy } from './proxy.ts';
import { memberAnnotations, type MembersInput, memberVariables, readsFolders, statefulSet } from './stateful-set.ts';

/** The desired state of a set of members in this step, which may still differ from the spec. */
export interface MembersNow {
  readonly replicas: number;
  readonly image: string;
  /** See {@link TURN}; left out for a set that does not serve. */
  readonly turn?: number;
  /** Those that these members join without a vote, if they do. */
  readonly joins?: ClusterNames;
}

/**
 * Everything that members need besides themselves.
 * @param sets the StatefulSets that they are in
 */
export function commonObjects(ctx: ClusterContext, sets: readonly string[]): Desired[] {
  const { names, spec } = ctx;
  const members = sets.flatMap((set) => memberNames(set));
  const { account, role, binding } = memberAccount(names, spec, members);
  const budget = disruptionBudget(names, {
    replicas: sizeOf(ctx),
    isBeingRestored: isBeingRestored(ctx.operator, names),
  });
  return [
    desired(ServiceAccount, account),
    desired(Role, role),
    desired(RoleBinding, binding),
    desired(Service, internalService(names)),
    ...clientServices(names, spec).map((service) => desired(Service, service)),
    ...(budget === undefined ? [] : [desired(PodDisruptionBudget, budget)]),
  ];
}

/** A set of members, with its configuration. */
export function memberObjects(
  ctx: ClusterContext,
  names: ClusterNames,
  { secrets, current }: { readonly secrets: ClusterSecrets; readonly current: MembersNow },
): Desired[] {
  const { operator, spec } = ctx;
  const there = operator.statefulSets.get(`${names.namespace}/${names.members}`);
  const pod = operator.pods.get(`${names.namespace}/${names.members}-0`);
  const before = startOf(ctx, names, { secrets, current, readsFolders: true });
  const start = keepsFolders(ctx, there, { image: current.image, restartOn: before.restartOn })
    ? before
    : startOf(ctx, names, { secrets, current, readsFolders: false });
  const { certificateDigest: digest } = secrets;
  return [
    desired(ConfigMap, {
      metadata: { name: names.config, namespace: names.namespace, labels: labelsOf(names.cluster, 'server') },
      data: { [CONFIGURATION_FILE]: start.configuration },
    }),
    desired(
      StatefulSet,
      statefulSet({
        names,
        spec,
        ...current,
        ...start,
        predatesDefaults: predatesDefaults(there, pod),
        startSeconds: keptStartSeconds(there?.spec?.template ?? pod, { spec, image: current.image, ...start }),
        proxy: proxyOf(there, { names, spec, image: current.image, ...start }, secrets),
        keySecret: secrets.keySecret,
        dataClaim: claimTemplateIn(there, 'data'),
        auditClaim: there ? auditClaimIn(there) : wantedAuditClaim(ctx, names, current.replicas),
        certificate: [digest, certificateSince(there, digest, operator.now())],
      }),
    ),
  ];
}

/** What members read when they start, and what makes them restart. */
interface Start extends Pick<MembersInput, 'restartOn' | 'readsFolders'> {
  readonly configuration: string;
}

function startOf(
  { spec }: ClusterContext,
  names: ClusterNames,
  {
    secrets,
    current,
    readsFolders,
  }: { readonly secrets: ClusterSecrets; readonly current: MembersNow; readonly readsFolders: boolean },
): Start {
  const { image } = current;
  const configurationFor = (members: number, joins?: ClusterNames): string => {
    const { unsealKeyId, previousKeyId } = secrets;
    const input = { image, readsFolders, members, unsealKeyId, previousKeyId, joins };
    return JSON.stringify(memberConfiguration(names, spec, input), undefined, 2);
  };
  const readsCertificateOnce = readsFolders || !reloadsCertificate(image);
  // Cloud providers give a pod its identity when it is made.
  const { annotations: identity } = spec.serviceAccountTemplate?.metadata ?? {};
  return {
    readsFolders,
    configuration: configurationFor(current.replicas, current.joins),
    // A running member has found its peers, so a changed peer list needs no restart.
    restartOn: digestOf(
      [
        readsCertificateOnce ? secrets.certificateDigest : '',
        configurationFor(1),
        ...(identity === undefined ? [] : [JSON.stringify(identity)]),
      ].join(' '),
    ),
  };
}

/**
 * Whether members keep reading folders: to pass them the file restarts them, which an upgrade of the operator alone
 * must not do. So they get it when they restart for another version, configuration or certificate.
 */
function keepsFolders(
  { cluster }: ClusterContext,
  set: Stored<StatefulSet> | undefined,
  { image, restartOn }: Pick<MembersInput, 'image' | 'restartOn'>,
): boolean {
  // During the set-up the folders would give OpenBao two configurations.
  const isSetUp = cluster.status?.initialized === true;
  return isSetUp && readsFolders(set) && startsAlike(set, { image, restartOn });
}

/** Whether the members of a StatefulSet keep their version, configuration and certificate. */
function startsAlike(
  set: Stored<StatefulSet> | undefined,
  { image, restartOn }: Pick<MembersInput, 'image' | 'restartOn'>,
): boolean {
  return imageIn(set) === image && restartOnIn(set) === restartOn;
}

/**
 * The time limit for a start that members have, unless they restart anyway: for a new annotation, or as in
 * {@link keepsFolders}. That of an earlier release is shorter.
 */
function keptStartSeconds(
  pod: NonNullable<StatefulSet['spec']>['template'] | undefined,
  input: Pick<MembersInput, 'spec' | 'image' | 'restartOn'>,
): number | undefined {
  if (!matches(pod?.metadata?.annotations, memberAnnotations(input))) return undefined;
  return pod?.spec?.containers.find(({ name }) => name === SERVER)?.startupProbe?.failureThreshold;
}

/**
 * Whether members get exceptions from a proxy. Those of an earlier release get them when they restart anyway: for other
 * variables, or as in {@link keepsFolders}.
 */
function proxyOf(
  set: Stored<StatefulSet> | undefined,
  input: Pick<MembersInput, 'names' | 'spec' | 'image' | 'restartOn'>,
  { sealVariables }: ClusterSecrets,
): ProxyState | undefined {
  const before = set?.metadata.annotations?.[PROXY] as ProxyState | undefined;
  const variables = memberVariables(input.names, input.spec, input.image);
  const ofSeal = (sealVariables ?? []).map((name) => ({ name }));
  if ([...variables, ...ofSeal].some(isProxy)) {
    const staysAsItIs = before === undefined && startsAlike(set, input) && hasVariables(set, variables);
    return staysAsItIs ? undefined : 'exempt';
  }
  // Without the Secret of its seal, a member that restarted for this would not come back.
  return sealVariables === undefined && set !== undefined ? before : 'none';
}

function hasVariables(set: Stored<StatefulSet> | undefined, variables: readonly ContainerVariable[]): boolean {
  const { env = [] } = set?.spec?.template.spec?.containers.find(({ name }) => name === SERVER) ?? {};
  // The API server omits empty values.
  const stored = env.map((variable) => ({ value: '', ...variable }));
  return matches(stored, variables);
}
