import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { findCondition } from '../../api/condition.ts';
import { isSameSeries, OWN_VERSION, versionFailure } from '../../api/same-version.ts';
import { Failure } from '../../base/failure.ts';
import { Deployment } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { ReadOnlyClient } from '../connection/access.ts';
import { listIfAllowed } from './if-allowed.ts';

/** Whether an operator runs for a namespace. `unknown`: none is in the namespaces that the user may read. */
export type OperatorState =
  | { readonly state: 'running' | 'absent' | 'unknown' }
  | { readonly state: 'down'; readonly namespace: string; readonly name: string };

const CONTROLLERS = 'app.kubernetes.io/component=controller';

/**
 * Finds the operator's Deployments.
 * @param likely namespaces to search if the user may not list Deployments in all
 * @returns a lookup by the namespace of a cluster
 */
export async function readOperatorStates(
  client: ReadOnlyClient,
  likely: readonly string[],
): Promise<(namespace: string) => OperatorState> {
  const forbidden: string[] = [];
  const list = (namespace: string | undefined): Promise<Stored<Deployment>[]> =>
    listIfAllowed({ client, namespace }, Deployment, forbidden, CONTROLLERS);
  const all = await list(undefined);
  const isComplete = forbidden.length === 0;
  const found = isComplete ? all : (await Promise.all([...new Set(likely)].map(list))).flat();
  return (namespace) => {
    const serving = found.filter((deployment) => isOperatorFor(deployment, namespace));
    const [first] = serving;
    if (first === undefined) return { state: isComplete ? 'absent' : 'unknown' };
    if (serving.some(({ status }) => (status?.availableReplicas ?? 0) > 0)) return { state: 'running' };
    return { state: 'down', namespace: first.metadata.namespace ?? namespace, name: first.metadata.name };
  };
}

/**
 * Whether a Deployment is an operator that watches a namespace. The chart's `nameOverride` changes the label with the
 * name, so the operator is recognized by its variables.
 */
function isOperatorFor({ spec }: Stored<Deployment>, namespace: string): boolean {
  const variables = spec?.template.spec?.containers.flatMap(({ env = [] }) => env) ?? [];
  const watched = variables.find(({ name }) => name === 'WATCH_NAMESPACES')?.value;
  return (
    variables.some(({ name }) => name === 'OPERATOR_EXECUTOR_IMAGE') &&
    (!watched || watched.split(/[\s,]+/).includes(namespace))
  );
}

/** Why this plugin does not work with the operator of a cluster; undefined too if none has processed the cluster. */
export function operatorMismatch({ status = {} }: Pick<OpenBaoCluster, 'status'>): Failure | undefined {
  const { operatorVersion, conditions } = status;
  if (conditions === undefined || isSameSeries(operatorVersion)) return undefined;
  const stalled = findCondition(conditions, 'Stalled');
  // Such CRDs keep the operator from storing its version.
  if (stalled?.reason === 'OtherCrds') return new Failure('other-version', stalled.message);
  return versionFailure(['the operator', operatorVersion], ['the plugin', OWN_VERSION]);
}

/**
 * For commands that replace data or keys together with the operator.
 * @throws {Failure} `other-version`
 */
export function requireSameOperator(cluster: Pick<OpenBaoCluster, 'status'>): void {
  const failure = operatorMismatch(cluster);
  if (failure !== undefined) throw failure;
}
