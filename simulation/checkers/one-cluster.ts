import { secretsIn } from '../openbao/kv.ts';
import { servedSecrets } from '../people/secrets.ts';
import { KubernetesSite, SERVICE } from '../world/kubernetes-site.ts';
import { type Checker, some } from './checker.ts';

/** There are never two clusters behind one Service, and data that a restore has replaced does not return. */
export const oneCluster: Checker = {
  name: 'one-cluster',
  isFinal: true,
  start(scene, violated) {
    const { site, model } = scene;
    if (!(site instanceof KubernetesSite)) return {};
    const check = (): void => {
      const leaders = new Set(site.access.serversBehind(SERVICE).flatMap(({ leader }) => leader?.settings.id ?? []));
      if (leaders.size > 1)
        violated('two-leaders', `the Service leads to separate clusters, led by ${[...leaders].join(' and ')}`);
    };
    site.kubernetes.api.onChange(({ kind }) => {
      if (kind === 'Pod' || kind === 'Service') check();
    });
    let replaced = new Set<string>();
    return {
      observe(observation) {
        if (observation.type === 'restore' && site.isProduction(observation.restore.leader))
          replaced = new Set(model.live.keys()).difference(secretsIn(observation.restore.now));
      },
      afterStep() {
        check();
        const back = [...replaced.intersection(servedSecrets(scene)).difference(model.live)];
        if (back.length > 0)
          violated('old-disks', `a restore has replaced ${some(back)}, but the cluster serves that again`);
      },
    };
  },
};
