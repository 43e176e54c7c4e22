import { type Desired, desired } from '../../kube/apply.ts';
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
import { certificateSince, PROXY, type ProxyState } from '../../model/server-pod.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { wantedAuditClaim } from '../model/audit-claims.ts';
import { type ClusterContext, sizeOf } from '../model/context.ts';
import type { ClusterSecrets } from '../model/secrets.ts';
import { clientServices, disruptionBudget, internalService, memberAccount } from './access.ts';
import { CONFIGURATION_FILE, memberConfiguration, reloadsCertificate } from './configuration.ts';
import { isProxy } from './proxy.ts';
import { type MembersInput, memberVariables, statefulSet } from './stateful-set.ts';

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
  const start = startOf(ctx, names, secrets, current);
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
        proxy: proxyOf(there, { names, spec, image: current.image }, secrets),
        keySecret: secrets.keySecret,
        dataClaim: claimTemplateIn(there, 'data'),
        auditClaim: there ? auditClaimIn(there) : wantedAuditClaim(ctx, names, current.replicas),
        certificate: [digest, certificateSince(there, digest, operator.now())],
      }),
    ),
  ];
}

/** What members read when they start, and what makes them restart. */
interface Start extends Pick<MembersInput, 'restartOn'> {
  readonly configuration: string;
}

function startOf({ spec }: ClusterContext, names: ClusterNames, secrets: ClusterSecrets, current: MembersNow): Start {
  const { image } = current;
  const configurationFor = (members: number, joins?: ClusterNames): string => {
    const { unsealKeyId, previousKeyId } = secrets;
    const input = { image, members, unsealKeyId, previousKeyId, joins };
    return JSON.stringify(memberConfiguration(names, spec, input), undefined, 2);
  };
  // Cloud providers give a pod its identity when it is made.
  const { annotations: identity } = spec.serviceAccountTemplate?.metadata ?? {};
  return {
    configuration: configurationFor(current.replicas, current.joins),
    // A running member has found its peers, so a changed peer list needs no restart.
    restartOn: digestOf(
      [
        reloadsCertificate(image) ? '' : secrets.certificateDigest,
        configurationFor(1),
        ...(identity === undefined ? [] : [JSON.stringify(identity)]),
      ].join(' '),
    ),
  };
}

/** Whether members get exceptions from a proxy. */
function proxyOf(
  set: Stored<StatefulSet> | undefined,
  { names, spec, image }: Pick<MembersInput, 'names' | 'spec' | 'image'>,
  { sealVariables }: ClusterSecrets,
): ProxyState | undefined {
  const ofSeal = (sealVariables ?? []).map((name) => ({ name }));
  if ([...memberVariables(names, spec, image), ...ofSeal].some(isProxy)) return 'exempt';
  // Without the Secret of its seal, a member that restarted for this would not come back.
  const before = set?.metadata.annotations?.[PROXY] as ProxyState | undefined;
  return sealVariables === undefined && set !== undefined ? before : 'none';
}
