/**
 * A backup can only be restored into a running OpenBao, so the first member starts as a placeholder. Only the operator
 * can log in to it, so it has nothing to lose. A marker in its data identifies it: labels and status may be lost, and a
 * new claim may get an old disk.
 */
import * as z from 'zod';
import type { Secret } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { readAuthMethods } from '../../../openbao/auth-methods.ts';
import type { ClusterContext } from '../../model/context.ts';
import type { OpenBao } from '../../model/openbao.ts';
import { bootstrapSecret } from '../../openbao/bootstrap.ts';
import { readClusterId } from '../../openbao/maintenance.ts';

/** The marker: an auth method without roles. */
export const PLACEHOLDER_MOUNT = 'openbao-operator-placeholder';

/** The first configuration of a placeholder: the marker instead of the user's requests, and no administrator. */
export function placeholderSecret(ctx: ClusterContext): Promise<KubeManifest<Secret>> {
  const marker = {
    name: 'placeholder',
    operation: 'update',
    path: `sys/auth/${PLACEHOLDER_MOUNT}`,
    authMethod: { type: 'userpass', description: 'Marks empty data that spec.initFrom replaces' },
  } as const;
  return bootstrapSecret({ ...ctx, spec: { ...ctx.spec, selfInit: { requests: [marker] } } });
}

/**
 * The cluster ID of the running OpenBao if it is a placeholder at this moment; undefined if it has other data.
 * @throws {Failure} if the operator cannot log in
 */
export function readPlaceholderId(openbao: Pick<OpenBao, 'withSession'>): Promise<string | undefined> {
  return openbao.withSession(async (send) => {
    const methods = await readAuthMethods(send);
    return methods.has(PLACEHOLDER_MOUNT) ? z.string().parse(await readClusterId(send)) : undefined;
  });
}
