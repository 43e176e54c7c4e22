import { PERMIT } from '../api/permit.ts';
import type { Pod } from '../kube/kinds.ts';

/** Whether a pod cannot start before the operator gives it its {@link PERMIT}. */
export function awaitsPermit({ spec }: Pick<Pod, 'spec'>): boolean {
  return spec?.schedulingGates?.some(({ name }) => name === PERMIT) === true;
}

/** Whether no other controller keeps a pod from being scheduled. */
export function hasOnlyOwnGate({ spec }: Pick<Pod, 'spec'>): boolean {
  return (spec?.schedulingGates ?? []).every(({ name }) => name === PERMIT);
}
