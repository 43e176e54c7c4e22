import * as z from 'zod';
import type { API_VERSION } from './cluster/resource.ts';
import { commonStatus, type ConditionState } from './condition.ts';
import type { TenantReason } from './reasons.ts';
import { amounts, shaped } from './schema.ts';

/** `spec` of an OpenBaoTenant. */
export const tenantSpecSchema = z.object({
  targetNamespace: shaped(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/, 'is not the name of a namespace', 63)
    .describe(
      'Namespace for OpenBaoClusters. The default is that of the OpenBaoTenant. ' +
        'Only one in the operator’s own namespace can ' +
        'set another.',
    )
    .optional(),
  quota: amounts(
    'Hard limits of a ResourceQuota in that namespace, such as count/openbaoclusters.openbao.org: ' +
      '"2" or requests.storage: ' +
      '100Gi. Anyone who can edit this OpenBaoTenant can change them: to prevent that, ' +
      'create it in the operator’s own ' +
      'namespace.',
  ),
});

/** A condition of an OpenBaoTenant, without its times. */
export type TenantFinding = ConditionState<'Ready' | 'Stalled', TenantReason>;

/** `status` of an OpenBaoTenant. */
export const tenantStatusSchema = z.object({
  ...commonStatus<TenantFinding>(),
  audience: z
    .string()
    .optional()
    .describe('Audience of the tokens that backups log in with. Add it to bound_audiences of their JWT auth role.'),
});

/** The status that the provisioner writes. */
export type TenantStatus = z.output<typeof tenantStatusSchema>;

/** An OpenBaoTenant as the API server stores it. */
export interface OpenBaoTenant {
  readonly apiVersion: typeof API_VERSION;
  readonly kind: 'OpenBaoTenant';
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly generation: number;
    readonly deletionTimestamp?: string;
  };
  readonly spec?: z.output<typeof tenantSpecSchema>;
  readonly status?: TenantStatus;
}
