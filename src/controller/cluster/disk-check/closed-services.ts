import { keepsClientsOut } from '../../../api/cluster/disk-check.ts';
import type { Desired } from '../../../kube/apply.ts';
import { Service } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import type { ReadContext } from '../../model/context.ts';

/** A label that no pod has. A Service that selects it keeps its address and its load balancer. */
const CLOSED = 'openbao.org/awaits-disk-check';

/** Whether a Service exists, and leads to members. */
export function isOpen(service: Pick<Service, 'spec'> | undefined): boolean {
  return service !== undefined && service.spec?.selector?.[CLOSED] === undefined;
}

/** The objects of a cluster, in which the Services of clients select no member while its disks may not serve. */
export function withClosedServices({ names, diskCheck }: ReadContext, objects: readonly Desired[]): Desired[] {
  return objects.map((each) => {
    const { metadata, spec } = each.object as KubeManifest<Service>;
    if (!keepsClientsOut(diskCheck) || each.kind !== Service || metadata.name === names.internal) return each;
    const selector = { ...spec?.selector, [CLOSED]: 'true' };
    return { ...each, object: { ...each.object, spec: { ...spec, selector } } };
  });
}
