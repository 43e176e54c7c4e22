import type { Pod } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { hostOf } from '../../../openbao/membership.ts';
import type { ReadContext } from '../../model/context.ts';

/** The pod behind an address, which names it or has its IP address; undefined where the operator does not see it. */
export function podAt({ operator, names }: ReadContext, address: string): Stored<Pod> | undefined {
  const [, ip] = /\((.+)\)$/.exec(address) ?? [];
  const host = hostOf(address) ?? '';
  return operator.pods
    .list(names.namespace)
    .find(({ metadata, status }) =>
      ip === undefined ? host === status?.podIP || host.split('.')[0] === metadata.name : ip === status?.podIP,
    );
}
