import * as z from 'zod';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { messageOf } from '../../base/failure.ts';
import type { Stored } from '../../kube/object.ts';
import { ADMIN } from '../../model/administrator.ts';
import { EMERGENCY_MINUTES, EMERGENCY_POLICY } from '../../model/emergency-login.ts';
import { namesOf } from '../../model/names.ts';
import { OpenBaoNode } from '../../openbao/node.ts';
import { kubectlCommand, type Access } from '../connection/access.ts';
import { ignoreForbidden } from '../../recovery/live/permissions.ts';
import type { Endpoint } from '../live/port-forward.ts';

/** Milliseconds for each request, and so for revoking the token after an interruption. */
export const REVOKE_TIMEOUT = 15_000;

async function send(
  { address, ca }: Endpoint,
  token: string,
  method: string,
  path: string,
): Promise<unknown> {
  const node = new OpenBaoNode({ timeout: REVOKE_TIMEOUT, ...(ca !== undefined && { ca }) }, address);
  return node.request(method, path, { token }).finally(() => node.close());
}

const mountsSchema = z.object({ data: z.record(z.string(), z.object({ accessor: z.string() })) });

/** The lines that explain how to set a new password, with what the data lacks for it. */
export async function passwordAdvice(
  access: Pick<Access, 'typed'>,
  cluster: Stored<OpenBaoCluster>,
  { endpoint, token }: { readonly endpoint: Endpoint; readonly token: string },
): Promise<string[]> {
  const { mount, username, policy } = ADMIN;
  const accessor = mountsSchema.parse(await send(endpoint, token, 'GET', 'sys/auth')).data[`${mount}/`]
    ?.accessor;
  const hasPolicy = (await send(endpoint, token, 'GET', `sys/policies/acl/${policy}`)) !== undefined;
  const commands = [
    ...(accessor === undefined ? [`bao auth enable ${mount}`] : []),
    ...(hasPolicy ? [] : [`bao policy read ${EMERGENCY_POLICY} | bao policy write ${policy} -`]),
    `read -rs new && printf %s "$new" | bao write auth/${mount}/users/${username} password=- token_policies=${policy}`,
    ...(accessor === undefined ? [] : [`bao write -force sys/locked-users/${accessor}/unlock/${username}`]),
  ];
  const secret = namesOf(cluster).admin;
  return [
    `To give the user ${username} a new password:`,
    ...commands.map((command) => `  ${command}`),
    cluster.status?.awaitsFirstLogin === true
      ? `Put it into the Secret ${secret} too: until the first login of ${username}, the operator sets that password.`
      : `Then remove the old one: ${kubectlCommand(access, `delete secret ${secret} --ignore-not-found`)}`,
  ];
}

/** Revokes the emergency token, and returns what the user has to know about that. It never rejects. */
export async function revokeEmergencyToken(endpoint: Endpoint, token: string): Promise<string> {
  try {
    // It may have expired, or lost its rights.
    await send(endpoint, token, 'POST', 'auth/token/revoke-self').catch(ignoreForbidden);
    return 'The emergency token no longer works.';
  } catch (error) {
    return `warning: cannot revoke the emergency token, which expires ${EMERGENCY_MINUTES} minutes after the login: ${messageOf(error)}`;
  }
}
