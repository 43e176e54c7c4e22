/**
 * `resources` for servers in tests. Pods without a request share about 0.2 % of a busy node, and OpenBao then loses
 * elections. The request is below the operator's default, since all tests have to fit into two cores.
 */
export const CPU_SHARE = { requests: { cpu: '25m' } };
