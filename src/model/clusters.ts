import { API_VERSION, type OpenBaoCluster } from '../api/cluster/resource.ts';
import type { Kind } from '../kube/object.ts';

/** How OpenBaoClusters are found in the API. */
export const OpenBaoClusters: Kind<OpenBaoCluster> = {
  apiVersion: API_VERSION,
  kind: 'OpenBaoCluster',
  plural: 'openbaoclusters',
  namespaced: true,
};
