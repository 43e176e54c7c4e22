/**
 * `resources` for servers in tests. Pods without a request share about 0.2 % of a busy node, and OpenBao then loses elections.
 * The request is small, since all tests have to fit into two cores.
 */
export const CPU_SHARE = { requests: { cpu: '25m' } };

/** Gives {@link CPU_SHARE} to all pods of a namespace, for manifests that are applied as the manual prints them. */
export const DEFAULT_CPU_SHARE = JSON.stringify({
  apiVersion: 'v1',
  kind: 'LimitRange',
  metadata: { name: 'cpu-share' },
  spec: { limits: [{ type: 'Container', defaultRequest: CPU_SHARE.requests }] },
});
