import type { Fields } from '../../../simulation/openbao/messages.ts';
import type { InitRequest } from '../../../simulation/openbao/server.ts';
import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import { contentOf } from '../manifests/configuration.ts';
import { ALL_RIGHTS, firstLoginRequests, OPERATOR_MOUNT, OPERATOR_ROLE, rolePath } from '../openbao/operator-login.ts';
import { EMERGENCY, grantRequests, ROTATION_PRIVILEGE } from '../openbao/privileges.ts';

/** The ServiceAccount with which the operator of a test logs in. */
export const LOGIN_ACCOUNT = { namespace: 'openbao-system', name: 'operator-login' };

/**
 * How the data of a cluster was initialized. By default the operator did that, for the cluster `bao` with the seal key
 * `key`.
 */
export interface Origin {
  /** Null for another seal than the static one. */
  readonly sealKey?: Buffer | string | null;
  /** By a release that gave the operator no privileges. */
  readonly released?: boolean;
  /** By others, so that it has no login of the operator. */
  readonly foreign?: boolean;
  /** Name of a policy with all rights. The token `s.admin` has it. */
  readonly adminPolicy?: string;
  /** Namespace and name of the cluster, if it was another one. */
  readonly source?: string;
  /** Further requests of its self-initialization. */
  readonly requests?: readonly SelfInitRequest[];
}

/** The requests that initialize data of an origin. */
export function initRequests(origin: Origin): InitRequest[] {
  const { released = false, foreign = false, adminPolicy, requests = [] } = origin;
  const all = [...(foreign ? [] : operatorLogins(origin)), ...requests].map((request) => ({
    path: request.path,
    data: released ? releasedContentOf(request) : (contentOf(request) as Fields),
  }));
  if (adminPolicy === undefined) return all;
  return [...all, { path: `sys/policies/acl/${adminPolicy}`, data: { policy: ALL_RIGHTS } }];
}

function operatorLogins({ sealKey = 'key', released, source = 'team/bao' }: Origin): SelfInitRequest[] {
  const { namespace, name: account } = LOGIN_ACCOUNT;
  const identity = { account, namespace, audience: `openbao.org/${source}`, kubernetesCa: '' };
  const key = sealKey === null ? undefined : Buffer.from(sealKey);
  const privileges = released ? [] : [...(key ? [ROTATION_PRIVILEGE] : []), EMERGENCY];
  const grants = privileges.flatMap((privilege) => grantRequests(identity, privilege));
  return firstLoginRequests(identity, key, grants);
}

/**
 * The content of a request as earlier releases sent it: the operator may read no policy, engines or namespaces, and its
 * role has only one policy.
 */
function releasedContentOf(request: SelfInitRequest): Fields {
  const rules = request.policy?.policy;
  const content = contentOf(request) as Fields;
  if (request.path === rolePath(OPERATOR_ROLE)) return { ...content, token_policies: [OPERATOR_MOUNT] };
  return rules === undefined
    ? content
    : { policy: rules.replaceAll(/^path "sys\/(policies\/|mounts"|namespaces").*\n/gm, '') };
}
