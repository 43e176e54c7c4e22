import { KubernetesSite, SERVICE } from '../world/kubernetes-site.ts';
import type { Checker } from './checker.ts';

/** There are never two clusters behind one Service. */
export const oneCluster: Checker = {
  name: 'one-cluster',
  isFinal: true,
  start({ site }, violated) {
    if (!(site instanceof KubernetesSite)) return {};
    const check = (): void => {
      const leaders = new Set(
        site.access.serversBehind(SERVICE).flatMap(({ leader }) => leader?.settings.id ?? []),
      );
      if (leaders.size > 1)
        violated(
          'two-leaders',
          `the Service leads to separate clusters, led by ${[...leaders].join(' and ')}`,
        );
    };
    site.kubernetes.api.onChange(({ kind }) => {
      if (kind === 'Pod' || kind === 'Service') check();
    });
    return { afterStep: check };
  },
};
