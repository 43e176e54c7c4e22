import { parseSpec } from '../schema.ts';
import { type ClusterSpec, clusterSpecSchema, DEFAULT_OPENBAO_VERSION } from './spec.ts';
import type { ClusterStatus } from './status.ts';

/** The API group of all our kinds. */
export const GROUP = 'openbao.org';
/** Group and version of all our kinds. */
export const API_VERSION = `${GROUP}/v1alpha1`;

/** An OpenBaoCluster as the API server stores it. */
export interface OpenBaoCluster {
  readonly apiVersion: typeof API_VERSION;
  readonly kind: 'OpenBaoCluster';
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly generation: number;
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: unknown;
  readonly status?: ClusterStatus;
}

/** Whether the servers are external, not run by the operator. Immutable. */
export function isExternal({ spec }: Pick<OpenBaoCluster, 'spec'>): boolean {
  return (spec as Partial<ClusterSpec> | undefined)?.external !== undefined;
}

/**
 * The spec of a stored cluster with all defaults, including those added after it was stored.
 * @param defaultVersion OpenBao version of a cluster without a spec; the API server sets it for all others
 * @throws {Failure} `config` for an object that an older CRD accepted, but that is invalid now
 */
export function specOf(
  cluster: Pick<OpenBaoCluster, 'spec'>,
  defaultVersion: string = DEFAULT_OPENBAO_VERSION,
): ClusterSpec {
  return parseSpec(clusterSpecSchema, { version: defaultVersion, ...(cluster.spec as object | undefined) });
}
