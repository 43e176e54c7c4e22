/** Keeps OpenBao from sending requests for the operator's addresses to a user's proxy, which could not reach them. */
import type { Pod } from '../../kube/kinds.ts';
import type { ClusterNames } from '../../model/names.ts';

/** A variable of a container. */
export type ContainerVariable = NonNullable<NonNullable<Pod['spec']>['containers'][number]['env']>[number];

/** Both spellings of the list of exceptions: programs differ in which one they read first. */
export const NO_PROXY: readonly string[] = ['NO_PROXY', 'no_proxy'];

/** Whether a variable names a proxy. */
export function isProxy({ name, value }: ContainerVariable): boolean {
  return /^(HTTPS?_PROXY|https?_proxy)$/.test(name) && value !== '';
}

/** Where a container has variables besides those in a list. */
interface Sources {
  /** What the names in the list begin with. */
  readonly prefix?: string;
  /**
   * Other variables that may have exceptions of the user. Kubernetes leaves a reference to a missing one as text, which
   * matches no host.
   */
  readonly others: readonly string[];
}

/**
 * The variables with the operator's addresses added to the user's exceptions. Kubernetes joins both, so no Secret is
 * copied.
 */
export function withExceptions(
  variables: readonly ContainerVariable[],
  names: Pick<ClusterNames, 'namespace'>,
  { prefix = '', others }: Sources,
): ContainerVariable[] {
  const lists = NO_PROXY.map((name) => `${prefix}${name}`);
  const given = lists.filter((list) => variables.some(({ name }) => name === list));
  const list = (name: string, own: readonly string[]): ContainerVariable => ({
    name,
    value: [...own, ...ownAddresses(names)].filter(Boolean).join(),
  });
  const extended = variables.flatMap((variable) => {
    const { name, value = '', valueFrom } = variable;
    if (!given.includes(name)) return [variable];
    if (valueFrom === undefined) return [list(name, [value])];
    const source = `SPEC_${name}`;
    return [{ name: source, valueFrom }, list(name, [referenceTo(source)])];
  });
  const inherited = [...new Set([...given, ...others])].map(referenceTo);
  return [...extended, ...lists.filter((name) => !given.includes(name)).map((name) => list(name, inherited))];
}

const referenceTo = (name: string): string => `$(${name})`;

/**
 * Loopback, the Kubernetes API, and the members and Services. Those share one entry, so that a new Service restarts no
 * member.
 */
function ownAddresses({ namespace }: Pick<ClusterNames, 'namespace'>): string[] {
  return [
    ...['localhost', '127.0.0.1', '::1'],
    ...['kubernetes.default.svc', referenceTo('KUBERNETES_SERVICE_HOST')],
    `.${namespace}.svc`,
  ];
}
