import { KubernetesSite } from '../world/kubernetes-site.ts';
import { type Checker, some } from './checker.ts';

/** Every condition is as new as the status that has it. `kubectl wait` takes no condition of an earlier generation. */
export const currentConditions: Checker = {
  name: 'current-conditions',
  start({ site }, violated) {
    if (!(site instanceof KubernetesSite)) return {};
    const check = (): void => {
      const { conditions = [], observedGeneration } = site.resource?.status ?? {};
      const old = conditions.filter((one) => one.observedGeneration !== observedGeneration).map(({ type }) => type);
      if (old.length > 0) violated('old-generation', `the status is of a later generation than ${some(old)}`);
    };
    return { afterStep: check, atEnd: check };
  },
};
