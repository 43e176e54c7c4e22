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
